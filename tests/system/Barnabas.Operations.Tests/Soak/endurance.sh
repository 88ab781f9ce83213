# shellcheck shell=bash disable=SC2154
# Extends the cluster of docs/security-tutorial.md for EnduranceTests.cs. It runs in the tutorial's shell, which also defines REGISTRY and CONNECT.

rest() { curl --fail --silent --show-error --cacert tls/ca.crt --user "operator:$(cat rest.password)" -H 'Content-Type: application/json' "$@"; }
rest_when_started() { rest --retry 60 --retry-delay 1 --retry-all-errors "$@"; }

start_registry() {
  add_user registry
  kafka-acls.sh --add --allow-principal User:registry --operation All --topic _schemas --group schema-registry --transactional-id schema-registry-_schemas
  mkdir registry
  echo "operator: $(cat rest.password),admin" > registry/users
  echo "SchemaRegistry { org.eclipse.jetty.jaas.spi.PropertyFileLoginModule required file=\"$PWD/registry/users\"; };" > registry/jaas.conf
  sed 's/^/kafkastore./' registry.properties > registry/registry.properties
  cat >> registry/registry.properties <<END
kafkastore.bootstrap.servers=$SERVERS
listeners=$REGISTRY
ssl.keystore.type=PEM
ssl.keystore.location=$PWD/tls/connect.pem
authentication.method=BASIC
authentication.realm=SchemaRegistry
authentication.roles=admin
END
  LOG_DIR=$PWD/registry SCHEMA_REGISTRY_OPTS=-Djava.security.auth.login.config=$PWD/registry/jaas.conf \
    schema-registry-start registry/registry.properties > registry/output.log 2>&1 &
  echo $! > registry/pid
}

start_sink() {
  kill "$(cat worker/pid)"
  wait "$(cat worker/pid)" || [ $? = 143 ]
  echo consumer.isolation.level=read_committed >> worker/worker.properties
  start_worker
  kafka-acls.sh --add --allow-principal User:archiver --consumer --topic sensor-counts --group connect-counts
  rest_when_started -X PUT --data @- "$CONNECT/connectors/counts/config" <<END
{
  "connector.class": "FileStreamSink", "topics": "sensor-counts", "file": "$PWD/counts.txt",
  "consumer.override.sasl.jaas.config": "\${file:$PWD/secrets/archiver.properties:sasl.jaas.config}",
  "value.converter": "io.confluent.connect.avro.AvroConverter",
  "value.converter.schema.registry.url": "$REGISTRY",
  "value.converter.basic.auth.credentials.source": "USER_INFO",
  "value.converter.basic.auth.user.info": "operator:$(cat rest.password)",
  "value.converter.schema.registry.ssl.truststore.type": "PEM",
  "value.converter.schema.registry.ssl.truststore.location": "$PWD/tls/ca.crt"
}
END
}

# Gives the coordinators' topics small segments, so that they are compacted during the run.
shorten_segments() {
  for topic in __consumer_offsets __transaction_state; do
    kafka-configs.sh --alter --entity-type topics --entity-name $topic --add-config segment.bytes=1048576
  done
}

# use_services NUMBER: opens new connections to the brokers, the worker and the registry, and registers and deletes a schema.
use_services() {
  kafka-consumer-groups.sh --describe --all-groups
  rest "$CONNECT/connectors/counts/status"
  rest --data "{\"schema\": \"{\\\"type\\\": \\\"fixed\\\", \\\"name\\\": \\\"F\\\", \\\"size\\\": $1}\"}" "$REGISTRY/subjects/temporary/versions"
  rest -X DELETE "$REGISTRY/subjects/temporary"
  rest -X DELETE "$REGISTRY/subjects/temporary?permanent=true"
}

openssl rand -hex 16 > registry.password
start_registry
kafka-acls.sh --add --allow-principal User:sensors --operation All --topic sensor- --transactional-id sensor- --resource-pattern-type prefixed
for topic in sensor-readings sensor-counts; do
  kafka-topics.sh --create --topic $topic --partitions 3 --config segment.ms=60000 --config retention.ms=600000
done
start_sink
