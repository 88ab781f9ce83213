#!/usr/bin/env bash
# Checks a loaded node for leaks for BARNABAS_SOAK_SECONDS (3600).
set -euo pipefail
BARNABAS_BUILD_ONLY=1 bin/barnabas
bench/soak.sh "${BARNABAS_SOAK_SECONDS:-3600}"
