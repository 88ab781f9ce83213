#!/usr/bin/env bash
# Runs all of Apache Kafka's integration tests that Apache Kafka itself passes on the native binary, with one job per processor.
set -euo pipefail
. tests/runner/native.sh
rm -rf TestResults/suites
tests/suites.sh --home "$BARNABAS_DISTRIBUTION" --jobs "$(nproc)" --out "$PWD/TestResults/suites"
