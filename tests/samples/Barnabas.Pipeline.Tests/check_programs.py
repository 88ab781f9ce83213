"""Runs the sample's programs without pipeline.sh, against the empty broker at BOOTSTRAP_SERVERS. ProgramTests runs each class."""

import json
import os
import queue
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from typing import Any
from unittest.mock import patch
from urllib.parse import parse_qs, urlsplit

from confluent_kafka import Producer

SAMPLE = Path(__file__).resolve().parents[3] / "samples" / "pipeline"
TIMEOUT_SECONDS = 180
MEASURES = {"sensor1": 95.5, "sensor2": 70, "sensor3": 70, "motor1": 1200, "motor2": 1200, "motor3": 1200, "isFail": False}


def reading(device: int, second: int) -> dict[str, Any]:
    """A reading as the FMS tutorial's API returns it."""
    return {"time": f"2025-07-07T08:21:{second:02}Z", "DeviceId": device, **MEASURES}


def publish(topic: str, *values: bytes | None) -> None:
    producer = Producer({"bootstrap.servers": os.environ["BOOTSTRAP_SERVERS"], "enable.idempotence": True})
    for value in values:
        producer.produce(topic, value)
    assert producer.flush(TIMEOUT_SECONDS) == 0


class Program:
    """A running program. Its standard output and standard error are read as one stream."""

    def __init__(self, arguments: list[str], directory: str) -> None:
        self.process = subprocess.Popen(arguments, cwd=directory, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self._lines: queue.Queue[str | None] = queue.Queue()
        threading.Thread(target=self._read_output, daemon=True).start()

    def _read_output(self) -> None:
        assert self.process.stdout
        with self.process.stdout as output:
            for line in output:
                self._lines.put(line.rstrip("\n"))
        self._lines.put(None)

    def read_until(self, text: str) -> list[str]:
        """The next lines, up to and including the first that contains `text`."""
        lines: list[str] = []
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while not lines or text not in lines[-1]:
            try:
                line = self._lines.get(timeout=max(deadline - time.monotonic(), 0))
            except queue.Empty:
                raise TimeoutError(f"The program did not print {text!r} within {TIMEOUT_SECONDS} s, at a load average of {os.getloadavg()}: {lines}") from None
            assert line is not None, f"The program exited without printing {text!r}: {lines}"
            lines.append(line)
        return lines

    def stop(self) -> int:
        self.process.terminate()
        return self.process.wait(TIMEOUT_SECONDS)


class ProgramTest(unittest.TestCase):
    def setUp(self) -> None:
        self.directory = self.enterContext(tempfile.TemporaryDirectory())

    def start(self, name: str, *arguments: str) -> Program:
        program = Program([sys.executable, "-B", str(SAMPLE / name), *arguments], self.directory)
        self.addCleanup(program.stop)
        return program

    def execute(self, name: str, *arguments: str, code: int = 0) -> subprocess.CompletedProcess[str]:
        command = [sys.executable, "-B", str(SAMPLE / name), *arguments]
        result = subprocess.run(command, cwd=self.directory, capture_output=True, text=True, timeout=TIMEOUT_SECONDS)
        self.assertEqual(code, result.returncode, result.stderr)
        return result


class Consumers(ProgramTest):
    def test_consumers_wait_for_their_topics_and_receive_critical_readings_and_keyword_messages(self) -> None:
        programs = [self.start("filter.py"), self.start("filtered_consumer.py"), self.start("fms_consumer.py")]
        for program in programs:
            program.read_until("does not exist yet")
        normal, critical = (json.dumps({"sensor_id": "filter_1", "temperature": value, "timestamp": 1713763500}).encode() for value in (20, 99))
        publish("sensor-stream", normal, b"no keyword", None, critical, b"\xff filter", b"a filter test")
        publish("sensor-data", b"not a reading", json.dumps(reading(3, 0)).encode())

        expected = ["2024-04-22 05:25:00 filter_1 CRITICAL temperature=99.0", "\\xff filter", "a filter test"]
        self.assertEqual(expected, [line for line in programs[1].read_until("a filter test") if "does not exist yet" not in line])
        self.assertIn("2025-07-07 08:21:00 3 CRITICAL", programs[2].read_until("avg(sensor1)=95.5")[-1])
        self.assertEqual([0, 0, 0], [program.stop() for program in programs])

    def test_keyword_option_replaces_the_default(self) -> None:
        publish("plain", b"filter", "긴급 stop".encode())
        self.execute("filter.py", "--topic", "plain", "--output-topic", "urgent", "--group", "keyword", "--keyword", "긴급", "--to-end")
        self.assertEqual("긴급 stop\n", self.execute("filtered_consumer.py", "--topic", "urgent", "--group", "urgent", "--to-end").stdout)

    def test_to_end_and_the_live_plot_finish_while_a_producer_runs(self) -> None:
        publish("busy", b"first")
        producer = self.start("producer.py", "--topic", "busy", "--interval", "0.1")
        self.start("filtered_consumer.py", "--topic", "busy", "--group", "probe").read_until("sensor_5")
        self.assertIn("sensor_5", self.execute("filtered_consumer.py", "--topic", "busy", "--group", "busy", "--to-end").stdout)
        tail = "import os, results; print(results.tail(os.environ['BOOTSTRAP_SERVERS'], ['busy'])['sensor_id'].nunique())"
        self.assertEqual("5\n", subprocess.check_output([sys.executable, "-B", "-c", tail], cwd=SAMPLE, text=True, timeout=TIMEOUT_SECONDS))
        self.assertIsNone(producer.process.poll())

    def test_signal_during_the_commit_callback_stops_the_consumer(self) -> None:
        publish("signalled", b"first")
        self.start("producer.py", "--topic", "signalled", "--interval", "0.02")
        program = (
            "import signal, clients, filtered_consumer\n"
            "signals = [signal.SIGTERM]\n"
            "clients._report_commit = lambda *_: signals and signal.raise_signal(signals.pop())\n"
            "clients.run(filtered_consumer.main)"
        )
        command = [sys.executable, "-B", "-c", program, "--topic", "signalled", "--group", "signalled"]
        result = subprocess.run(command, cwd=SAMPLE, capture_output=True, text=True, timeout=TIMEOUT_SECONDS)
        self.assertEqual((0, "Stopped.\n"), (result.returncode, result.stderr))

    def test_to_end_fails_for_a_missing_topic(self) -> None:
        self.assertIn("UNKNOWN_TOPIC_OR_PART", self.execute("fms_consumer.py", "--topic", "missing", "--group", "missing", "--to-end", code=1).stderr)


class Producers(ProgramTest):
    def serve(self, respond: Callable[[str], Any]) -> str:
        """Starts an API that maps a request target to a JSON response, or to None for status 404. Returns its URL."""

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                response = respond(self.path)
                self.send_response(404 if response is None else 200)
                self.end_headers()
                self.wfile.write(json.dumps(response).encode())

            def log_message(self, format: str, *args: Any) -> None:
                """Keeps the request log out of the test's output."""

        server = self.enterContext(HTTPServer(("127.0.0.1", 0), Handler))
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        self.addCleanup(server.shutdown)
        return f"http://127.0.0.1:{server.server_port}"

    def test_api_without_index_or_query_is_polled_for_devices_1_to_5(self) -> None:
        responses = {"/1/": reading(1, 0), "/2/": [reading(2, 0)], "/3/": MEASURES, "/4/": reading(4, 0), "/5/": reading(5, 0)}
        for number, root in enumerate([None, {"status": "running"}, {"devices": [1, 2]}]):
            api = self.serve((responses | {"/": root}).get)
            result = self.execute("fms_producer.py", "test", "--api", api, "--topic", f"plain-api-{number}", "--backfill", "10")
            self.assertIn("Delivered 5 records", result.stderr)
            self.assertIn("Ignored --backfill", result.stderr)
        lines = self.execute("fms_consumer.py", "--topic", "plain-api-0", "--to-end").stdout.splitlines()
        self.assertEqual(["1", "2", "3", "4", "5"], [line.split()[2] for line in lines])

    def test_reading_that_the_api_repeats_is_published_once(self) -> None:
        # The last device ends each poll. Without a time, its reading is published every time.
        lists = iter([[reading(2, 0)], [], [reading(2, 0), reading(2, 1)]])
        responses = {"/1/": reading(1, 0), "/3/": [], "/4/": [], "/5/": MEASURES}
        api = self.serve(lambda target: next(lists, [reading(2, 1)]) if target == "/2/" else responses.get(target))
        producer = self.start("fms_producer.py", "--api", api, "--topic", "repeated", "--interval", "0.05")
        polls = [[json.loads(line) for line in producer.read_until('"deviceId": 5')[:-1] if line.startswith("{")] for _ in range(4)]
        self.assertEqual([[reading(1, 0), reading(2, 0)], [], [reading(2, 1)], []], polls)

    def test_api_with_an_index_is_queried_from_the_backfill_time_and_then_from_the_latest_reading(self) -> None:
        afters: list[str] = []

        def respond(target: str) -> Any:
            if target == "/":
                return None if afters else {"devices": ["/7/"]}  # A failure of the index must not change the devices.
            afters.extend(parse_qs(urlsplit(target).query)["after"])
            return [reading(7, len(afters) % 60)]

        started = datetime.now(UTC) - timedelta(seconds=1)
        self.start("fms_producer.py", "--api", self.serve(respond), "--topic", "indexed", "--interval", "0.05", "--backfill", "10").read_until("08:21:02")
        self.assertTrue(started <= datetime.fromisoformat(afters[0]) + timedelta(minutes=10) <= datetime.now(UTC), afters)
        self.assertEqual("2025-07-07T08:21:01Z", afters[1])

    def test_failed_device_does_not_stop_the_others(self) -> None:
        api = self.serve({"/1/": "text", "/2/": [1], "/5/": reading(5, 0)}.get)
        errors = self.execute("fms_producer.py", "test", "--api", api, "--topic", "partial", code=1).stderr
        self.assertEqual(4, errors.count("Failed to read"), errors)
        self.assertIn("Delivered 1 records", errors)
        self.assertIn("barnabas fms simulator", self.execute("fms_producer.py", "test", "--api", self.serve(lambda _: None), code=1).stderr)

    def test_backfill_has_a_temperature_per_sensor_and_second(self) -> None:
        self.execute("producer.py", "--topic", "history", "--backfill", "2", "--count", "600")
        lines = self.execute("filtered_consumer.py", "--topic", "history", "--to-end").stdout.splitlines()
        times = sorted({datetime.fromisoformat(line[:19]) for line in lines})
        self.assertEqual((600, 120, timedelta(seconds=119)), (len({tuple(line.split()[:3]) for line in lines}), len(times), times[-1] - times[0]))


class Spark(ProgramTest):
    """Needs Spark's Kafka source in SPARK_DIST_CLASSPATH."""

    def test_job_starts_first_and_without_arguments(self) -> None:
        job = self.start("spark_streaming.py")
        job.read_until(f"Streaming sensor-data, sensor-stream to file://{Path(self.directory).resolve()}/spark-output.")
        publish("sensor-data", json.dumps(reading(1, 0)).encode())
        job.read_until("Query readings finished batch")
        self.assertRegex(self.execute("results.py").stdout, r"total +1\n")

    def test_missing_kafka_source_is_reported_with_the_command(self) -> None:
        self.enterContext(patch.dict(os.environ, SPARK_DIST_CLASSPATH=""))
        self.assertIn("Run: spark-submit --packages org.apache.spark:spark-sql-kafka-0-10_2.13:4.", self.execute("spark_streaming.py", code=1).stderr)

    def test_cluster_needs_an_explicit_output(self) -> None:
        self.enterContext(patch.object(sys, "path", [str(SAMPLE), *sys.path]))
        from spark_streaming import resolve_output

        self.assertRaisesRegex(SystemExit, "Pass --output", resolve_output, None, "spark://master:7077")
        self.assertEqual("hdfs://namenode:8020/sensors", resolve_output("hdfs://namenode:8020/sensors/", "spark://master:7077"))


if __name__ == "__main__":
    unittest.main()
