# shellcheck shell=bash
# Sourced by release stages: sets BARNABAS_DISTRIBUTION to the unpacked archive from BARNABAS_PACKAGES, or else to a new native build.
native=$(mktemp -d)
trap 'rm -rf "$native"' EXIT
packages=${BARNABAS_PACKAGES:-$native}
compgen -G "$packages/*.tar.gz" > /dev/null || { packages=$native; BARNABAS_PACKAGES=$native tools/package.sh --uncompressed linux-x64; }
export BARNABAS_DISTRIBUTION=$native/distribution
mkdir "$BARNABAS_DISTRIBUTION"
tar -xzf "$packages"/barnabas-*-linux-x64.tar.gz --strip-components=1 -C "$BARNABAS_DISTRIBUTION"
