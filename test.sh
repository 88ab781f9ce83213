#!/usr/bin/env bash
# usage: ./test.sh [--all [--allow-missing]] [PROJECT...]
#   (no arguments)   Runs the tests that need only the .NET SDK, and lists what it skipped. Installs no system packages.
#   PROJECT          Builds and runs one test project, such as Storage, or else all projects whose name contains PROJECT.
#   --all            Installs the test dependencies, and adds analyzers, linters, packages, system tests and all simulation seeds.
#                    A test that is skipped because a dependency is missing counts as a failure.
#   --allow-missing  Reports such tests as skipped instead.
# The last line is "N passed, N failed, N skipped". CONTRIBUTING.md describes the environment variables.
set -uo pipefail
shopt -s extglob
cd "$(dirname "$(readlink -f "$0")")" || exit 1

system_projects='@(Browser|Interop|Operations|Pipeline)'
# In these projects, only the *ProcessTests classes run bin/barnabas.
process_projects='@(Connect.Jdbc|Connect.MongoDb|Connect.Storage|Fms)'
# The skip reasons that indicate a missing dependency, as opposed to an operating system, a privilege or an opt-in test.
missing_dependency='not installed|is missing|^no |requires python3|javac|BARNABAS_(PEERS|DATA_TOOLS|TEST_PYTHON|SENSORS|PACKAGES)'

usage() { sed -n '2,8s/^# //p' test.sh; }
all='' allow_missing='' quick='' patterns=()
for argument in "$@"; do
  case $argument in
    --all) all=1 ;;
    --allow-missing) allow_missing=1 ;;
    -h | --help) usage; exit 0 ;;
    -*) usage >&2; exit 2 ;;
    *) patterns+=("$argument") ;;
  esac
