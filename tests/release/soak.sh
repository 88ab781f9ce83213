#!/usr/bin/env bash
# Checks a loaded node for leaks for BARNABAS_SOAK_SECONDS (3600), then runs BARNABAS_SOAK_ROUNDS (20) rounds of random operations on a cluster
# and, at the same time, a secured pipeline for BARNABAS_ENDURANCE_SECONDS (7200).
set -euo pipefail
BARNABAS_BUILD_ONLY=1 bin/barnabas
bench/soak.sh "${BARNABAS_SOAK_SECONDS:-3600}"
export BARNABAS_ENDURANCE_SECONDS=${BARNABAS_ENDURANCE_SECONDS:-7200}
BARNABAS_TEST_TIMEOUT=$((BARNABAS_ENDURANCE_SECONDS + 3600)) BARNABAS_SOAK_ROUNDS=${BARNABAS_SOAK_ROUNDS:-20} ./test.sh --all Operations
