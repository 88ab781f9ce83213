#!/usr/bin/env bash
# Kills, pauses and isolates real nodes BARNABAS_STRIKES (50) times under transactions and groups.
tests/under-fire.sh "${BARNABAS_STRIKES:-50}"
