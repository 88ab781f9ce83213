#!/usr/bin/env bash
# Runs bin/barnabas start in a fresh clone of the last commit, and prints the time to its first response and to the end of precompilation.
set -euo pipefail
clone=$(mktemp -d)
node=''
trap '[ -z "$node" ] || { kill "$node"; wait "$node" || true; }; rm -rf "$clone"' EXIT
git clone -q . "$clone"
cd "$clone"
port=$(python3 -c 'import socket; s = socket.socket(); s.bind(("127.0.0.1", 0)); print(s.getsockname()[1])')
SECONDS=0
bin/barnabas start --port "$port" > start.log 2>&1 &
node=$!
until kcat -b "127.0.0.1:$port" -L -m 1 > /dev/null 2>&1; do
  kill -0 "$node" 2> /dev/null || { node=''; cat start.log; exit 1; }
  sleep 0.2
done
echo "First response after $SECONDS s."
BARNABAS_BUILD_ONLY=1 bin/barnabas
echo "Precompiled after $SECONDS s."
bin/barnabas --version | grep -F "commit $(git rev-parse HEAD | cut -c1-8)"
echo hello | bin/kafka-console-producer.sh --bootstrap-server "localhost:$port" --topic hello-kafka
bin/kafka-console-consumer.sh --bootstrap-server "localhost:$port" --topic hello-kafka --from-beginning --max-messages 1 | grep -x hello
# Waits for the background build of the console's pages.
home=$clone sh tools/checkout/pages.sh
