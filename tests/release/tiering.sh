#!/usr/bin/env bash
# Checks the history of a tiered topic on three native nodes while nodes and MinIO are killed or paused BARNABAS_STRIKES (20) times.
set -euo pipefail
project=tests/system/Barnabas.Operations.Tests
. tests/runner/native.sh
export BARNABAS_STRIKES=${BARNABAS_STRIKES:-20}
dotnet build -c Release -v q -nologo "$project"
"$project/bin/Release/net11.0/Barnabas.Operations.Tests" -showLiveOutput -failSkips -method '*history_under_random_faults'
