#!/usr/bin/env bash
# Prints deploy/kubernetes/kafka.yaml, which is the Helm chart with its default values. Needs helm.
set -euo pipefail
echo '# Generated from deploy/helm/barnabas by tools/manifests.sh.'
helm template kafka "$(dirname "$0")/../deploy/helm/barnabas" --set image=barnabas --set clusterId=MkU3OEVBNTcwNTJENDM2Qk | sed '1d; /^# Source: /d; /^$/d'
