#!/usr/bin/env bash
# Builds the compressed packages that users install, and runs ./test.sh --all on them.
# usage: packages.sh [PROJECT...]
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
export BARNABAS_PACKAGES=${BARNABAS_PACKAGES:-$work}
compgen -G "$BARNABAS_PACKAGES/*.tar.gz" > /dev/null || tools/package.sh linux-x64 deb container nuget
./test.sh --all "$@"
