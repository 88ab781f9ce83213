"""One function per kind of data set. Each fills the current directory. The tests expect the same contents from every format of a kind."""

import json
import shutil
import signal
import sqlite3
import subprocess
from collections.abc import Callable
from contextlib import closing
from pathlib import Path

from distribution import BOOTSTRAP, CONNECTORS, Distribution, Settings, await_offset, offsets_of, request, running, wait_until, write_properties

HOUR_MS = 3_600_000
CENTURY_MS = 100 * 365 * 24 * HOUR_MS
JSON_VALUES: Settings = {"value.converter": "org.apache.kafka.connect.json.JsonConverter", "value.converter.schemas.enable": "false"}


def write_broker(barnabas: Distribution, stop: signal.Signals = signal.SIGTERM) -> None:
    settings = {
        "controller.quorum.bootstrap.servers": "localhost:9093",
        "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "super.users": "User:ANONYMOUS",
        "log.cleaner.backoff.ms": 200,
        "log.initial.task.delay.ms": 0,
        "log.index.interval.bytes": 100,
    }
    with barnabas.node(settings={**settings, "metadata.log.max.record.bytes.between.snapshots": 1024}):
        barnabas.create_topic("plain", "retention.ms=-1", f"segment.ms={8 * HOUR_MS}", partitions=2)
        barnabas.create_topic("compacted", "cleanup.policy=compact", f"segment.ms={HOUR_MS}", f"delete.retention.ms={CENTURY_MS}")
        barnabas.create_topic("deleted")
        barnabas.write("Records", "plain")
        barnabas.write("Records", "compacted")
        Path("../delete.json").write_text(json.dumps({"version": 1, "partitions": [{"topic": "plain", "partition": 0, "offset": 2}]}))
        barnabas.tool("kafka-delete-records --offset-json-file ../delete.json")
        barnabas.tool("kafka-acls --add --allow-principal User:alice --operation Read --topic pla --resource-pattern-type prefixed")
        barnabas.tool("kafka-configs --alter --entity-type users --entity-name alice --add-config SCRAM-SHA-256=[password=alice-secret]")
        barnabas.tool("kafka-configs --alter --entity-type brokers --entity-default --add-config message.max.bytes=2000000")

    # The rest is in a later leader epoch, and follows the last metadata snapshot.
    with barnabas.node(settings=settings, stop=stop):
        # Enough appends for the node to create its journal.
        barnabas.tool("kafka-console-producer --topic deleted --sync", "record\n" * 100)
        barnabas.tool("kafka-topics --delete --topic deleted")
        barnabas.create_topic("transactional")
        barnabas.create_topic("queue")
        barnabas.tool("kafka-acls --add --deny-principal User:alice --deny-host 192.0.2.1 --operation Write --topic plain")
        barnabas.tool("kafka-configs --alter --entity-type users --entity-name alice --add-config producer_byte_rate=1000000")
        barnabas.tool("kafka-configs --alter --entity-type groups --entity-name workers --add-config share.auto.offset.reset=earliest")
        for step in ("groups", "queue", "transactions"):
            barnabas.write("Records", step)


def write_killed_broker(barnabas: Distribution) -> None:
    write_broker(barnabas, signal.SIGKILL)
    # As after a power failure, the end of the last batch is then only in the journal.
    segment = max(Path("broker/transactional-0").glob("*.log"))
    records = segment.read_bytes()
    if any(records[-60:] in journal.read_bytes() for journal in Path("broker").glob("journal-*")):
        segment.write_bytes(records[:-30])


def write_tiered(barnabas: Distribution) -> None:
    Path("objects").mkdir()
    settings = {
        "barnabas.tiered.storage": Path("objects").resolve(),
        "rlmm.config.remote.log.metadata.topic.num.partitions": 1,
        "rlmm.config.remote.log.metadata.topic.replication.factor": 1,
        "remote.log.manager.task.interval.ms": 200,
        "log.retention.check.interval.ms": 200,
        "log.initial.task.delay.ms": 0,
    }
    with barnabas.node(settings=settings):
        # The small indexes, and the time between the records and their markers, start segments at offsets 2, 9 and 11.
        barnabas.create_topic("orders", "remote.storage.enable=true", "local.retention.bytes=1", "index.interval.bytes=0", "segment.index.bytes=48")
        barnabas.write("Records", "orders")
        directory = Path("broker/orders-0")
        wait_until("only the active segment is local", lambda: len(list(directory.glob("*.log"))) == 1)


