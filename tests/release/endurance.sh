#!/usr/bin/env bash
# Runs a secured pipeline for BARNABAS_ENDURANCE_SECONDS (7200), and BARNABAS_SOAK_ROUNDS (20) rounds of random operations on another cluster.
set -euo pipefail
export BARNABAS_ENDURANCE_SECONDS=${BARNABAS_ENDURANCE_SECONDS:-7200}
BARNABAS_TEST_TIMEOUT=$((BARNABAS_ENDURANCE_SECONDS + 3600)) BARNABAS_SOAK_ROUNDS=${BARNABAS_SOAK_ROUNDS:-20} ./test.sh --all Operations
