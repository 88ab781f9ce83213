name: Build

on:
  workflow_call:
    inputs:
      tag:
        description: The tag of the release, if the files are to be published.
        type: string
        default: ""

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    # Debian 12 determines the binary's minimum glibc version and the packages of the images. The images are checked in namespaces.
    container:
      image: debian:12
      options: --privileged --init
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
        with:
          peers: "false"
      - run: tools/release/setup.sh
      - run: tools/release.sh ${TAG:+--tag "$TAG"}
        env:
          TAG: ${{ inputs.tag }}
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: release
          path: artifacts/release
          compression-level: 0
          if-no-files-found: error
          overwrite: true
          retention-days: ${{ github.event_name == 'schedule' && 1 || 14 }}
