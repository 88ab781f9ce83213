name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    # Advisories are also published for packages that have not changed.
    - cron: "17 3 * * 1"

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - run: ./test.sh

  audit:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - run: dotnet restore Barnabas.slnx --force -p:NuGetAudit=true -p:NuGetAuditMode=all

  all:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    # The system tests use Debian 12 packages, and create mount and network namespaces.
    container:
      image: debian:12
      options: --privileged --init
    env:
      BARNABAS_PEERS: /opt/peers
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends bzip2 ca-certificates curl git libicu72 python3-pip unzip xz-utils
      - uses: actions/checkout@v5
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - uses: actions/setup-go@v6
        with:
          go-version-file: tools/kbench/go.mod
          cache-dependency-path: tools/kbench/go.sum
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: tools/fetch-peers.sh "$BARNABAS_PEERS"
      # The Spark and HDFS fixtures cannot be downloaded (tools/README.md).
      - run: ./test.sh --all --allow-missing
