# Sourced by bin/barnabas: compiles src/cli/Barnabas.Cli into .build/cli, once for all concurrent callers. precompile.sh adds the machine code.
mkdir -p "$build" || exit 1
. "$home/tools/checkout/lock.sh"
lock "$build/lock"
trap 'rm -rf "$build/lock"' EXIT
trap 'exit 130' INT TERM
if [ ! -x "$exe" ] || [ ! -e "$build/stamp" ] || [ -n "$(find "$home/src" "$home/samples/fms" "$home/global.json" "$home"/Directory.*.props \
    \( -name bin -o -name obj -o -name '.*' \) -prune -o -type f -newer "$build/stamp" -print -quit)" ]; then
  command -v dotnet > /dev/null || { echo "barnabas: the .NET 11 SDK is needed to build it (dotnet is not on the PATH)" >&2; exit 1; }
  case $(uname -s) in Darwin) os=osx ;; *) os=linux ;; esac
  case $(uname -m) in aarch64 | arm64) cpu=arm64 ;; *) cpu=x64 ;; esac
  echo "Building barnabas. The first build takes one or two minutes on two cores, plus package downloads." >&2
  begin=$(date +%s)
  : > "$build/begin"
  next=$build/$begin-$$
  : > "$build/log"
  # Progress: one updating line on a terminal, otherwise a line every 15 seconds.
  ticks=0
  while sleep 1 && kill -0 $$ 2>/dev/null; do
    ticks=$((ticks + 1))
    if [ -t 2 ]; then format='\r%4s s  %s\033[K'; elif [ $((ticks % 15)) = 0 ]; then format='%4s s  %s\n'; else continue; fi
    printf "$format" $(($(date +%s) - begin)) "$(awk '$2 == "->" { count++; last = $1 } END {
      if (!count) print "[1/2] Restoring packages"
      else print "[2/2] Compiling: " count " done (" last ")" }' "$build/log")" >&2
  done > /dev/null &
  alive=$!
  trap 'kill $alive 2>/dev/null; rm -rf "$build/lock"' EXIT
  end_progress() { kill "$alive"; [ ! -t 2 ] || printf '\r\033[K' >&2; }
  publish() (
    . "$home/tools/compiler-settings.sh"
    DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1 DOTNET_SKIP_FIRST_TIME_EXPERIENCE=1 dotnet publish "$home/src/cli/Barnabas.Cli" -c Release \
      -r "$os-$cpu" --self-contained false -p:RunAnalyzers=false -p:UseSharedCompilation=true -v m -tl:off -nologo -o "$next" "$@" > "$build/log" 2>&1
  )
  # ./test.sh reuses the assemblies that it has compiled in place. Otherwise the build omits symbols, documentation and nullable analysis to save time.
  if [ -n "$BARNABAS_BUILD_IN_PLACE" ]; then publish
  else publish -p:DebugType=none -p:GenerateDocumentationFile=false -p:Nullable=annotations --artifacts-path "$build/obj"; fi || {
    end_progress
    grep -E 'error' "$build/log" | sort -u | head -n 5 >&2
    echo "barnabas: the build failed; $build/log has all of it" >&2
    exit 1
  }
  end_progress
  : > "$next/precompile"
  is_new_build=1
  ln -sfn "$(basename "$next")" "$build/current.new" && mv -Tf "$build/current.new" "$build/current" 2>/dev/null || { rm -f "$build/current"; mv -f "$build/current.new" "$build/current"; }
  mv -f "$build/begin" "$build/stamp"
  # A node that runs may still load files of the build before this one.
  ls -1dt "$build"/[0-9]*-* 2>/dev/null | tail -n +3 | while read -r old; do rm -rf "$old"; done
  echo "Built barnabas in $(($(date +%s) - begin)) s." >&2
fi
rm -rf "$build/lock"
trap - EXIT INT TERM