def write_streams(barnabas: Distribution) -> None:
    with barnabas.node():
        for topic in ("in", "other", "rows", "joined"):
            barnabas.create_topic(topic)
        barnabas.write("Streams", "state")
    # RocksDB's diagnostic logs describe the machine.
    for log in Path("state").rglob("LOG*"):
        log.unlink()


def write_outbox(barnabas: Distribution) -> None:
    with barnabas.node("../broker"):
        barnabas.create_topic("orders")
        barnabas.write("Outbox", "shop.db")


def write_connect(barnabas: Distribution) -> None:
    """The paths are relative, because they are part of the source partitions."""
    # The source recognizes a copy of a file, which has another inode, only if it has read at least 1,024 bytes.
    text = "one" * 400 + "\ntwo\nthree\n"
    for file in ("lines.txt", "secret.txt"):
        Path(file).write_text(text)
    write_properties(Path("secrets.properties"), {"path": "secret.txt"})
    with closing(sqlite3.connect("shop.db")) as database:
        database.executescript("create table items (id integer primary key not null, name text); insert into items values (1, 'one'), (2, 'two'), (3, 'three')")
    worker = {"config.providers": "file", "config.providers.file.class": "org.apache.kafka.common.config.provider.FileConfigProvider"}
    topics = {f"{kind}.storage.{key}": value for kind in ("offset", "config", "status") for key, value in (("topic", kind), ("replication.factor", 1))}
    modes: dict[str, Settings] = {
        "standalone": {"offset.storage.file.filename": "connect.offsets"},
        "distributed": {**topics, "group.id": "connect", "offset.storage.partitions": 2, "status.storage.partitions": 1},
    }
    with barnabas.node():
        for mode, settings in modes.items():
            connectors: dict[str, Settings] = {
                "lines": {"connector.class": "FileStreamSource", "file": "lines.txt", "topic": f"{mode}-lines"},
                "secret": {"connector.class": "FileStreamSource", "file": "${file:secrets.properties:path}", "topic": f"{mode}-secret"},
                "items": {
                    "connector.class": "io.confluent.connect.jdbc.JdbcSourceConnector",
                    "connection.url": "jdbc:sqlite:shop.db",
                    "mode": "incrementing",
                    "incrementing.column.name": "id",
                    "table.whitelist": "items",
                    "topic.prefix": f"{mode}-",
                    "poll.interval.ms": 100,
                    **JSON_VALUES,
                },
                f"{mode}-sink": {"connector.class": "FileStreamSink", "file": f"{mode}-sink.txt", "topics": f"{mode}-lines"},
                # No line is JSON, so each is a lost record.
                f"{mode}-lossy": {
                    "connector.class": "FileStreamSink",
                    "file": f"{mode}-lossy.txt",
                    "topics": f"{mode}-lines",
                    "errors.tolerance": "all",
                    **JSON_VALUES,
                },
            }
            barnabas.create_topic(f"{mode}-lines")
            with barnabas.worker(mode, {**worker, **settings}, connectors):
                await_offset("lines", "position", len(text))
                await_offset("secret", "position", len(text))
                await_offset("items", "incrementing", 3)
                await_offset(f"{mode}-sink", "kafka_offset", 3)
                await_offset(f"{mode}-lossy", "kafka_offset", 3)
            if mode == "standalone":
                Path("standalone-connectors.json").write_text(json.dumps(connectors, indent=2))


