"""Reads one record batch per line, in Base64, with librdkafka's consumer. Prints the digest that BatchReaders.cs defines, or the error.

A stub broker returns each batch in one fetch response, followed by a marker in the next, so that an unreadable batch does not block the consumer. The C API is
called directly, because the Python binding cannot return header keys that are not valid UTF-8.
"""

import base64
import ctypes
import importlib
import os
import queue
import re
import signal
import socket
import struct
import subprocess
import sys
import threading
import zlib
from ctypes import byref, c_char_p, c_int, c_int32, c_int64, c_size_t, c_void_p
from typing import Any

FETCH, METADATA, API_VERSIONS = 1, 3, 18
VERSIONS = {0: 3, FETCH: 4, 2: 1, METADATA: 1, API_VERSIONS: 0}
CONSUMER, NO_HEADERS = 1, -156
# A truncated gzip member makes librdkafka loop indefinitely. The timer ends the process.
MAX_DECODING_CPU_SECONDS = 1
# Each batch has its own range of offsets, which no offset delta can leave.
OFFSETS = 1 << 36
# A batch with one empty record, after its base offset. By default, librdkafka does not check the CRC.
MARKER = struct.pack(">iibIhiqqqhii", 56, 0, 2, 0, 0, 0, 0, 0, -1, -1, -1, 1) + bytes([12, 0, 0, 0, 1, 1, 0])

library = ctypes.CDLL(importlib.import_module("confluent_kafka.cimpl").__file__)
responses: queue.Queue[bytes] = queue.Queue()


class Message(ctypes.Structure):
    _fields_ = (
        ("error", c_int),
        ("topic", c_void_p),
        ("partition", c_int32),
        ("value", c_void_p),
        ("value_size", c_size_t),
        ("key", c_void_p),
        ("key_size", c_size_t),
        ("offset", c_int64),
    )


def call(name: str, *arguments: Any, returns: Any = c_int) -> Any:
    function = getattr(library, f"rd_kafka_{name}")
    function.restype = returns
    return function(*arguments)


def respond(key: int, version: int, port: int) -> bytes:
    topic = struct.pack(">h1s", 1, b"t")
    if key == API_VERSIONS:
        apis = b"".join(struct.pack(">hhh", api, 0, highest) for api, highest in VERSIONS.items())
        return struct.pack(">hi", 35 if version else 0, len(VERSIONS)) + apis
    if key == METADATA:
        brokers = struct.pack(">iih9sihi", 1, 1, 9, b"127.0.0.1", port, -1, 1)
        return brokers + struct.pack(">ih", 1, 0) + topic + struct.pack(">bihiiiiii", 0, 1, 0, 0, 1, 1, 1, 1, 1)
    batch = responses.get()
    return struct.pack(">ii", 0, 1) + topic + struct.pack(">iihqqii", 1, 0, 0, 1 << 62, 1 << 62, 0, len(batch)) + batch


def serve(connection: socket.socket) -> None:
    requests = connection.makefile("rb")
    while size := requests.read(4):
        request = requests.read(int.from_bytes(size, "big"))
        key, version = struct.unpack_from(">hh", request)
        response = request[4:8] + respond(key, version, connection.getsockname()[1])
        connection.sendall(struct.pack(">i", len(response)) + response)


def accept(listener: socket.socket) -> None:
    while True:
        threading.Thread(target=serve, args=(listener.accept()[0],), daemon=True).start()


def field(data: bytes | None) -> bytes:
    return struct.pack(">q", -1) if data is None else struct.pack(">q", len(data)) + data


def read(address: int | None, size: int) -> bytes | None:
    return None if address is None else ctypes.string_at(address, size)


def encode(message: Message, base_offset: int) -> bytes:
    timestamp = call("message_timestamp", byref(message), None, returns=c_int64)
    parts = [struct.pack(">qq", message.offset - base_offset, timestamp)]
    parts += [field(read(message.key, message.key_size)), field(read(message.value, message.value_size))]
    headers, key, value, size = c_void_p(), c_char_p(), c_void_p(), c_size_t()
    if call("message_headers", byref(message), byref(headers)) not in (0, NO_HEADERS):
        return b"invalid headers"
    for index in range(call("header_cnt", headers) if headers else 0):
        call("header_get_all", headers, c_size_t(index), byref(key), byref(value), byref(size))
        parts += [field(re.split(b"[\x80-\xff]", key.value or b"")[0]), field(read(value.value, size.value))]
    return b"".join(parts)


def digest(topic: c_void_p, batch: bytes, base_offset: int) -> str:
    marker_offset = base_offset + OFFSETS // 2
    signal.setitimer(signal.ITIMER_VIRTUAL, MAX_DECODING_CPU_SECONDS)
    responses.put(struct.pack(">q", base_offset) + batch[8:])
    responses.put(struct.pack(">q", marker_offset) + MARKER)
    count, crc, error = 0, 0, 0
    while True:
        pointer = call("consume", topic, 0, -1, returns=ctypes.POINTER(Message))
        signal.setitimer(signal.ITIMER_VIRTUAL, 0)
        message = pointer.contents
        is_marker = not message.error and message.offset == marker_offset
        if message.error:
            error = message.error
        elif not is_marker:
            count, crc = count + 1, zlib.crc32(encode(message, base_offset), crc)
        call("message_destroy", pointer)
        if is_marker:
            return f"error: {error}" if error else f"{count} {crc}"


def consume() -> None:
    listener = socket.create_server(("127.0.0.1", 0))
    threading.Thread(target=accept, args=(listener,), daemon=True).start()
    settings = {
        "bootstrap.servers": f"127.0.0.1:{listener.getsockname()[1]}",
        "fetch.error.backoff.ms": "0",
        "fetch.queue.backoff.ms": "0",
        "socket.timeout.ms": "300000",
        "enable.auto.commit": "false",
    }
    configuration = c_void_p(call("conf_new", returns=c_void_p))
    for name, value in settings.items():
        if call("conf_set", configuration, name.encode(), value.encode(), None, c_size_t(0)):
            sys.exit(f"librdkafka rejected {name}")
    client = c_void_p(call("new", CONSUMER, configuration, None, c_size_t(0), returns=c_void_p))
    topic = c_void_p(call("topic_new", client, b"t", None, returns=c_void_p))
    call("consume_start", topic, 0, c_int64(0))
    for index, line in enumerate(sys.stdin, 1):
        print(digest(topic, base64.b64decode(line), index * OFFSETS), flush=True)
    # The consumer's threads are waiting for a fetch response.
    os._exit(0)


def supervise() -> None:
    """Some batches crash librdkafka, so it runs in a child process, which is replaced if it exits."""
    child = None
    for line in sys.stdin:
        child = child or subprocess.Popen([sys.executable, __file__, "consume"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        assert child.stdin and child.stdout
        print(line, end="", file=child.stdin, flush=True)
        if not (result := child.stdout.readline()):
            result, child = f"error: exit code {child.wait()}\n", None
        print(result, end="", flush=True)


if sys.argv[1:] == ["consume"]:
    consume()
else:
    supervise()
