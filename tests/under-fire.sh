#!/usr/bin/env bash
# Three nodes of which one at a time is killed, stopped or cut off, again and again, under transactions and groups of every kind. Ends with 1
# where a record is lost or comes twice, or a group stands still; BARNABAS_SEED plays the chances of a run again.
# usage: tests/under-fire.sh [STRIKES]    (50; each takes about ten seconds in each test)
set -uo pipefail
cd "$(dirname "$(readlink -f "$0")")/.." || exit 1
case ${1:-50} in *[!0-9]*) sed -n '2,4p' "$0" >&2; exit 2 ;; esac
work=$(mktemp -d) || exit 1
trap 'rm -rf "$work"' EXIT
. tests/peers.sh
link_peers "$work/peers" || exit 2
BARNABAS_BUILD_ONLY=1 bin/barnabas || exit 1
for project in samples/sensors tests/system/Barnabas.Interop.Tests; do dotnet build "$project" -c Release -v q -nologo || exit 1; done
export BARNABAS_STRIKES=${1:-50} BARNABAS_EXACTLY_ONCE_KILLS=${1:-50} BARNABAS_TIMEOUT_FACTOR=$((1 + ${1:-50} / 10))
run() { tests/system/Barnabas.Interop.Tests/bin/Release/net11.0/Barnabas.Interop.Tests -noLogo -noColor -parallelMode none -showLiveOutput "$@"; }
run -class '*GroupsOfAClusterTests'; groups=$?
run -method '*ExactlyOnceTests.*'; transactions=$?
run -class '*HistoryTests'; history=$?
exit $((groups | transactions | history))
