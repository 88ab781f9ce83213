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
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
        with:
          peers: "false"
      - run: tools/release/setup.sh
      - run: tools/release.sh ${TAG:+--tag "$TAG"}
        env:
          TAG: ${{ inputs.tag }}
      - uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
        with:
          name: release
          path: artifacts/release
          compression-level: 0
          if-no-files-found: error
          overwrite: true
          retention-days: ${{ github.event_name == 'schedule' && 1 || 14 }}
