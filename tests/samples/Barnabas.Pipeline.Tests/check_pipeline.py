"""The scenario's probes. They run in the sample's directory, and derive the expected results from the topics without the sample's code."""

import io
import json
import os
import signal
import subprocess
import sys
import time
from collections import Counter, defaultdict
from collections.abc import Callable
from datetime import UTC, datetime
from pathlib import Path
from statistics import fmean
from types import SimpleNamespace
from typing import Any
from unittest import TestCase
from unittest.mock import patch
from urllib.parse import urlsplit

import psycopg2
import pyarrow.parquet
import requests
from confluent_kafka import Consumer, Message, Producer, TopicPartition
from psycopg2.extras import RealDictCursor
from pymongo import MongoClient

SERVERS = os.environ["BOOTSTRAP_SERVERS"]
OUTPUT = urlsplit(os.environ["PARQUET_OUTPUT"]).path
LIMITS = {"temperature": 30, "sensor1": 90, "sensor2": 90, "sensor3": 90, "motor1": 1500, "motor2": 1500, "motor3": 1500}
Row = dict[str, Any]


def stream(**fields: Any) -> bytes:
    return json.dumps({"sensor_id": "edge", "temperature": 24.5, "timestamp": 1713763500} | fields).encode()


def device(**fields: Any) -> Row:
    return {"deviceId": 9, **dict.fromkeys(list(LIMITS)[1:], 70), "isFail": False, "time": "2024-04-22T05:25:00.250Z"} | fields


# Each value, with a part of the cause that its dead letter must give.
MALFORMED = {
    None: "tombstone",
    b"": "invalid JSON",
    b'{"sensor_id":': "invalid JSON",
    b'{"sensor_id":"\xff"}': "invalid JSON",
    b"[" * 500_000: "invalid JSON",
    b"[1]": "not a JSON object",
    b'{"temperature":1,"timestamp":1713763500}': "sensor_id is missing",
    stream(sensor_id="a\0b"): "sensor_id is not",
    stream(sensor_id="\ud800"): "sensor_id is not",
    stream(temperature=None): "temperature is missing",
    stream(temperature=True): "temperature is not a number",
    stream(temperature=float("nan")): "NaN",
    stream(temperature=10**400): "out of range",
    stream(timestamp=1713763500000): "in the future",
    stream(timestamp=0): "before the year 2000",
    stream(timestamp="yesterday"): "ISO 8601",
    json.dumps(device(isFail="no")).encode(): "isFail",
    json.dumps(device(time="9999-12-31T23:59:59-23:00")).encode(): "in the future",
}
TUTORIAL_MALFORMED = {b'{"sensor_id":"sensor_1","temperature":"hot","timestamp":1713763500}': "temperature is not a number"}
VALID = {
    "sensor-stream": [stream(), stream(), stream(temperature=31), stream(timestamp=1713763559.5), stream(sensor_id="$readings'); --/../센서%s")],
    "sensor-data": [json.dumps(device(isFail=True)).encode(), json.dumps({"schema": {}, "payload": device(deviceId=8, motor2=1501)}).encode()],
}


def wait_until(condition: Callable[[], bool], description: str) -> None:
    deadline = time.monotonic() + 300
    while not condition():
        assert time.monotonic() < deadline, f"Timed out waiting for {description}"
        with open(f"{os.environ['PIPELINE_DIR']}/run/driver.pid") as pid, open(f"/proc/{pid.read().strip()}/stat") as stat:
            assert ") Z " not in stat.read(), f"The driver exited before {description}"
        time.sleep(0.5)


def query(sql: str) -> list[Row]:
    connection = psycopg2.connect(os.environ["POSTGRES_URL"], cursor_factory=RealDictCursor)
    with connection.cursor() as cursor:
        cursor.execute(sql)
        rows = cursor.fetchall()
    connection.close()
    return rows


