#!/usr/bin/env bash
# Runs the projects that have [LongScenario] tests, such as the Spark tutorial and the playbook on three hosts.
set -euo pipefail
mapfile -t projects < <(grep -rl --include='*.cs' '\[LongScenario\]' tests/*/Barnabas.*.Tests | sed -E 's|.*/Barnabas\.([^/]*)\.Tests/.*|\1|' | sort -u)
./test.sh --all "${projects[@]}"
