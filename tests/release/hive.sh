#!/usr/bin/env bash
# Reads the HDFS sink's Hive tables with Spark SQL, across a worker kill, an outage of a real Hive Metastore and an added field.
set -euo pipefail
project=tests/connect/Barnabas.Connect.Storage.Tests
BARNABAS_BUILD_ONLY=1 bin/barnabas
dotnet build -c Release -v q -nologo "$project"
# The metastore cannot bind only loopback.
unshare -rn sh -c 'ip link set lo up && exec "$@"' sh "$project/bin/Release/net11.0/Barnabas.Connect.Storage.Tests" -explicit only -failSkips
