#!/usr/bin/env bash
# Builds the commit BARNABAS_PREVIOUS_COMMIT (a72b0653), and upgrades a cluster of it under load.
set -euo pipefail
BARNABAS_PREVIOUS_RELEASE=$(mktemp -d)
export BARNABAS_PREVIOUS_RELEASE
trap 'rm -rf "$BARNABAS_PREVIOUS_RELEASE"' EXIT
git clone -q . "$BARNABAS_PREVIOUS_RELEASE"
git -C "$BARNABAS_PREVIOUS_RELEASE" checkout -q "${BARNABAS_PREVIOUS_COMMIT:-a72b0653}"
BARNABAS_BUILD_ONLY=1 "$BARNABAS_PREVIOUS_RELEASE/bin/barnabas"
./test.sh --all Operations
