# shellcheck shell=bash
# Sourced by the test and benchmark scripts. Combines third-party files with the sources in tools/ (see tools/README.md).
peer_sources=$(cd "$(dirname "${BASH_SOURCE[0]}")/../tools" && pwd)

# link_peers NEW_DIRECTORY
# Links the contents of BARNABAS_PEERS and Apache Kafka's jars into the directory, and points BARNABAS_PEERS to it. The originals are not modified.
# If Kafka cannot run, unsets BARNABAS_PEERS, so that the tests that need it are skipped, and returns 1.
link_peers() {
  local view=$1 supplied='' kafka=${KAFKA_HOME:-} entry
  [ ! -d "${BARNABAS_PEERS:-}" ] || supplied=$(readlink -f "$BARNABAS_PEERS")
  unset BARNABAS_PEERS
  if [ -n "$supplied" ] && [ -d "$supplied/kafka" ]; then kafka=$supplied/kafka; fi
  if [ -z "$kafka" ] || ! compgen -G "$kafka/libs/kafka-clients-*.jar" > /dev/null; then
    echo "Apache Kafka was not found${kafka:+ in $kafka}. To use it, set KAFKA_HOME to an unpacked Apache Kafka 4.3.1." >&2
    return 1
  fi
  command -v java > /dev/null || { echo "Apache Kafka needs JDK 17 or later, but java is not on the PATH." >&2; return 1; }
  [ -e "$kafka/libs/kafka-clients-4.3.1.jar" ] || echo "Warning: $kafka is not Apache Kafka 4.3.1, so results may differ." >&2

  mkdir -p "$view/kafka/bin" && cp "$peer_sources"/kafka/* "$view/kafka/" && ln -s "$(readlink -f "$kafka/libs")" "$view/kafka/libs" || return 1
  while read -r entry; do ln -s ../run.sh "$view/kafka/bin/$entry"; done < "$peer_sources/kafka/commands.txt"
  if [ -n "$supplied" ]; then
    for entry in "$supplied"/*; do
      if [ -e "$entry" ] && [ "${entry##*/}" != kafka ]; then ln -s "$entry" "$view/"; fi
    done
    entry=$supplied/../data/tiered/aiven.tar.gz
    if [ -f "$entry" ]; then export BARNABAS_AIVEN_SAMPLE=${BARNABAS_AIVEN_SAMPLE:-$entry}; fi
    if [ -d "$supplied/sensors" ]; then export BARNABAS_SENSORS=${BARNABAS_SENSORS:-$supplied/sensors}; fi
  fi
  export BARNABAS_PEERS=$view
}

# Builds kbench unless a binary was supplied. Call link_peers first.
build_kbench() {
  [ ! -x "$BARNABAS_PEERS/kbench/kbench" ] || return 0
  command -v go > /dev/null || { echo "kbench is not installed, and building it needs Go. See tools/README.md." >&2; return 1; }
  rm -f "$BARNABAS_PEERS/kbench" && CGO_ENABLED=0 go build -C "$peer_sources/kbench" -buildvcs=false -o "$BARNABAS_PEERS/kbench/kbench" .
}

# Compiles the suite runner against the supplied test jars. Call link_peers first.
build_suite_runner() {
  local runner=$BARNABAS_PEERS/kafka-suites jars jar
  [ -d "$runner/libs" ] || { echo "Apache Kafka's test jars are not in BARNABAS_PEERS/kafka-suites/libs. See tools/README.md." >&2; return 1; }
  jars=$(readlink -f "$runner/libs")
  rm "$runner" && cp -R "$peer_sources/kafka-suites" "$runner" && mkdir "$runner/libs" || return 1
  for jar in "$jars"/*.jar; do [ "${jar##*/}" = kafka-suites-harness.jar ] || ln -s "$jar" "$runner/libs/"; done
  "$runner/build.sh"
}