def read_topic(topic: str, partitions: int = 2) -> list[Message]:
    consumer = Consumer({"bootstrap.servers": SERVERS, "group.id": "check", "enable.auto.commit": False, "enable.partition.eof": True, "log_level": 0})
    consumer.assign([TopicPartition(topic, partition, 0) for partition in range(partitions)])
    # A running producer can prevent the end-of-partition event.
    ends = [consumer.get_watermark_offsets(TopicPartition(topic, partition), timeout=60)[1] for partition in range(partitions)]
    records, finished = [], set()
    while len(finished) < partitions:
        for record in consumer.consume(10_000, timeout=0.2):
            if record.error():
                assert record.error().name() == "_PARTITION_EOF", record.error()
                finished.add(record.partition())
            else:
                records.append(record)
                if record.offset() + 1 >= ends[record.partition()]:
                    finished.add(record.partition())
    consumer.close()
    return records


def webhdfs(path: str, operation: str, method: str = "GET", data: bytes | None = None) -> requests.Response:
    response = requests.request(method, f"http://127.0.0.1:{os.environ['WEBHDFS_PORT']}/webhdfs/v1{path}?op={operation}", data=data, timeout=60)
    assert response.ok or (response.status_code, operation) == (404, "LISTSTATUS"), response.text
    return response


def list_hdfs(path: str) -> list[str]:
    response = webhdfs(path, "LISTSTATUS")
    return [entry["pathSuffix"] for entry in response.json()["FileStatuses"]["FileStatus"]] if response.ok else []


def read_parquet(paths: list[str]) -> list[Row]:
    return [row for path in paths for row in pyarrow.parquet.read_table(io.BytesIO(webhdfs(path, "OPEN").content)).to_pylist()]


def expected_reading(record: Message) -> Row:
    fields = json.loads(record.value())
    fields = fields.get("payload", fields)
    sensor = str(fields.get("sensor_id", fields.get("deviceId")))
    measures = {name: fields[name] for name in LIMITS if name in fields}
    critical = not 50 <= fields["temperature"] <= 105 if sensor == "machine" else any(value > LIMITS[name] for name, value in measures.items())
    when = datetime.fromisoformat(fields["time"]) if "time" in fields else datetime.fromtimestamp(fields["timestamp"], UTC)
    is_fail = fields.get("isFail", False)
    return {"topic": record.topic(), "sensor_id": sensor, "time": when, "is_fail": is_fail, "status": status(critical or is_fail), **measures}


def status(critical: object) -> str:
    return "CRITICAL" if critical else "NORMAL"


