name: Nightly

on:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  # Advisories are also published for packages that have not changed.
  audit:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - uses: actions/setup-dotnet@0f4a354dd5547a28c70b7853dbd95d5b67886e73 # v6.1.0
        with:
          global-json-file: global.json
      - run: tools/audit.sh

  # No test builds the archives for Arm, macOS and Windows.
  release:
    uses: ./.github/workflows/build.yml

  stage:
    strategy:
      fail-fast: false
      matrix:
        # The other stages of ./test.sh --release are run before a release (CONTRIBUTING.md).
        stage: [faults, fuzz, migrations, scenarios, seeds, suites, tiering, upgrade]
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    container:
      image: debian:12
      options: --privileged --init
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          # The upgrade stage builds the previous release.
          fetch-depth: 0
      - uses: ./.github/actions/setup
      - run: ./test.sh --release ${{ matrix.stage }}
      - if: always()
        uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
        with:
          name: results-${{ matrix.stage }}-${{ github.run_attempt }}
          path: |
            TestResults
            !TestResults/latest
          if-no-files-found: ignore
          retention-days: 14