done
[ -n "$all" ] || [ ${#patterns[@]} -gt 0 ] || quick=1
[[ ${BARNABAS_TEST_JOBS:-2} == [1-9]*([0-9]) ]] || { echo "BARNABAS_TEST_JOBS must be a positive integer." >&2; exit 2; }

# Projects are identified by their short names: Storage is Barnabas.Storage.Tests.
known=$(printf '%s\n' tests/*/*/Barnabas.*.Tests.csproj | LC_ALL=C sort -t/ -k3 | sed -E 's|.*/Barnabas\.(.*)\.Tests\.csproj|\1|')
projects=()
for pattern in "${patterns[@]:-}"; do
  matches=$(grep -Fx -- "$pattern" <<< "$known" || for name in $known; do [[ Barnabas.$name.Tests != *"$pattern"* ]] || echo "$name"; done)
  [ -n "$matches" ] || { echo "No test project matches $pattern. The projects are: ${known//$'\n'/ }" >&2; exit 2; }
  for name in $matches; do
    [[ -n $quick && $name == @($system_projects) || " ${projects[*]:-} " == *" $name "* ]] || projects+=("$name")
  done
done
is_selected() { local name; for name in "${projects[@]}"; do [[ $name != @($1) ]] || return 0; done; return 1; }
directory() { echo tests/*/"Barnabas.$1.Tests"; }

export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1 DOTNET_SKIP_FIRST_TIME_EXPERIENCE=1 UseSharedCompilation=true MSBUILDDISABLENODEREUSE=1
# Compilers and tests do not run long enough to benefit from profile-guided optimization, and the product disables it.
export DOTNET_TieredPGO=0
work=$(mktemp -d "${TMPDIR:-/tmp}/barnabas-test.XXXXXX") || exit 1
trap 'kill $(jobs -rp) 2>/dev/null; wait; rm -rf "$work"' EXIT
trap 'exit 130' INT TERM
# After a run by another user, such as root, the tests could not open their port lock files.
port_locks=${TMPDIR:-/tmp}/barnabas-test-ports
[ ! -e "$port_locks" ] || [ -w "$port_locks" ] || export TMPDIR=$work

passed=0 failed=0 skipped=0 SECONDS=0
step() { printf '== %s (%s s)\n' "$1" "${2:-$SECONDS}"; }
fail() { failed=$((failed + 1)); echo "$1" >> "$work/failures"; }
is_strict() { [ -n "$all" ] && [ -z "$allow_missing" ]; }
skip() { # NAME REASON
  if is_strict && [[ $2 =~ $missing_dependency ]]; then fail "$1: missing dependency: $2"
  else skipped=$((skipped + 1)); printf '%s\t%s\n' "$2" "$1" >> "$work/skips"; fi
}
finish() {
  if [ -s "$work/skips" ]; then
    printf '\nSkipped:\n'
    LC_ALL=C sort "$work/skips" | uniq -c | sed -E 's/^ *([0-9]+) (.*)/\2 (\1)/' | awk -F'\t' '$1 != reason { print "  " (reason = $1) } { print "    " $2 }'
  fi
  if [ -n "$quick" ]; then
    printf '\nNot run, and not counted below (./test.sh --all runs them):\n'
    printf '  %s\n' "the projects ${system_projects//[@()]/}" "the *ProcessTests classes of ${process_projects//[@()]/}" \
      "the remaining simulation seeds of Storage, Streams and Testing" "packaging, analyzers, ruff, mypy and shellcheck" | sed 's/|/, /g'
  fi
  [ ! -s "$work/failures" ] || { printf '\nFailed:\n'; cat "$work/failures"; }
  printf '\n%s s\n%s passed, %s failed, %s skipped\n' "$SECONDS" "$passed" "$failed" "$skipped"
  exit $((failed > 0))
}

# macOS has no timeout command.
if command -v timeout > /dev/null; then with_timeout=(timeout -k 10); else with_timeout=(perl -e 'alarm shift; exec @ARGV or exit 127'); fi
build=(dotnet build -c Release -v q -nologo)
[ -n "$all" ] || build+=(-p:RunAnalyzers=false)

step "setup"
# Setup mostly waits for downloads, so compilation starts now. The build step reports any errors.
precompiling=''
if [ -n "$all" ] && [ ${#patterns[@]} = 0 ]; then "${build[@]}" src/cli/Barnabas.Cli > /dev/null 2>&1 & precompiling=$!; fi
. tests/peers.sh
if [ -n "$all" ]; then . tests/setup.sh; else link_peers "$work/peers"; fi
if [ -z "${BARNABAS_PEERS:-}" ]; then
  if is_strict && [ ${#patterns[@]} = 0 ]; then fail "--all needs Apache Kafka. See tools/README.md, or add --allow-missing."; finish; fi
elif is_selected Interop; then
  build_kbench
  build_suite_runner
fi

# Packages are tested as users install them, and third-party clients and tools run against the Native AOT binary.
unpack_distribution() {
  export BARNABAS_DISTRIBUTION=$work/distribution
  mkdir "$BARNABAS_DISTRIBUTION"
  tar -xzf "$BARNABAS_PACKAGES"/barnabas-*-linux-x64.tar.gz --strip-components=1 -C "$BARNABAS_DISTRIBUTION" || fail "unpacking the distribution"
}
collect_packages() {
  step "packages finished"
  # A failed build must not leave an incomplete set of packages for the next run to reuse.
  if wait "$packaging" && mkdir -p "$packages" && cp -a "$work/new-packages"/* "$packages/"; then
    export BARNABAS_PACKAGES=$packages
    unpack_distribution
  else
    tail -30 "$work/packages.log"; fail "packaging: $(tail -1 "$work/packages.log")"
  fi
  packaging=''
}
packaging='' packages=${BARNABAS_PACKAGES:-$work/packages}
[[ $packages == /* ]] || packages=$PWD/$packages
unset BARNABAS_PACKAGES
if compgen -G "$packages/*.@(tar.gz|deb|nupkg)" > /dev/null; then
  export BARNABAS_PACKAGES=$packages
  if [ -z "${BARNABAS_DISTRIBUTION:-}" ] && compgen -G "$packages/barnabas-*-linux-x64.tar.gz" > /dev/null; then unpack_distribution; fi
elif [ -n "$all" ] && is_selected Interop; then
  if [ "$(uname -sm)" = "Linux x86_64" ]; then
    step "packages"
    # Packaging occupies no test slot. At a lower priority, it uses the CPU time that the build and the tests leave idle.
    BARNABAS_PACKAGES=$work/new-packages nice -n 5 "${with_timeout[@]}" 3600 tools/package.sh linux-x64 deb container nuget > "$work/packages.log" 2>&1 &
    packaging=$!
  else
    skip tools/package.sh "the packages under test require Linux x86-64"
    missing_dependency=${missing_dependency/|PACKAGES/}
  fi
fi

step "build"
[ -z "$precompiling" ] || wait "$precompiling"
require() { # COMMAND...
  "$@" > "$work/build.log" 2>&1 && return
  { grep -E 'error|warning' "$work/build.log" || tail -20 "$work/build.log"; } | sort -u | head -40
  fail "$*"; finish
}
if [ ${#patterns[@]} = 0 ]; then
  require "${build[@]}" Barnabas.slnx
else
  for name in "${projects[@]}"; do require "${build[@]}" "$(directory "$name")"; done
  if is_selected Interop; then require "${build[@]}" samples/sensors; require "${build[@]}" bench/Barnabas.Bench; fi
fi
if [ -z "$quick" ] && is_selected "$system_projects|$process_projects"; then
  require env BARNABAS_BUILD_ONLY=1 bin/barnabas
  # Otherwise the first node that a test starts would build the web console's pages. Packaging builds them too.
  [ -n "$packaging" ] || require env home="$PWD" sh bin/.build-pages.sh
fi

check() { # COMMAND...
  if ! command -v "$1" > /dev/null; then skip "${1##*/}" "${1##*/} is not installed"
  elif "$@" > "$work/check.log" 2>&1; then passed=$((passed + 1))
  else head -40 "$work/check.log"; fail "$*"; fi
}
if [ ${#patterns[@]} = 0 ]; then
  step "format"
  check sh -c 'dotnet tool restore && dotnet csharpier check .'
  if [ -n "$all" ]; then
    check "${BARNABAS_DATA_TOOLS:-}/python/bin/ruff" check --no-cache --quiet .
    check "${BARNABAS_DATA_TOOLS:-}/python/bin/mypy" --cache-dir /dev/null --no-error-summary
    # Scripts that predate the check are not listed.
    check shellcheck -x samples/*/*.sh test.sh tests/peers.sh tools/fetch-peers.sh deploy/debian/{build.sh,preinst} \
      deploy/container/layout.sh deploy/container/scripts/* deploy/ansible/host/* deploy/ansible/install_*.sh
  fi
fi

# Runs as a background job. The status file appears when the project has finished.
run() {
  local options=(-noLogo -noColor) child
  trap 'kill "$child" 2>/dev/null; exit 143' TERM
  if [ -n "$quick" ]; then
    case $1 in
      Storage) export BARNABAS_SEEDS=${BARNABAS_SEEDS:-300} ;;
      Streams) export BARNABAS_STREAMS_SEEDS=${BARNABAS_STREAMS_SEEDS:-3} ;;
      Testing) export BARNABAS_SEEDS=${BARNABAS_SEEDS:-50} ;;
      @($process_projects)) options+=(-class- '*ProcessTests') ;;
    esac
  fi
  echo "$SECONDS" > "$work/$1.begin"
  "${with_timeout[@]}" "${BARNABAS_TEST_TIMEOUT:-2400}" "$(directory "$1")/bin/Release/net10.0/Barnabas.$1.Tests" "${options[@]}" \
    > "$work/$1.log" 2>&1 < /dev/null &
  child=$!
  wait "$child"
  echo $? > "$work/$1.status.new"; mv "$work/$1.status.new" "$work/$1.status"
}
report() {
  local project=Barnabas.$1.Tests log=$work/$1.log code summary failures class reason
  step "$project" "$(cat "$work/$1.begin")"
  code=$(cat "$work/$1.status" 2>/dev/null || echo unknown)
  summary=$(grep -aE 'Total: [0-9]+,' "$log" | tail -1)
  [ -n "$summary" ] || { tail -40 "$log"; fail "$project exited with code $code before its summary (124 or 142 is a timeout)"; return; }
  count() { [[ $summary =~ $1:\ ([0-9]+) ]] && echo "${BASH_REMATCH[1]}" || echo 0; }
  failures=$(($(count Failed) + $(count Errors)))
  passed=$((passed + $(count Total) - $(count Failed) - $(count Skipped) - $(count 'Not Run'))) failed=$((failed + failures))
  if [ "$failures" -gt 0 ]; then
    { grep -aF -A60 '[FAIL]' "$log" || tail -40 "$log"; } | head -400
    { grep -aF '[FAIL]' "$log" || echo "error outside a test"; } | sed "s/^ */$project: /" >> "$work/failures"
  elif [ "$code" != 0 ]; then
    tail -20 "$log"; fail "$project exited with code $code after its summary"
  fi
  # xUnit prints "Class.Method(arguments) [SKIP]", and the reason on the next line.
  while read -r class reason; do skip "$class" "$reason"; done \
    < <(awk '/ \[SKIP\]$/ { class = $1; sub(/\(.*/, "", class); sub(/\.[^.]*$/, "", class); getline; print class, $0 }' "$log")
  echo "$summary"
}

# Long projects start first, so that all slots finish at about the same time.
pending=()
for name in Testing Streams Interop Browser Pipeline Operations Connect Connect.Storage Broker Storage Client Transport "${projects[@]}"; do
  if is_selected "$name" && [[ " ${pending[*]:-} " != *" $name "* ]]; then pending+=("$name"); fi
done
running=() # Project names, indexed by process ID.
while [ $((${#pending[@]} + ${#running[@]})) -gt 0 ]; do
  if [ -n "$packaging" ] && ! kill -0 "$packaging" 2>/dev/null; then collect_packages; fi
  for index in "${!pending[@]}"; do
    name=${pending[index]}
    [ ${#running[@]} -lt "${BARNABAS_TEST_JOBS:-2}" ] || break
    [[ -z $packaging || $name != @($system_projects|$process_projects) ]] || continue
    run "$name" &
    running[$!]=$name
    unset "pending[$index]"
  done
  sleep 0.5
  for pid in "${!running[@]}"; do
    if ! kill -0 "$pid" 2>/dev/null; then report "${running[pid]}"; unset "running[$pid]"; fi
  done
done
finish
