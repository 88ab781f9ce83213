#!/usr/bin/env bash
# Runs the packages under real systemd, Docker and Kubernetes, in the emulated machine of tests/vm.
# usage: vm.sh [debian|playbook|docker|kubernetes]...
# BARNABAS_PACKAGES and BARNABAS_PREVIOUS_PACKAGES can name directories with the packages of this and the previous release.
set -euo pipefail
cd "$(dirname "$0")/../.."
root=$PWD work=$(mktemp -d)
vm() { "$root/tests/vm/vm" "$@"; }
kube() { "$root/tests/vm/kube" "$@"; }
trap '[ $? = 0 ] || tail -n 40 "$work/output.log"; kube down; vm reset; rm -rf "$work"' EXIT
# shellcheck source=tests/vm/checks.sh
. tests/vm/checks.sh

if ! command -v qemu-system-x86_64 > /dev/null; then
  apt-get update -qq
  apt-get install -y -qq --no-install-recommends qemu-system-x86 qemu-utils mmdebstrap e2fsprogs
fi
if ! { command -v kubelet && command -v coredns; } > /dev/null; then
  micromamba create -y -q -p "$work/tools" -c conda-forge kubernetes-server kubernetes-node kubernetes-client kubernetes-helm etcd coredns
  PATH=$work/tools/bin:$PATH
fi
[ -e "$(vm directory)/base.img" ] || vm build

packages=${BARNABAS_PACKAGES:-$work/packages} previous=${BARNABAS_PREVIOUS_PACKAGES:-$work/previous}
[ -d "$packages" ] || BARNABAS_PACKAGES=$packages tools/package.sh --uncompressed linux-x64 deb container
[ -d "$previous" ] || tests/runner/package-previous.sh "$previous"

cd "$work"
tar -xzf "$packages"/barnabas-*-linux-x64.tar.gz --one-top-level=client --strip-components=1
ln -s "$packages"/barnabas_*.deb current.deb
ln -s "$previous"/barnabas_*.deb previous.deb
ln -s "$packages"/barnabas-*-container.tar image.tar
vm reset
vm share current.deb previous.deb image.tar "$root/deploy/container/compose.yaml" "$(command -v kubelet)"
[ $# -gt 0 ] || set -- debian playbook docker kubernetes
for check; do
  echo "[$SECONDS s] $check"
  vm start
  "check_$check"
  kube down
  vm reset
done
echo "[$SECONDS s] passed: $*"
