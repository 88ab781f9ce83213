#!/bin/bash
# Installs confluent_kafka for the python3 on the PATH. Prints "changed: ..." or "not done: ..."; the cluster does not depend on the result.
set -uo pipefail
# Python imports modules from the working directory.
cd / || exit 1

is_installed() { python3 -c 'import confluent_kafka' 2> /dev/null; }

as_root() { if [ $EUID = 0 ]; then "$@"; else sudo --non-interactive "$@"; fi; }

! is_installed || exit 0
output=$(timeout 300 python3 -m pip install --no-input --disable-pip-version-check --retries 0 --timeout 10 --only-binary :all: confluent-kafka 2>&1)
# Debian and Ubuntu reserve the system's Python for their own packages (PEP 668).
if ! is_installed && [ "$(command -v python3)" -ef /usr/bin/python3 ] && command -v apt-get > /dev/null; then
  output=$(as_root env DEBIAN_FRONTEND=noninteractive apt-get install -y --no-remove --no-install-recommends \
    -o Acquire::Retries=0 -o Acquire::http::Timeout=10 python3-confluent-kafka 2>&1)
fi
if is_installed; then
  echo "changed: Python module confluent_kafka"
else
  echo "not done: Python's confluent_kafka was not installed (${output##*$'\n'}). In a virtual environment, run: python3 -m pip install confluent-kafka"
fi
