#!/usr/bin/env bash
# Runs the in-process randomized tests with new seeds, and ten times their full ranges.
set -euo pipefail
mapfile -t projects < <(grep -rl --include='*.cs' 'TestSeeds\.' tests/*/Barnabas.*.Tests | grep -v '^tests/system/' \
  | sed -E 's|.*/Barnabas\.([^/]*)\.Tests/.*|\1|' | sort -u)
BARNABAS_SEED_FACTOR=${BARNABAS_SEED_FACTOR:-10} ./test.sh --all "${projects[@]}"
