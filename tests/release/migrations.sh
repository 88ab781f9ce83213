#!/usr/bin/env bash
# Runs the model test of change data capture with 20 seeds on each of PostgreSQL 15 and 18, MySQL 8.4 and 9, and MariaDB 10.11.
set -euo pipefail
command -v micromamba > /dev/null || { echo "This stage needs micromamba, to install PostgreSQL and MySQL from conda-forge." >&2; exit 1; }
project=tests/connect/Barnabas.Connect.Cdc.Tests
# Under root, PostgreSQL runs as another user, which cannot read root's cache directory.
servers=$(mktemp -d)
trap 'rm -rf "$servers"' EXIT
chmod 755 "$servers"
install() { micromamba create -y -q -p "$servers/$1" -c conda-forge "${@:2}" > /dev/null; }
install pg15 postgresql=15
install pg18 postgresql=18
install my8 mysql-server=8.4 mysql-client=8.4
install my9 mysql-server=9 mysql-client=9
BARNABAS_BUILD_ONLY=1 bin/barnabas
dotnet build -c Release -v q -nologo "$project"
status=0
summary=()
for server in "postgres:$servers/pg15" "postgres:$servers/pg18" "mysql:$servers/my8" "mysql:$servers/my9" mariadb; do
  echo "${server##*/}"
  start=$SECONDS
  BARNABAS_TEST_DATABASE=$server "$project/bin/Release/net11.0/Barnabas.Connect.Cdc.Tests" -noLogo -explicit only -failSkips -showLiveOutput \
    -method '*MigrationProcessTests.Twenty_seeds*' | tee "$servers/output" || status=1
  result=$(grep -m 1 -o '[0-9][0-9]* of [0-9]* seeds needed an operator.*' "$servers/output") || result="The test did not finish."
  summary+=("${server##*/}, $((SECONDS - start)) s: $result")
done
# CI's PostgreSQL is too old for the tests of published generated columns.
BARNABAS_TEST_DATABASE=postgres:$servers/pg18 "$project/bin/Release/net11.0/Barnabas.Connect.Cdc.Tests" -noLogo -failSkips \
  -class '*.PublicationTests' || status=1
printf '%s\n' "${summary[@]}"
exit $status