def write_sink(barnabas: Distribution) -> None:
    Path("lake").mkdir()
    common = {"topics": "events", "store.url": Path("lake").resolve().as_uri(), "format.class": "StringFormat", "flush.size": 2}
    connectors = {
        "s3": {"connector.class": "io.confluent.connect.s3.S3SinkConnector", "topics.dir": "s3", **common},
        "hdfs": {"connector.class": "io.confluent.connect.hdfs.HdfsSinkConnector", "topics.dir": "hdfs", **common},
    }
    with barnabas.node():
        barnabas.create_topic("events")
        barnabas.tool("kafka-console-producer --topic events", "e0\ne1\ne2\ne3\n")
        worker = {"offset.storage.file.filename": "../sink.offsets"}
        with barnabas.worker("standalone", worker, connectors):
            for name in connectors:
                await_offset(name, "kafka_offset", 4)

        # A file in place of the topic's directory stops a commit after its log entry, so that the data file stays staged.
        obstacle = Path("lake/interrupted/events")
        obstacle.parent.mkdir()
        obstacle.touch()
        with barnabas.worker("standalone", worker, {"interrupted": {**connectors["s3"], "topics.dir": "interrupted"}}, signal.SIGKILL):
            wait_until("the commit has failed", lambda: "interrupted/events" in json.dumps(request("GET", f"{CONNECTORS}/interrupted/status")))
        obstacle.unlink()


def write_mirror(barnabas: Distribution) -> None:
    target = "localhost:19092"
    flow = {
        "source.cluster.alias": "a",
        "target.cluster.alias": "b",
        "source.cluster.bootstrap.servers": BOOTSTRAP,
        "target.cluster.bootstrap.servers": target,
        "topics": "orders",
        "consumer.isolation.level": "read_committed",
        "replication.factor": 1,
        "offset-syncs.topic.replication.factor": 1,
    }
    with barnabas.node("source"), barnabas.node("target", port=19092):
        barnabas.create_topic("orders")
        barnabas.write("Records", "orders")
        connectors = {"mirror": {"connector.class": "org.apache.kafka.connect.mirror.MirrorSourceConnector", **flow}}
        with barnabas.worker("standalone", {"bootstrap.servers": target, "offset.storage.file.filename": "connect.offsets"}, connectors):
            wait_until("the last record is committed", lambda: any(offset["offset"] >= 10 for offset in offsets_of("mirror")))


def write_schemas(barnabas: Distribution) -> None:
    def avro(name: str, *fields: object) -> str:
        return json.dumps({"type": "record", "name": name, "fields": fields}, separators=(",", ":"))

    key = {"name": "id", "type": "int"}
    calls: list[tuple[str, object]] = [
        ("POST /subjects/order/versions", {"schema": avro("Order", key)}),
        ("POST /subjects/order/versions", {"schema": avro("Order", key, {"name": "note", "type": "string", "default": ""})}),
        (
            "POST /subjects/invoice/versions",
            {"schema": avro("Invoice", {"name": "order", "type": "Order"}), "references": [{"name": "Order", "subject": "order", "version": 1}]},
        ),
        ("POST /subjects/json/versions", {"schemaType": "JSON", "schema": '{"type":"string"}'}),
        ("POST /subjects/proto/versions", {"schemaType": "PROTOBUF", "schema": 'syntax = "proto3";\n\nmessage Ping {\n  int32 id = 1;\n}\n'}),
        ("POST /subjects/hidden/versions", {"schema": '"int"'}),
        ("DELETE /subjects/hidden", None),
        ("POST /subjects/purged/versions", {"schema": '"long"'}),
        ("DELETE /subjects/purged", None),
        ("DELETE /subjects/purged?permanent=true", None),
        ("PUT /config", {"compatibility": "FORWARD"}),
        ("PUT /config/order", {"compatibility": "FULL_TRANSITIVE"}),
        ("PUT /mode/json", {"mode": "READONLY"}),
    ]
    file = write_properties(Path("../registry.properties"), {"listeners": "http://127.0.0.1:8081", "kafkastore.bootstrap.servers": BOOTSTRAP})
    with barnabas.node(), barnabas.server("schema-registry-start", str(file), port=8081):
        for line, body in calls:
            method, path = line.split()
            request(method, f"http://127.0.0.1:8081{path}", body)


