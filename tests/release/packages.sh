#!/usr/bin/env bash
# Builds the compressed packages that users install, and runs ./test.sh --all on them.
# usage: packages.sh [PROJECT...]
set -euo pipefail
BARNABAS_PACKAGES=$(mktemp -d)
export BARNABAS_PACKAGES
trap 'rm -rf "$BARNABAS_PACKAGES"' EXIT
tools/package.sh linux-x64 deb container nuget
./test.sh --all "$@"
