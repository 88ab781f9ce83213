#!/usr/bin/env bash
# Checks the history of a tiered topic on three native nodes while nodes and MinIO are killed or paused BARNABAS_STRIKES (20) times.
set -euo pipefail
project=tests/system/Barnabas.Operations.Tests
native=$(mktemp -d)
trap 'rm -rf "$native"' EXIT
packages=${BARNABAS_PACKAGES:-$native}
compgen -G "$packages/*.tar.gz" > /dev/null || { packages=$native; BARNABAS_PACKAGES=$native tools/package.sh --uncompressed linux-x64; }
export BARNABAS_DISTRIBUTION=$native/distribution BARNABAS_STRIKES=${BARNABAS_STRIKES:-20}
mkdir "$BARNABAS_DISTRIBUTION"
tar -xzf "$packages"/barnabas-*-linux-x64.tar.gz --strip-components=1 -C "$BARNABAS_DISTRIBUTION"
dotnet build -c Release -v q -nologo "$project"
"$project/bin/Release/net10.0/Barnabas.Operations.Tests" -showLiveOutput -failSkips -method '*history_under_random_faults'
