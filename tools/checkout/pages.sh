# Sourced by bin/barnabas, and run behind a node that somebody visits: publishes the pages of the web console into .build/console when they have changed, once
# for all who ask at the same time.
pages=$home/.build/console
pages_are_old() {
  [ ! -e "$pages/stamp" ] || [ -n "$(find "$home/src/console/Barnabas.WebConsole.Pages" "$home/src/console/Barnabas.WebConsole/Contracts" "$home"/Directory.*.props \
    \( -name bin -o -name obj \) -prune -o -type f -newer "$pages/stamp" -print -quit)" ]
}
if pages_are_old; then
  mkdir -p "$pages" || exit 1
  . "$home/tools/checkout/lock.sh"
  lock "$pages/lock"
  trap 'rm -rf "$pages/lock"' EXIT
  trap 'exit 130' INT TERM
  if pages_are_old; then
    echo "Building the console's pages. This happens on first use and after changes, and can take several minutes." >&2
    : > "$pages/begin"
    if [ -n "${BARNABAS_BUILD_IN_PLACE-}" ]; then artifacts=; else artifacts=$pages/obj; fi
    if ! DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1 dotnet publish "$home/src/console/Barnabas.WebConsole.Pages" -c Release -p:RunAnalyzers=false -v q -nologo \
        ${artifacts:+--artifacts-path "$artifacts"} -o "$pages/next" > "$pages/log" 2>&1; then
      grep -E 'error' "$pages/log" | sort -u | head -n 5 >&2
      echo "barnabas: the build failed; $pages/log has all of it" >&2
      exit 1
    fi
    rm -rf "$pages/wwwroot" && mv "$pages/next/wwwroot" "$pages/wwwroot" && rm -rf "$pages/next" && mv -f "$pages/begin" "$pages/stamp"
  fi
  rm -rf "$pages/lock"
  trap - EXIT INT TERM
fi