def write_cdc(barnabas: Distribution) -> None:
    """Stores the offsets file of each connector, and MariaDB's binlog. PostgreSQL's data directory is too large to keep."""
    postgres = max(Path("/usr/lib/postgresql").glob("*/bin"))
    as_postgres = ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"]
    cluster, data = Path("../postgres").resolve(), Path("../mariadb").resolve()
    cluster.mkdir()
    shutil.chown(cluster, "postgres")
    subprocess.run([*as_postgres, f"{postgres}/initdb", "-D", cluster, "-E", "UTF8", "--locale=C", "-A", "trust"], check=True, stdout=subprocess.DEVNULL)
    # The test's new server must start before the stored position.
    subprocess.run([*as_postgres, f"{postgres}/pg_resetwal", "-l", "000000010000000000000003", cluster], check=True, stdout=subprocess.DEVNULL)
    options = ["--no-defaults", "--user=root", f"--datadir={data}", "--skip-name-resolve", f"--log-error={data}.log"]
    subprocess.run(["mariadb-install-db", *options, "--skip-test-db", "--auth-root-authentication-method=normal"], check=True, stdout=subprocess.DEVNULL)

    def psql(statements: str, database: str = "shop") -> None:
        command = [f"{postgres}/psql", "-Xq", "-v", "ON_ERROR_STOP=1", "-h", "127.0.0.1", "-U", "postgres", database]
        subprocess.run(command, input=statements, text=True, check=True)

    def mariadb(statements: str, database: str = "shop") -> None:
        subprocess.run(["mariadb", "--no-defaults", f"--socket={data}/socket", "--user=root", database], input=statements, text=True, check=True)

    common = {"database.hostname": "127.0.0.1", "database.user": "shop", "database.password": "s3cret", "topic.prefix": "shop", **JSON_VALUES}
    connectors = {
        "postgres": {"connector.class": "io.debezium.connector.postgresql.PostgresConnector", "database.dbname": "shop", "slot.name": "shop", **common},
        "mariadb": {"connector.class": "io.debezium.connector.mariadb.MariaDbConnector", "database.include.list": "shop", **common},
    }
    with (
        running([*as_postgres, f"{postgres}/postgres", "-D", str(cluster), "-k", str(cluster), "-c", "wal_level=logical"], Path("../postgres.log"), 5432),
        running(["mariadbd", *options, f"--socket={data}/socket", "--log-bin=binlog", "--binlog-format=ROW", "--server-id=1"], Path("../mariadb.log"), 3306),
        barnabas.node("../broker"),
    ):
        wait_until("PostgreSQL has started", lambda: subprocess.run([f"{postgres}/pg_isready", "-q", "-h", "127.0.0.1"]).returncode == 0)
        psql("create database shop; create user shop superuser password 's3cret';", "postgres")
        mariadb("create database shop character set utf8mb4; create user shop identified by 's3cret'; grant all on *.* to shop; reset master;", "mysql")
        for name, execute in (("postgres", psql), ("mariadb", mariadb)):
            execute("create table items (id int primary key, name varchar(20)); insert into items values (1, 'copied');")
            capture(barnabas, name, connectors[name], execute)
        mariadb("insert into items values (3, 'missed');")
    for file in ("binlog.000001", "binlog.state"):
        shutil.copy(data / file, ".")


def capture(barnabas: Distribution, name: str, config: Settings, execute: Callable[[str], None]) -> None:
    topic = "shop.public.items" if name == "postgres" else "shop.shop.items"
    with barnabas.worker("standalone", {"offset.storage.file.filename": f"{name}.offsets"}, {name: config}):
        wait_until("the snapshot is committed", lambda: any("snapshot" not in offset for offset in offsets_of(name)))
        execute("insert into items values (2, 'streamed');")
        barnabas.tool(f"kafka-console-consumer --topic {topic} --from-beginning --max-messages 2")


# Per kind: the function, and the writer that it needs.
RECIPES: dict[str, tuple[Callable[[Distribution], None], str | None]] = {
    "broker": (write_broker, "Records"),
    "broker-killed": (write_killed_broker, "Records"),
    "tiered": (write_tiered, "Records"),
    "streams": (write_streams, "Streams"),
    "outbox": (write_outbox, "Outbox"),
    "connect": (write_connect, None),
    "sink": (write_sink, None),
    "mirror": (write_mirror, "Records"),
    "schemas": (write_schemas, None),
    "cdc": (write_cdc, None),
}
