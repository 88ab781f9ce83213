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
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
      - uses: actions/setup-dotnet@26b0ec14cb23fa6904739307f278c14f94c95bf1 # v5.4.0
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
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          # The upgrade stage builds the previous release.
          fetch-depth: 0
      - uses: ./.github/actions/setup
      - run: ./test.sh --release ${{ matrix.stage }}
      - if: always()
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: results-${{ matrix.stage }}-${{ github.run_attempt }}
          path: |
            TestResults
            !TestResults/latest
          if-no-files-found: ignore
          retention-days: 14
