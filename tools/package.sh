#!/usr/bin/env bash
# Makes what people install, into artifacts/ (or $BARNABAS_PACKAGES). What it needs is named where it is missing.
# usage: tools/package.sh [--uncompressed] [KIND...]
# --uncompressed skips compression, for packages that are only tested.
# KIND is linux-x64, linux-arm64, osx-arm64, osx-x64, win-x64, deb, container or nuget; none means all that this host can build.
# linux-x64, deb and container hold one native program, made once for all three (needs gcc); the others hold .NET's runtime with the assemblies.
set -Eeuo pipefail
umask 022
root=$(cd "$(dirname "$(readlink -f "$0")")/.." && pwd)
cd "$root"
out=${BARNABAS_PACKAGES:-$root/artifacts}
uncompressed=''
[ "${1-}" != --uncompressed ] || { uncompressed=true; shift; }
kinds=(nuget linux-arm64 osx-arm64 osx-x64 win-x64)
if [ $# -gt 0 ]; then kinds=("$@"); elif [ "$(uname -sm)" = "Linux x86_64" ]; then kinds=(linux-x64 deb container "${kinds[@]}"); fi
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1 DOTNET_SKIP_FIRST_TIME_EXPERIENCE=1
. tools/compiler-settings.sh
. tools/version.sh
work=$(mktemp -d "${TMPDIR:-/tmp}/barnabas-package.XXXXXX")
current_step='checking the prerequisites' failed_command=''
trap 'failed_command=" at ${BASH_SOURCE[0]##*/}:$LINENO: $BASH_COMMAND"' ERR
trap '[ $? = 0 ] || echo "tools/package.sh: FAILED in step \"$current_step\"$failed_command" >&2; rm -rf "$work"' EXIT
trap 'exit 143' INT TERM
mkdir -p "$out"
step() { current_step="$kind: $1"; echo "[$SECONDS s] $current_step" >&2; }
fail() { echo "tools/package.sh: $*" >&2; exit 1; }
made() { # made FILE: also removes the earlier builds of this release
  local earlier
  for earlier in "$out"/${1/"$version"/$release.*}; do [ "$earlier" = "$out/$1" ] || rm "$earlier"; done
  echo "$out/$1 ($(du -h "$out/$1" | cut -f1))"
}
compress() { # filters standard input to the gzip format
  if [ -z "$uncompressed" ]; then gzip -n
  else python3 -c 'import gzip, shutil, sys; out = gzip.open(sys.stdout.buffer, "wb", 0); shutil.copyfileobj(sys.stdin.buffer, out); out.close()'; fi
}

# Projects are built in place, so each library is compiled once, and not at all after ./test.sh --all.
build() { # build VERB ARGUMENT...
  step "dotnet $*"
  dotnet "$@" -p:Configuration=Release -v:q -p:RunAnalyzers=false > "$work/log" 2>&1 \
    || { grep -E 'error' "$work/log" | sort -u | sed -n 1,10p >&2 || tail -n 10 "$work/log" >&2; fail "dotnet $1 $2 failed"; }
}

# A distribution without its programs: launchers, configuration, documents, samples.
lay_out() { # lay_out FOLDER
  step "copying the launchers, configuration and documentation"
  mkdir -p "$1/libexec"
  echo "$build_time" > "$1/libexec/build-stamp"
  tar -cf - bin config etc docs share/java/kafka/README.md bench/README.md bench/results tools/README.md \
    ARCHITECTURE.md CONTRIBUTING.md SECURITY.md LICENSE CHANGELOG.md | tar -xf - -C "$1"
  tools/readme/write.sh "$1"
  tar -cf - --exclude=deploy/{debian,nuget} --exclude={__pycache__,.env} deploy | tar -xf - -C "$1"
  # Files are listed because tar fails if a concurrent build changes a directory that it is reading.
  find templates/{connector,streams} samples/{clients,plant,sensors} samples/fms/*.{json,md} samples/shop \
    \( -name bin -o -name obj -o -name node_modules -o -name package-lock.json -o -name __pycache__ -o -path samples/shop/data \) -prune -o -type f -print \
    | tar -cf - -T - | tar -xf - -C "$1"
  # Listed by type, to omit the data and virtual environments that running the tutorial leaves in the directory.
  find samples/pipeline -maxdepth 1 -type f | grep -E '(\.(py|sh|md|txt|ipynb|png|yaml|dockerignore)|Dockerfile)$' | tar -cf - -T - | tar -xf - -C "$1"
  chmod -R go+rX,go-w "$1"
}

# Writes NOTICE and licenses/ for the program and the console. Call add_pages first.
add_licences() { # add_licences DIRECTORY RESTORE_ARGUMENT...
  local directory=$1; shift
  build restore src/cli/Barnabas.Cli "$@"
  step "collecting the third-party licenses"
  python3 tools/licenses/collect.py "$directory" {src/cli/Barnabas.Cli/obj,src/console/Barnabas.WebConsole.Pages/obj}/project.assets.json
}

# The assemblies: what plug-ins are built against, and what a worker with plug-ins runs on.
add_assemblies() { # add_assemblies LIBEXEC
  build publish src/cli/Barnabas.Cli -r linux-x64 --self-contained false -p:UseAppHost=false -o "$work/managed"
  rm "$work"/managed/*.pdb
  cp "$work"/managed/* "$1/"
  # NuGet extracts files with mode 0744.
  find "$1" -type f -exec chmod 644 {} +
  strip --strip-unneeded --remove-section=.comment "$1"/*.so
}

# The web console's pages; browsers unpack what is large.
add_pages() { # add_pages LIBEXEC
  if [ ! -d "$work/pages" ]; then
    step "building the web console"
    # The checkout shares this build. Without the stamp, MSBuild decides what is outdated.
    rm -f .build/console/stamp
    # MSBuild does not notice a change of the compression level.
    rm -rf src/console/Barnabas.WebConsole.Pages/obj/Release/*/compressed/publish
    home=$root BARNABAS_BUILD_IN_PLACE=1 _BlazorBrotliCompressionLevel=${uncompressed:+Fastest} sh tools/checkout/pages.sh
    mkdir "$work/pages"
    cp -R .build/console/wwwroot "$work/pages/"
    find "$work/pages" -type f -exec chmod 644 {} +
    find "$work/pages" -name '*.pdb*' -delete
    find "$work/pages" -name '*.gz' ! -name '*.html.gz' | while read -r packed; do rm "${packed%.gz}"; done
  fi
  cp -r "$work/pages/wwwroot" "$1/console"
}

native=
linux_x64() { # the folder that linux-x64, deb and container are made of
  [ -z "$native" ] || return 0
  [ "$(uname -sm)" = "Linux x86_64" ] || fail "$kind can only be built on Linux x86-64"
  command -v gcc > /dev/null || command -v clang > /dev/null || fail "the native program is linked by gcc or clang: apt-get install gcc zlib1g-dev"
  native=$work/barnabas-$version-linux-x64
  lay_out "$native"
  # The packages contain no debug symbols, and writing them takes minutes. Stack traces do not need them.
  build publish src/cli/Barnabas.Cli -r linux-x64 -p:Native=true -p:NativeDebugSymbols=false -o "$work/native"
  add_pages "$native/libexec"
  add_licences "$native" -r linux-x64 -p:Native=true -p:SelfContained=true
  add_assemblies "$native/libexec"
  cp "$work/native/barnabas" "$native/libexec/"
  step "assembling the package"
}

archive() {
  local owner=(--owner=0 --group=0)
  [[ $(tar --version) == *GNU* ]] || owner=(--uid 0 --gid 0)
  step "compressing the archive"
  COPYFILE_DISABLE=1 tar -C "$work" "${owner[@]}" -cf - "$1" | compress > "$out/$1.partial"
  mv "$out/$1.partial" "$out/$1.tar.gz"
  made "$1.tar.gz"
}

self_contained() { # self_contained RID
  local name=barnabas-$version-$1
  lay_out "$work/$name"
  build publish src/cli/Barnabas.Cli -r "$1" --self-contained true -p:PublishReadyToRun=true -o "$work/$name/libexec"
  rm "$work/$name"/libexec/*.pdb
  add_pages "$work/$name/libexec"
  add_licences "$work/$name" -r "$1" -p:SelfContained=true
  archive "$name"
}

deb() {
  command -v dpkg-deb > /dev/null || fail "dpkg-deb makes the Debian package: apt-get install dpkg"
  linux_x64
  deploy/debian/build.sh "$native" "$version" "$work/deb" "$out/barnabas_${version}_amd64.deb" ${uncompressed:+none}
  made "barnabas_${version}_amd64.deb"
}

container() {
  command -v apt-get > /dev/null || fail "the container image contains Debian packages, so it must be built on Debian"
  linux_x64
  deploy/container/image.sh "$native" "$version" amd64 "$out/barnabas-$version-container.tar" ${uncompressed:+none}
  made "barnabas-$version-container.tar"
}

nuget() {
  rm -f "$out"/*.nupkg "$out"/*.snupkg
  mkdir -p "$work/tool/libexec"
  cp LICENSE "$work/tool/"
  add_pages "$work/tool/libexec"
  add_licences "$work/tool"
  build msbuild tools/Packages.proj -m -p:PackageVersion="$nuget_version" -p:PackageOutputPath="$(cd "$out" && pwd)" -p:ToolFiles="$work/tool"
  for package in "$out"/*.nupkg; do made "${package##*/}"; done
}

command -v dotnet > /dev/null || fail "the .NET 11 SDK is not installed"
command -v python3 > /dev/null || fail "python3 is not installed; it collects the third-party licenses"
read_version
for kind in "${kinds[@]}"; do
  step "assembling the package"
  case $kind in
    linux-x64) linux_x64; archive "barnabas-$version-linux-x64" ;;
    linux-arm64 | osx-arm64 | osx-x64 | win-x64) self_contained "$kind" ;;
    deb | container | nuget) "$kind" ;;
    *) fail "there is no $kind; see the head of this file" ;;
  esac
done
