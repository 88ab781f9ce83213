"""Prints the events that ClientHistory.cs describes, with librdkafka. Arguments: bootstrap servers, seed."""

import itertools
import os
import random
import sys
import threading
import time
from collections.abc import Callable

from confluent_kafka import AcknowledgeType, Consumer, KafkaException, Producer, ShareConsumer, TopicPartition

TOPIC = "history"
POLL_TIMEOUT = 0.3
CLIENT = {"bootstrap.servers": sys.argv[1], "log_level": 0, "reconnect.backoff.max.ms": 1000, "socket.timeout.ms": 10000}
output = threading.Lock()
stops_producing = threading.Event()


def report(*words: object) -> None:
    with output:
        print(*words, flush=True)


def now() -> int:
    return time.time_ns() // 1_000_000


def start(work: Callable[[], None]) -> threading.Thread:
    def run() -> None:
        try:
            work()
        except Exception as error:
            report("fatal", repr(error))

    thread = threading.Thread(target=run, daemon=True)
    thread.start()
    return thread


def retry(operation: Callable[[float], None]) -> None:
    while True:
        try:
            return operation(60)
        except KafkaException as error:
            if not error.args[0].retriable():
                raise


def produce(choices: random.Random) -> None:
    producer = Producer({**CLIENT, "transactional.id": "librdkafka", "transaction.timeout.ms": 300000})
    retry(producer.init_transactions)
    for number in itertools.count():
        if stops_producing.is_set():
            return
        name = f"librdkafka-{number}"
        producer.begin_transaction()
        try:
            for index in range(4):
                producer.produce(TOPIC, f"{name}/{index}", partition=choices.randrange(6))
                time.sleep(choices.random() * 0.03)
            producer.flush()
            if choices.randrange(5):
                report("committing", name)
                retry(producer.commit_transaction)
                report("committed", name)
                continue
        except KafkaException as error:
            report("error", name, error)
        # Raises if the error was fatal.
        retry(producer.abort_transaction)
        report("aborted", name)


def rejoin(choices: random.Random, member: Callable[[int], None]) -> None:
    """Replaces a group member every few seconds."""
    while True:
        member(now() + choices.randrange(4000, 15000))


def consume(until: int) -> None:
    consumer = Consumer({**CLIENT, "group.id": "consumers", "group.protocol": "consumer", "enable.auto.commit": False, "auto.offset.reset": "earliest"})
    consumer.subscribe([TOPIC])
    while (started := now()) < until:
        # A batch from consume() can span a rebalance, and contain records of revoked partitions.
        record = consumer.poll(POLL_TIMEOUT)
        if record is None:
            continue
        try:
            if record.error():
                raise KafkaException(record.error())
            report("consumed", record.partition(), record.offset(), record.value().decode(), started)
            if record.offset() % 10 == 0:
                (committed,) = consumer.commit(offsets=[TopicPartition(TOPIC, record.partition(), record.offset() + 1)], asynchronous=False)
                if committed.error:
                    raise KafkaException(committed.error)
                report("offset", committed.partition, committed.offset, now())
        except KafkaException as error:
            report("fatal" if error.args[0].fatal() else "error", error)
    consumer.close()


def share(until: int) -> None:
    consumer = ShareConsumer({**CLIENT, "group.id": "queue", "share.acknowledgement.mode": "explicit"})
    consumer.subscribe([TOPIC])
    while now() < until:
        try:
            records = list(consumer.poll(POLL_TIMEOUT))
            for record in records:
                report("delivered", record.partition(), record.offset(), record.value().decode())
                consumer.acknowledge(record, AcknowledgeType.ACCEPT)
            confirmed = {partition.partition for partition, error in consumer.commit_sync(30).items() if not error}
            for record in records:
                if record.partition() in confirmed:
                    report("accepted", record.partition(), record.offset())
        except KafkaException as error:
            report("fatal" if error.args[0].fatal() else "error", error)
    consumer.close()


def main() -> None:
    seed = int(sys.argv[2])
    producer = start(lambda: produce(random.Random(seed)))
    start(lambda: rejoin(random.Random(seed + 1), consume))
    start(lambda: rejoin(random.Random(seed + 2), share))
    for line in sys.stdin:
        if line.strip() == "stop":
            stops_producing.set()
            producer.join()
        report(line.strip())
    # Destroying a client while its thread uses it can block.
    os._exit(0)


if __name__ == "__main__":
    main()
