#!/usr/bin/env bash
# Builds the Debian package from the Linux x64 distribution. tools/package.sh runs it.
# usage: build.sh DISTRIBUTION VERSION NEW_STAGING_DIRECTORY OUTPUT_FILE [COMPRESSOR]
set -euo pipefail
umask 022
trap 'echo "$0:$LINENO: failed: $BASH_COMMAND" >&2' ERR
distribution=$1 version=$2 tree=$3 output=$4
here=$(dirname "$0") lib=$tree/usr/lib/barnabas doc=$tree/usr/share/doc/barnabas config=$tree/etc/barnabas
mkdir -p "$lib" "$doc" "$tree"/{DEBIAN,etc,usr/bin,usr/share/bash-completion/completions}

cp -a "$distribution"/{bin,libexec,templates} "$lib/"
cp -a "$distribution/share/java" "$tree/usr/share/"
rm -r "$lib/bin/windows"
ln -sr "$lib"/bin/* "$tree/usr/bin/"
"$distribution/bin/barnabas" completion bash > "$tree/usr/share/bash-completion/completions/barnabas"
install -D -m 644 -t "$tree/usr/lib/systemd/system" "$here/barnabas.service" "$here"/services/*.service
install -D -m 644 "$here/services/barnabas.preset" "$tree/usr/lib/systemd/system-preset/80-barnabas.preset"

cp -a "$distribution/config" "$config"
ln -s /etc/barnabas "$lib/config"
find "$config" -name '*.properties' -exec sed -i -f "$here/properties.sed" {} +
# The other services have their own users, which cannot read /etc/barnabas.
for service in connect:connect-distributed schema-registry:schema-registry rest-proxy:kafka-rest; do
  name=barnabas-${service%:*} file=${service#*:}.properties
  install -D -m 644 -t "$tree/etc/$name" "$config/$file"
  sed -i "1i # The service $name does not read this file, but /etc/$name/$file." "$config/$file"
done
sed -i 's|^#listeners=.*|# Only this host can connect. Configure TLS and authentication before you listen on other addresses.\nlisteners=http://localhost:8083|' \
  "$config-connect/connect-distributed.properties"
install -D -m 644 -t "$config-console" "$here"/services/{console.properties,options}
chmod -R o= "$config" "$config"-*

cp -a "$distribution"/{*.md,NOTICE,licenses,docs,deploy} "$doc/"
sed 's|the file LICENSE|/usr/share/common-licenses/Apache-2.0|' "$distribution/NOTICE" | tee "$doc/NOTICE" > "$doc/copyright"
gzip -9n > "$doc/changelog.gz" <<CHANGELOG
barnabas ($version) stable; urgency=medium

  * See /usr/share/doc/barnabas/CHANGELOG.md.

 -- $(sed -n 's/^Maintainer: //p' "$here/control")  $(date -uR -r "$distribution/CHANGELOG.md")
CHANGELOG
install -D -m 644 "$here/lintian-overrides" "$tree/usr/share/lintian/overrides/barnabas"

install -m 755 "$here"/{preinst,postinst,prerm,postrm} "$tree/DEBIAN/"
find "$tree/etc" -type f -printf '/etc/%P\n' | sort > "$tree/DEBIAN/conffiles"
(cd "$tree" && find usr -type f -print0 | sort -z | xargs -0 md5sum) > "$tree/DEBIAN/md5sums"
{ sed "s/@VERSION@/$version/" "$here/control"; echo "Installed-Size: $(du -sk "$tree" | cut -f1)"; } > "$tree/DEBIAN/control"
# The default level takes several times as long.
dpkg-deb --root-owner-group -Z"${5:-xz}" -z1 --build "$tree" "$output" > /dev/null
