#!/bin/sh
# Replaces the assemblies in .build/cli/current with precompiled (ReadyToRun) ones, which start several times faster.
# The build's file "precompile" exists until then, and contains the error if the last attempt failed.
# usage: precompile.sh CHECKOUT [--wait]
#   --wait  Waits for a precompilation that is already in progress, instead of exiting.
home=$1
work=$home/.build/cli/precompile
# shellcheck source=tools/checkout/lock.sh
. "$home/tools/checkout/lock.sh"
# shellcheck source=tools/compiler-settings.sh
. "$home/tools/compiler-settings.sh"
mkdir -p "$work" || exit 1
if [ "${2-}" = --wait ]; then lock "$work/lock"; else try_lock "$work/lock" || exit 0; fi
trap 'rm -rf "$work/lock"' EXIT
trap 'exit 130' INT TERM

# A new build can become current during an iteration.
while target=$(cd -P "$home/.build/cli/current" && pwd) && [ -e "$target/precompile" ]; do
  : > "$target/precompile"
  rm -rf "$work/output"
  if ! DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1 dotnet publish "$home/tools/precompile" -c Release -nologo -v q \
    --disable-build-servers -p:LauncherBuild=true -p:Assemblies="${target##*/}" --artifacts-path "$work/obj" -o "$work/output" > "$work/log" 2>&1; then
    [ -d "$target" ] || continue
    echo "barnabas: precompilation failed, so commands start more slowly. See $work/log." | tee "$target/precompile" >&2
    exit 1
  fi
  # Both forms of an assembly contain the same IL, so running processes can load any mix of them. A rename does not affect a loaded file.
  for assembly in "$target"/*.dll; do
    [ ! -e "$work/output/${assembly##*/}" ] || mv -f "$work/output/${assembly##*/}" "$assembly" || exit 1
  done
  rm -f "$target/precompile"
done
