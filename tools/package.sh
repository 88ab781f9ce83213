#!/usr/bin/env bash
# Makes what people install, into artifacts/ (or $BARNABAS_PACKAGES). What it needs is named where it is missing.
# usage: tools/package.sh [KIND...]    KIND is linux-x64, linux-arm64, osx-arm64, osx-x64, win-x64, deb, container or nuget; none means all.
# linux-x64, deb and container hold one native program, made once for all three (needs gcc); the others hold .NET's runtime with the assemblies.
set -euo pipefail
root=$(cd "$(dirname "$(readlink -f "$0")")/.." && pwd)
cd "$root"
out=${BARNABAS_PACKAGES:-$root/artifacts}
version=$(sed -n 's/.*<Version>\(.*\)<.*/\1/p' Directory.Build.props)
kinds=("$@"); [ $# -gt 0 ] || kinds=(linux-x64 deb container nuget linux-arm64 osx-arm64 osx-x64 win-x64)
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1 DOTNET_SKIP_FIRST_TIME_EXPERIENCE=1
work=$(mktemp -d "${TMPDIR:-/tmp}/barnabas-package.XXXXXX"); trap 'rm -rf "$work"' EXIT
mkdir -p "$out"
fail() { echo "tools/package.sh: $*" >&2; exit 1; }
made() { echo "$out/$1 ($(du -h "$out/$1" | cut -f1))"; }

# One folder for all of them, which is not the checkout's own: each library is compiled once.
build() { # build VERB ARGUMENT...
  dotnet "$@" -c Release -v q -p:RunAnalyzers=false -p:EmbedAllSources=true --artifacts-path "$root/.build/package" > "$work/log" 2>&1 \
    || { grep -E 'error' "$work/log" | sort -u | head -n 10 >&2; fail "dotnet $1 $2 failed"; }
}

# A distribution without its programs: launchers, configuration, documents, samples.
lay_out() { # lay_out FOLDER
  mkdir -p "$1/libexec"
  tar -c --exclude=.build*.sh bin config etc docs templates/connector README.md README.ko.md ARCHITECTURE.md CONTRIBUTING.md SECURITY.md LICENSE CHANGELOG.md | tar -x -C "$1"
  # Listed by type, to omit the data and virtual environments that running the tutorial leaves in the directory.
  tar -c samples/pipeline/*.{py,sh,md,txt,ipynb,png} | tar -x -C "$1"
}

licences() { # licences DEPS.JSON: whose work is in the program, and on which terms
  printf 'Barnabas is made with the following works, each on the terms that it names.\n\n.NET runtime and ASP.NET Core: MIT, (c) .NET Foundation and contributors\n'
  grep -oE '^    "[A-Za-z0-9._-]+/[0-9][^"]*"' "$1" | tr -d ' "' | sort -u | while IFS=/ read -r name number; do
    nuspec=${NUGET_PACKAGES:-$HOME/.nuget/packages}/${name,,}/$number/${name,,}.nuspec
    [ -e "$nuspec" ] || continue
    echo "$name $number: $(sed -n 's/.*<license type="expression">\(.*\)<.*/\1/p' "$nuspec"), $(sed -n 's/.*<copyright>\(.*\)<.*/\1/p' "$nuspec")"
  done
}

# The assemblies: what plug-ins are built against, and what a worker with plug-ins runs on.
add_assemblies() { # add_assemblies LIBEXEC
  build publish src/cli/Barnabas.Cli -r linux-x64 --self-contained false -p:UseAppHost=false -o "$work/managed"
  rm "$work"/managed/*.pdb
  cp "$work"/managed/* "$1/"
  # Plug-ins refer to it; where they run, the framework has it.
  cp "$(find "$(dirname "$(readlink -f "$(command -v dotnet)")")/shared/Microsoft.AspNetCore.App" -name Microsoft.Extensions.Logging.Abstractions.dll | sort -V | tail -n 1)" "$1/"
}

# The web console's pages; browsers unpack what is large.
add_pages() { # add_pages LIBEXEC
  if [ ! -d "$work/pages" ]; then
    build publish src/console/Barnabas.WebConsole.Pages -o "$work/pages"
    find "$work/pages" -name '*.pdb*' -delete
    find "$work/pages" -name '*.gz' ! -name '*.html.gz' | while read -r packed; do rm "${packed%.gz}"; done
  fi
  cp -r "$work/pages/wwwroot" "$1/console"
}

native=
linux_x64() { # the folder that linux-x64, deb and container are made of
  [ -z "$native" ] || return 0
  [ "$(uname -sm)" = "Linux x86_64" ] || fail "linux-x64 is made on such a machine"
  command -v gcc > /dev/null || command -v clang > /dev/null || fail "the native program is linked by gcc or clang: apt-get install gcc zlib1g-dev"
  native=$work/barnabas-$version-linux-x64
  lay_out "$native"
  add_assemblies "$native/libexec"
  # The packages contain no debug symbols, and writing them takes minutes. Stack traces do not need them.
  build publish src/cli/Barnabas.Cli -r linux-x64 -p:Native=true -p:NativeDebugSymbols=false -o "$work/native"
  cp "$work/native/barnabas" "$native/libexec/"
  add_pages "$native/libexec"
  licences "$native/libexec/barnabas.deps.json" > "$native/NOTICE"
}

archive() { tar -C "$work" --owner=0 --group=0 -czf "$out/$1.tar.gz" "$1"; made "$1.tar.gz"; }

self_contained() { # self_contained RID
  local name=barnabas-$version-$1
  lay_out "$work/$name"
  build publish src/cli/Barnabas.Cli -r "$1" --self-contained true -p:PublishReadyToRun=true -o "$work/$name/libexec"
  rm "$work/$name"/libexec/*.pdb
  add_pages "$work/$name/libexec"
  licences "$work/$name/libexec/barnabas.deps.json" > "$work/$name/NOTICE"
  archive "$name"
}

deb() {
  command -v dpkg-deb > /dev/null || fail "dpkg-deb makes the Debian package: apt-get install dpkg"
  linux_x64
  local tree=$work/deb lib=$work/deb/usr/lib/barnabas
  mkdir -p "$lib" "$tree"/{DEBIAN,etc,usr/bin,usr/lib/systemd/system,usr/share/doc/barnabas,usr/share/bash-completion/completions}
  cp -a "$native"/{bin,libexec,templates} "$lib/"; rm -r "$lib/bin/windows"
  cp -a "$native/config" "$tree/etc/barnabas"; ln -s /etc/barnabas "$lib/config"
  sed -i -f deploy/debian/server.properties.sed "$tree/etc/barnabas/server.properties"
  chmod 640 "$tree/etc/barnabas/server.properties"
  for launcher in "$lib"/bin/*; do case $launcher in *.sh) ;; *) ln -s "/usr/lib/barnabas/bin/${launcher##*/}" "$tree/usr/bin/" ;; esac; done
  "$lib/bin/barnabas" completion bash > "$tree/usr/share/bash-completion/completions/barnabas"
  cp -a "$native"/{README.md,SECURITY.md,CHANGELOG.md,NOTICE,docs} "$tree/usr/share/doc/barnabas/"
  { echo 'Barnabas, (c) The Barnabas authors, on the terms of the Apache License 2.0: /usr/share/common-licenses/Apache-2.0'; echo; cat "$native/NOTICE"; } > "$tree/usr/share/doc/barnabas/copyright"
  cp deploy/debian/barnabas.service "$tree/usr/lib/systemd/system/"
  cp deploy/debian/{postinst,prerm,postrm} "$tree/DEBIAN/"; chmod 755 "$tree"/DEBIAN/*
  find "$tree/etc" -type f | sed "s|^$tree||" | sort > "$tree/DEBIAN/conffiles"
  { sed "s/@VERSION@/$version/" deploy/debian/control; echo "Installed-Size: $(du -sk "$tree" | cut -f1)"; } > "$tree/DEBIAN/control"
  dpkg-deb --root-owner-group -Zxz --build "$tree" "$out/barnabas_${version}_amd64.deb" > /dev/null
  made "barnabas_${version}_amd64.deb"
}

nuget() {
  rm -f "$out"/*.nupkg "$out"/*.snupkg
  for project in Barnabas.Client Barnabas.Streams Barnabas.Streams.RocksDb Barnabas.Hosting Barnabas.SchemaRegistry Barnabas.Confluent \
    Barnabas.Web Barnabas.Testing Barnabas.Connect Barnabas.Connect.Testing Barnabas.Cli; do
    build pack src/*/"$project" -p:Packed="$project" -o "$out"
  done
  build pack templates/Barnabas.Templates.csproj -o "$out"
  for package in "$out"/*.nupkg; do made "${package##*/}"; done
}

for kind in "${kinds[@]}"; do
  case $kind in
    linux-x64) linux_x64; archive "barnabas-$version-linux-x64" ;;
    linux-arm64 | osx-arm64 | osx-x64 | win-x64) self_contained "$kind" ;;
    deb | nuget) "$kind" ;;
    container) . deploy/container/image.sh; container ;;
    *) fail "there is no $kind; see the head of this file" ;;
  esac
done
