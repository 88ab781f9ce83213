# shellcheck shell=bash
# Sourced by test.sh: provides the program that the system tests run. Packages are tested as users install them, and other tests use their native binary.
# shellcheck disable=SC2154

packaging='' # The process ID of tools/package.sh while it runs.

# Uses the packages in BARNABAS_PACKAGES, or starts building them, or else builds this checkout's launcher.
provide_program() {
  packages=${BARNABAS_PACKAGES:-$work/packages}
  [[ $packages == /* ]] || packages=$PWD/$packages
  unset BARNABAS_PACKAGES
  # Every further build reuses the assemblies of the test build.
  export BARNABAS_BUILD_IN_PLACE=1
  if compgen -G "$packages/*.@(tar.gz|deb|nupkg)" > /dev/null; then
    export BARNABAS_PACKAGES=$packages
    unpack_distribution "$packages"
  elif [ -n "$all" ] && is_selected Interop; then
    if [ "$(uname -sm)" = "Linux x86_64" ]; then
      # The threads of the server GC would spin while tests use the processors.
      DOTNET_gcServer=0 BARNABAS_PACKAGES=$work/new-packages "${with_timeout[@]}" 3600 \
        tools/package.sh --uncompressed linux-x64 deb container nuget > "$work/packages.log" 2>&1 &
      packaging=$!
    else
      skip tools/package.sh "the packages under test require Linux x86-64"
      missing_dependency=${missing_dependency/|PACKAGES/}
    fi
  fi
  if [ -z "$quick$packaging${BARNABAS_DISTRIBUTION:-}" ] && is_selected "$system_projects|$process_projects"; then
    # Without the pages, the first node that a test starts would build them.
    { BARNABAS_BUILD_ONLY=1 bin/barnabas && home=$PWD sh tools/checkout/pages.sh; } > "$work/build.log" 2>&1 || fail_build "$work/build.log"
  fi
}

# Sets BARNABAS_DISTRIBUTION if it is unset and the directory has an archive.
unpack_distribution() { # DIRECTORY
  [ -z "${BARNABAS_DISTRIBUTION:-}" ] && compgen -G "$1/barnabas-*-linux-x64.tar.gz" > /dev/null || return 0
  step "unpacking the distribution"
  export BARNABAS_DISTRIBUTION=$work/distribution
  mkdir "$BARNABAS_DISTRIBUTION"
  tar -xzf "$1"/barnabas-*-linux-x64.tar.gz --strip-components=1 -C "$BARNABAS_DISTRIBUTION" || fail "unpacking the distribution"
}

# Makes each result of tools/package.sh available as soon as it exists. The archive is the first.
poll_packaging() {
  [ -n "$packaging" ] || return 0
  unpack_distribution "$work/new-packages"
  ! kill -0 "$packaging" 2> /dev/null || return 0
  step "packages finished"
  # A failed build must not leave an incomplete set of packages for the next run to reuse.
  if wait "$packaging" && mkdir -p "$packages" && mv "$work/new-packages"/* "$packages/"; then
    export BARNABAS_PACKAGES=$packages
    unpack_distribution "$packages"
  else
    tail -30 "$work/packages.log"; fail "packaging: $(tail -1 "$work/packages.log")"; finish
  fi
  packaging=''
}
