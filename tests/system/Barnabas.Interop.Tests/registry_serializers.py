"""Sends records through Confluent's serializers and a broker. Usage: registry_serializers.py BOOTSTRAP REGISTRY_URL"""

import json
import sys
from collections.abc import Callable
from typing import Any

from confluent_kafka import OFFSET_BEGINNING, Consumer, Producer, TopicPartition
from confluent_kafka.schema_registry import Schema, SchemaRegistryClient, header_schema_id_serializer
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.error import SchemaRegistryError
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory, text_format

BOOTSTRAP, URL = sys.argv[1:]
AVRO = json.dumps({"type": "record", "name": "Order", "fields": [{"name": "item", "type": "string"}]})
JSON = json.dumps({"title": "Order", "type": "object", "properties": {"item": {"type": "string"}}})
PROTO_FILES = [
    """name: "shop/item.proto" package: "shop" syntax: "proto3"
    message_type { name: "Item" field { name: "name" number: 1 label: LABEL_OPTIONAL type: TYPE_STRING } }""",
    """name: "shop/order.proto" package: "shop" syntax: "proto3" dependency: "shop/item.proto"
    message_type { name: "First" }
    message_type { name: "Order" field { name: "item" number: 1 label: LABEL_OPTIONAL type: TYPE_MESSAGE type_name: ".shop.Item" } }""",
]
SERIALIZER_SETTINGS: list[dict[str, Any]] = [
    {},
    {"normalize.schemas": True},
    {"auto.register.schemas": False},
    {"auto.register.schemas": False, "use.latest.version": True},
    {"schema.id.serializer": header_schema_id_serializer},
]


def client() -> SchemaRegistryClient:
    """Returns a new client, so that no response comes from a cache."""
    return SchemaRegistryClient({"url": URL})


def check(topic: str, value: object, serializer: Callable[..., Any], deserializer: Callable[..., Any], incompatible: Schema) -> None:
    producer = Producer({"bootstrap.servers": BOOTSTRAP})
    for settings in SERIALIZER_SETTINGS:
        context = SerializationContext(topic, MessageField.VALUE, [])
        data = serializer(settings)(value, context)
        producer.produce(topic, data, partition=0, headers=context.headers)
    assert producer.flush(30) == 0

    consumer = Consumer({"bootstrap.servers": BOOTSTRAP, "group.id": topic})
    consumer.assign([TopicPartition(topic, 0, OFFSET_BEGINNING)])
    records = consumer.consume(len(SERIALIZER_SETTINGS), 30)
    values = [deserializer(record.value(), SerializationContext(topic, MessageField.VALUE, record.headers())) for record in records]
    consumer.close()
    assert values == [value] * len(SERIALIZER_SETTINGS), values

    try:
        client().register_schema(f"{topic}-value", incompatible)
    except SchemaRegistryError as error:
        print(topic, client().get_versions(f"{topic}-value"), error.http_status_code)


def main() -> None:
    pool = descriptor_pool.DescriptorPool()
    for text in PROTO_FILES:
        pool.Add(text_format.Parse(text, descriptor_pb2.FileDescriptorProto()))
    order = message_factory.GetMessageClass(pool.FindMessageTypeByName("shop.Order"))
    check("avro", {"item": "녹차 두 잔"}, lambda conf: AvroSerializer(client(), AVRO, conf=conf), AvroDeserializer(client()), Schema('"int"', "AVRO"))
    check(
        "json",
        {"item": "녹차 두 잔"},
        lambda conf: JSONSerializer(JSON, client(), conf=conf),
        JSONDeserializer(None, schema_registry_client=client()),
        Schema(JSON.replace("string", "number"), "JSON"),
    )
    check(
        "protobuf",
        order(item={"name": "녹차 두 잔"}),
        lambda conf: ProtobufSerializer(order, client(), conf=conf),
        ProtobufDeserializer(order, schema_registry_client=client()),
        Schema('syntax = "proto3"; package shop; message First {} message Order { int32 item = 1; }', "PROTOBUF"),
    )


if __name__ == "__main__":
    main()
