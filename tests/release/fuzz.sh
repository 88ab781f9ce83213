#!/usr/bin/env bash
# Runs each fuzzer with new seeds for BARNABAS_FUZZ_SECONDS (60).
tests/fuzz.sh "${BARNABAS_FUZZ_SECONDS:-60}"
