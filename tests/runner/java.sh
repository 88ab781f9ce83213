# shellcheck shell=bash
# Sourced by test.sh. The tests start hundreds of short-lived JVMs, which spend most of their time loading and compiling classes.

# wrap_java DIRECTORY: puts a java on the PATH that starts quickly. It uses DIRECTORY/kafka.jsa once archive_kafka_classes has created it.
wrap_java() {
  local java
  java=$(command -v java) && mkdir -p "$1/bin" || return 1
  cat > "$1/bin/java" << SCRIPT
#!/bin/sh
[ ! -e '$1/kafka.jsa' ] || set -- -XX:SharedArchiveFile='$1/kafka.jsa' "\$@"
exec '$java' -Xlog:disable -XX:TieredStopAtLevel=1 -XX:+NeverActAsServerClassMachine -XX:-UsePerfData \\
  -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote "\$@"
SCRIPT
  chmod +x "$1/bin/java"
  PATH=$1/bin:$PATH
}

# archive_kafka_classes DIRECTORY: a JVM with a class path that does not start with Apache Kafka's jars ignores the archive.
archive_kafka_classes() {
  java -XX:ArchiveClassesAtExit="$1/new.jsa" -Dlog4j2.configurationFile=tools/kafka/log4j2-server.properties -cp "$BARNABAS_PEERS/kafka/libs/*" \
    tests/runner/ClassDataWorkload.java "$1" && mv "$1/new.jsa" "$1/kafka.jsa"
}