def expected_windows(readings: list[Row]) -> list[Row]:
    groups = defaultdict(list)
    for reading in readings:
        groups[reading["topic"], reading["sensor_id"], reading["time"].timestamp() // 60 * 60].append(reading)
    windows = []
    for (topic, sensor, start), group in groups.items():
        critical = sum(reading["status"] == "CRITICAL" for reading in group)
        bounds = {"window_start": datetime.fromtimestamp(start, UTC), "window_end": datetime.fromtimestamp(start + 60, UTC)}
        averages = {f"avg_{name}": fmean(reading[name] for reading in group) for name in LIMITS if name in group[0]}
        windows.append({"topic": topic, "sensor_id": sensor, "readings": len(group), "critical": critical, "status": status(critical), **bounds, **averages})
    return windows


def assert_same(store: str, actual: list[Row], expected: list[Row]) -> None:
    def exact(rows: list[Row]) -> Counter[frozenset[Any]]:
        ignored = ("id", "_id", *(f"avg_{name}" for name in LIMITS))
        return Counter(frozenset((name, value) for name, value in row.items() if value is not None and name not in ignored) for row in rows)

    missing, extra = exact(expected) - exact(actual), exact(actual) - exact(expected)
    assert not missing and not extra, f"{store}: {missing.total()} missing, such as {list(missing)[:1]}; {extra.total()} extra, such as {list(extra)[:1]}"
    if "window_start" in expected[0]:
        by_key = {(row["topic"], row["sensor_id"], row["window_start"]): row for row in actual}
        for row in expected:
            stored = by_key[row["topic"], row["sensor_id"], row["window_start"]]
            assert all(abs(stored[name] - row[name]) < 1e-6 for name in row if name.startswith("avg_")), f"{store}: {stored} is not {row}"


def read_input() -> tuple[list[Message], list[Message]]:
    records = read_topic("sensor-data") + read_topic("sensor-stream")
    malformed = MALFORMED | TUTORIAL_MALFORMED
    return [record for record in records if record.value() not in malformed], [record for record in records if record.value() in malformed]


def services() -> None:
    """Both web interfaces respond, the job runs on two workers, and Spark and PostgreSQL require a login."""

    def has_two_executors() -> bool:
        master = requests.get(f"http://127.0.0.1:{os.environ['PIPELINE_SPARK_UI_PORT']}/json/", timeout=60).json()
        return [worker["coresused"] for worker in master["workers"]] == [1, 1]

    wait_until(has_two_executors, "an executor on each worker")
    requests.get(f"http://127.0.0.1:{os.environ['PIPELINE_CONSOLE_PORT']}/api/cluster", timeout=60).raise_for_status()
    login = subprocess.run(["psql", "-w", "-l", os.environ["POSTGRES_URL"]], env={**os.environ, "PGPASSWORD": "wrong"}, capture_output=True, text=True)
    assert "password authentication failed" in login.stderr, login.stderr
    # A driver with this setting gets executors only from a master and workers that have it too.
    properties = Path(os.environ["SPARK_PROPERTIES"])
    assert "spark.authenticate true" in properties.read_text() and properties.stat().st_mode & 0o077 == 0


def publish_edge_cases() -> None:
    producer = Producer({"bootstrap.servers": SERVERS, "enable.idempotence": True})
    for topic, values in [("sensor-stream", list(MALFORMED)), *VALID.items()]:
        for value in values:
            producer.produce(topic, value)
    assert producer.flush(60) == 0


def interrupt_programs() -> None:
    """Ctrl+C stops a producer and a consumer cleanly, and the producer flushes first."""
    for arguments in (["fms_producer.py", "--topic", "interrupted", "--interval", "600"], ["fms_consumer.py", "--topic", "interrupted", "--group", "g"]):
        program = subprocess.Popen([sys.executable, *arguments], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        lines = [program.stdout.readline() for _ in range(5)]
        program.send_signal(signal.SIGINT)
        _, errors = program.communicate(timeout=120)
        assert all(lines) and program.returncode == 0 and "Traceback" not in errors, errors
    assert len(read_topic("interrupted", partitions=1)) == 5


def producers_continue() -> None:
    """The background producers have survived the broker's crash."""
    for topic in ("sensor-data", "sensor-stream"):
        count = len(read_topic(topic))
        wait_until(lambda topic=topic, count=count: len(read_topic(topic)) > count, f"a new record in {topic}")


def wait_for_databases() -> None:
    total = len(read_input()[0])
    counts = "SELECT count(*) AS n FROM readings UNION ALL SELECT coalesce(sum(readings), 0) FROM windows"
    wait_until(lambda: all(row["n"] >= total for row in query(counts)), f"{total} readings in PostgreSQL")


def wait_for_blocked_write() -> None:
    wait_until(lambda: bool(query("SELECT 1 FROM pg_locks WHERE NOT granted")), "a blocked write")


def verify_stores() -> None:
    """Compares every store with the topics. Prints the number of readings."""
    valid, malformed = read_input()
    readings = [expected_reading(record) for record in valid]
    windows = expected_windows(readings)
    sizes = Counter(reading["sensor_id"] for reading in readings)
    curves = [f"{prefix}{number}" for prefix in ("", "sensor_") for number in range(1, 6)]
    assert sum(size for sensor, size in sizes.items() if sensor not in curves) == 22_695 + sum(map(len, VALID.values())), sizes
    # Each plotted curve has ten minutes of history. A device's readings are one second apart, without a gap at the broker's crash.
    for sensor in curves:
        seconds = sorted({reading["time"].timestamp() for reading in readings if reading["sensor_id"] == sensor})
        assert len(seconds) >= 600 and sum(window["sensor_id"] == sensor for window in windows) >= 10, (sensor, len(seconds))
        assert not sensor.isdigit() or seconds[-1] - seconds[0] == len(seconds) - 1, sensor

    def has_committed(name: str) -> bool:
        last = max(int(batch) for batch in list_hdfs(f"{OUTPUT}/checkpoints/{name}/commits") if batch.isdigit())
        offsets = json.loads(webhdfs(f"{OUTPUT}/checkpoints/{name}/offsets/{last}", "OPEN").text.splitlines()[-1])
        return sum(sum(topic.values()) for topic in offsets.values()) == len(valid) + len(malformed)

    wait_until(lambda: all(map(has_committed, ("readings", "databases", "windows"))), "the last commits")
    with MongoClient(os.environ["MONGODB_URI"], tz_aware=True) as mongodb:
        for table, expected in (("readings", readings), ("windows", windows)):
            assert_same(f"PostgreSQL {table}", query(f"SELECT * FROM {table}"), expected)
            assert_same(f"MongoDB {table}", list(mongodb.sensors[table].find()), expected)

    log = f"{OUTPUT}/readings/_spark_metadata"
    entries = [line for name in list_hdfs(log) if not name.startswith(".") for line in webhdfs(f"{log}/{name}", "OPEN").text.splitlines()[1:]]
    files = sorted({urlsplit(json.loads(entry)["path"]).path for entry in entries})
    assert_same("Parquet readings", read_parquet(files), readings)
    # An uncommitted file, as a killed driver leaves it. The sample's readers must not count it.
    webhdfs(files[0].replace("/part-", "/part-orphan-"), "CREATE", "PUT", webhdfs(files[0], "OPEN").content)

    batches = [f"{OUTPUT}/windows/{batch}" for batch in sorted(list_hdfs(f"{OUTPUT}/windows"), key=lambda name: int(name.removeprefix("batch=")))]
    versions = read_parquet([f"{batch}/{name}" for batch in batches for name in list_hdfs(batch) if name.endswith(".parquet")])
    assert len({(row["id"], row["readings"]) for row in versions}) == len(versions), "A window version was written twice"
    assert_same("Parquet windows", list({row["id"]: row for row in versions}.values()), windows)

    letters = [json.loads(value) for value in {record.value() for record in read_topic("sensor-dead-letters")}]
    causes = {(letter["topic"], letter["partition"], letter["offset"]): letter["cause"] for letter in letters}
    assert len(causes) == len(malformed) == len(MALFORMED) + 1, causes
    for record in malformed:
        assert (MALFORMED | TUTORIAL_MALFORMED)[record.value()] in causes[record.topic(), record.partition(), record.offset()], causes

    verify_filter(valid)
    sys.path.insert(0, os.getcwd())
    verify_checkpoint_checks()
    verify_upsert_replaces_reading()
    verify_results(len(valid))
    verify_script_settings()
    print(len(readings))


def verify_filter(valid: list[Message]) -> None:
    consumer = Consumer({"bootstrap.servers": SERVERS, "group.id": "filter"})
    committed = [max(partition.offset, 0) for partition in consumer.committed([TopicPartition("sensor-stream", number) for number in (0, 1)], timeout=60)]
    consumer.close()
    consumed = [record for record in valid if record.topic() == "sensor-stream" and record.offset() < committed[record.partition()]]
    critical = [record.value() for record in consumed if expected_reading(record)["status"] == "CRITICAL"]
    assert len(consumed) == 50, committed
    assert Counter(record.value() for record in read_topic("sensor-filtered")) == Counter(critical)


def verify_checkpoint_checks() -> None:
    """Runs the job's startup checks on its real output, with parts of it hidden, instead of starting a driver for each case."""
    import checkpoints

    def read_file(path: str) -> bytes:
        return webhdfs(path, "OPEN").content

    ids = json.loads(read_file(f"{OUTPUT}/checkpoints/settings.json"))["topic IDs"]

    def rejection(topic_ids: dict[str, str] = ids, window: str = "1 minute", watermark: str | None = None, hidden: str = "nothing") -> str:
        def list_directory(path: str) -> list[str]:
            return [name for name in list_hdfs(path) if not f"{path}/{name}".startswith(f"{OUTPUT}/{hidden}")]

        try:
            assert checkpoints.check(OUTPUT, checkpoints.describe(topic_ids, window, watermark), list_directory, read_file)
        except checkpoints.CheckpointMismatch as error:
            assert "--output" in str(error), error
            return str(error)
        return ""

    assert rejection() == rejection(dict(reversed(ids.items()))) == ""
    assert "sensor-stream was re-created" in rejection(ids | {"sensor-stream": "another-id"})
    assert "was 'sensor-data,sensor-stream'" in rejection({"sensor-stream": ids["sensor-stream"]})
    assert "--topics" in rejection(ids | {"another-topic": "another-id"})
    assert "was '1 minute'" in rejection(window="5 minutes")
    assert "--watermark" in rejection(watermark="7 days")
    assert [checkpoints.is_safe_watermark(delay) for delay in ("30 minutes", "1 day", "2 days")] == [False, False, True]
    with patch.dict(checkpoints.THRESHOLDS, temperature=35):
        assert "THRESHOLDS" in rejection()
    assert "settings.json is missing" in rejection(hidden="checkpoints/settings.json")
    for name in ("readings", "windows"):
        assert "checkpoint is missing" in rejection(hidden=f"checkpoints/{name}")
        assert "its checkpoint exists" in rejection(hidden=name)
    assert not checkpoints.check(f"{OUTPUT}-new", checkpoints.describe(ids, "5 minutes", None), list_hdfs, read_file)


def verify_upsert_replaces_reading() -> None:
    """A rebuild with other thresholds changes a reading's status in both databases. The second pass restores the row."""
    from databases import Databases

    (original,) = query("SELECT * FROM readings WHERE status = 'CRITICAL' LIMIT 1")
    with MongoClient(os.environ["MONGODB_URI"]) as mongodb:
        for row in (dict(original, status="NORMAL"), dict(original)):
            Databases(os.environ["POSTGRES_URL"], os.environ["MONGODB_URI"]).upsert("readings", [SimpleNamespace(asDict=row.copy)])
            assert query(f"SELECT status FROM readings WHERE id = '{row['id']}'")[0]["status"] == row["status"]
            assert mongodb.sensors.readings.find_one(row["id"])["status"] == row["status"]


def verify_results(total: int) -> None:
    import pandas as pd

    import results

    # The replay must not displace the sensors that share its partition.
    assert len(results.tail(SERVERS, ["sensor-data", "sensor-stream"], minutes=60)) == total
    assert results.tail(SERVERS, ["sensor-data"], minutes=-60).empty

    now = pd.Timestamp.now("UTC")
    rows = [("a", now), ("b", now), ("z", now), ("z", now), ("old", now - pd.Timedelta("1h")), ("future", now + pd.Timedelta("9h"))]
    shown, note = results.select_for_plot(pd.DataFrame(rows, columns=["sensor_id", "time"]), "time", pd.Timedelta("5min"), max_sensors=2)
    assert (sorted(shown["sensor_id"]), note) == (["a", "z", "z"], "Not shown: 1 dated in the future, 1 of 3 sensors"), (shown, note)

    webhdfs("/my%20fms/topics", "MKDIRS", "PUT")
    assert all(results.Output(f"hdfs://127.0.0.1/{name}").is_demo for name in ("my fms", "my%20fms"))
    TestCase().assertRaisesRegex(OSError, "not supported", results.Output, "s3://bucket/fms")


def verify_script_settings() -> None:
    """The script remembers its ports, and a rejected start changes nothing."""
    environment = {name: value for name, value in os.environ.items() if not name.endswith("_PORT")}

    def script(*arguments: str, **variables: str) -> str:
        return subprocess.run(["./pipeline.sh", *arguments], env=environment | variables, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True).stdout

    before = script("env")
    assert SERVERS in before.replace("\\", ""), before
    assert "is running with" in script("start", "--output", "elsewhere", PIPELINE_BROKER_PORT=os.environ["PIPELINE_CONSOLE_PORT"])
    assert "must be a directory" in script("start", "--output=s3://bucket/sensors")
    assert "needs a value" in script("start", "--window")
    assert script("env") == before


if __name__ == "__main__":
    globals()[sys.argv[1].replace("-", "_")]()
