#!/usr/bin/env bash
# Runs all of Apache Kafka's integration tests that Apache Kafka itself passes.
tests/suites.sh
