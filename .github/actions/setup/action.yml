name: Set up the tools
description: Installs the toolchains in a debian:12 container that has git and a checkout.

inputs:
  peers:
    description: Whether to install Apache Kafka, the third-party clients and Go for the system tests.
    default: "true"

runs:
  using: composite
  steps:
    # The checkout belongs to the runner's user. If git rejects it, the build has no commit and a wrong version.
    - run: git config --system --add safe.directory '*'
      shell: bash
    - run: apt-get install -y --no-install-recommends bzip2 curl libicu72 python3-pip unzip xz-utils
      shell: bash
    - uses: actions/setup-dotnet@0f4a354dd5547a28c70b7853dbd95d5b67886e73 # v6.1.0
      with:
        global-json-file: global.json
    - uses: mamba-org/setup-micromamba@f457c30a868e4760d3a6fcea5f25dc655b8edf39 # v3.2.1
      with:
        init-shell: none
        micromamba-binary-path: /usr/local/bin/micromamba
    - if: inputs.peers == 'true'
      uses: actions/setup-go@d8cbb8045d7f43706b9177cceb36c1f91a6644d5 # v7.1.0
      with:
        go-version-file: tools/kbench/go.mod
        cache-dependency-path: tools/kbench/go.sum
    # Only the Spark and HDFS fixtures may be missing, because they cannot be downloaded (tools/README.md).
    - if: inputs.peers == 'true'
      run: |
        tools/fetch-peers.sh /opt/peers
        echo 'BARNABAS_PEERS=/opt/peers' >> "$GITHUB_ENV"
        echo 'BARNABAS_OPTIONAL=mini-hdfs|Kafka source for Spark' >> "$GITHUB_ENV"
      shell: bash
