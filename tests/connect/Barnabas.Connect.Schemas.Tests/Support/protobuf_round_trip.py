"""Reads a record of topic t with Confluent's deserializer, prints it, and prints it again as Confluent's serializer writes it to another topic.

usage: protobuf_round_trip.py REGISTRY_URL RECORD_IN_HEX
"""

import base64
import json
import sys

from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pool, json_format, message_factory

client = SchemaRegistryClient({"url": sys.argv[1]})
descriptor = base64.b64decode(client.get_latest_version("t-value", fmt="serialized").schema.schema_str)
message_class = message_factory.GetMessageClass(descriptor_pool.Default().AddSerializedFile(descriptor).message_types_by_name["Order"])
deserialize = ProtobufDeserializer(message_class, schema_registry_client=client)
message = deserialize(bytes.fromhex(sys.argv[2]), SerializationContext("t", MessageField.VALUE))
print(json.dumps(json_format.MessageToDict(message)))
print(ProtobufSerializer(message_class, client)(message, SerializationContext("copy", MessageField.VALUE)).hex())
