#!/usr/bin/env bash
# Runs the projects that have long scenarios, such as the Spark tutorial and the playbook on three hosts, on the compressed packages.
set -euo pipefail
mapfile -t projects < <(grep -rl --include='*.cs' LongScenario tests/*/Barnabas.*.Tests | sed -E 's|.*/Barnabas\.([^/]*)\.Tests/.*|\1|' | sort -u)
tests/release/packages.sh "${projects[@]}"
