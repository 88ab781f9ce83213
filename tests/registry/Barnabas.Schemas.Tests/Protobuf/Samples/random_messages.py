"""Prints random messages, one per line, in hexadecimal and as JSON.

usage: random_messages.py DESCRIPTOR_SET MESSAGE SEED COUNT
"""

import json
import math
import random
import sys
from pathlib import Path
from typing import Any

from google.protobuf import descriptor_pb2, json_format, message_factory

MAX_DEPTH = 3


def integer(low: int, high: int) -> int:
    return random.choice([low, high, 0, 1, random.randint(low, high) >> random.randrange(32)])


def scalar(field: Any) -> Any:
    if field.enum_type:
        return random.choice([value.number for value in field.enum_type.values if value.name not in ("RED", "CRIMSON")])
    if field.type == field.TYPE_BYTES:
        return random.randbytes(random.randrange(200))
    return {
        field.CPPTYPE_INT32: integer(-(2**31), 2**31 - 1),
        field.CPPTYPE_INT64: integer(-(2**63), 2**63 - 1),
        field.CPPTYPE_UINT32: integer(0, 2**32 - 1),
        field.CPPTYPE_UINT64: integer(0, 2**64 - 1),
        field.CPPTYPE_FLOAT: random.choice([0, 0.1, -1.5e30, math.inf]),
        field.CPPTYPE_DOUBLE: random.choice([0, -math.inf, random.random() * 10.0 ** random.randint(-300, 300)]),
        field.CPPTYPE_BOOL: random.choice([False, True]),
        field.CPPTYPE_STRING: "".join(random.choices('a"\\\n\0é한😀', k=random.randrange(5))),
    }[field.cpp_type]


def fill(message: Any, depth: int) -> None:
    message.SetInParent()
    name = message.DESCRIPTOR.name
    if name == "Timestamp":
        message.seconds, message.nanos = integer(-62135596800, 253402300799), integer(0, 999) * 1000 ** random.randrange(3)
    elif name == "Duration":
        message.FromNanoseconds(integer(-(2**63), 2**63))
    elif name == "FieldMask":
        message.paths.extend(["first_name", "inner.all.by_name"][: random.randrange(3)])
    elif name == "Value":
        json_format.ParseDict(random.choice([None, 0, "", False, [], {}, {"a": [1.5, None, {"b": True}]}]), message)
    elif name == "Any":
        type_name = random.choice(["shop.v3.All.Inner", "google.protobuf.Duration", "google.protobuf.BoolValue"])
        packed = message_factory.GetMessageClass(message.DESCRIPTOR.file.pool.FindMessageTypeByName(type_name))()
        fill(packed, depth + 1)
        message.Pack(packed)
    else:
        for field in message.DESCRIPTOR.fields:
            if field.is_required or (depth < MAX_DEPTH and random.choice([False, True])):
                fill_field(message, field, depth + 1)


def fill_field(message: Any, field: Any, depth: int) -> None:
    target = getattr(message, field.name)
    if field.message_type and field.message_type.GetOptions().map_entry:
        # A map gets one entry, because the order of entries is undefined.
        key, value = field.message_type.fields
        if value.message_type:
            fill(target[scalar(key)], depth)
        else:
            target[scalar(key)] = scalar(value)
    elif field.message_type:
        for item in [target.add(), target.add()] if field.is_repeated else [target]:
            fill(item, depth)
    elif field.is_repeated:
        target.extend(scalar(field) for _ in range(random.randrange(4)))
    else:
        setattr(message, field.name, scalar(field))


def main() -> None:
    path, name, seed, count = sys.argv[1:]
    random.seed(int(seed))
    message_class = message_factory.GetMessages(descriptor_pb2.FileDescriptorSet.FromString(Path(path).read_bytes()).file)[name]
    for _ in range(int(count)):
        message = message_class()
        fill(message, 0)
        print(message.SerializeToString().hex(), json.dumps(json_format.MessageToDict(message, descriptor_pool=message.DESCRIPTOR.file.pool)))


if __name__ == "__main__":
    main()
