"""Uses Confluent's Python serializers with their default settings. See qa/checks/registry."""

import json
import os
import sys

from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory

AVRO = {"type": "record", "name": "Order", "fields": [{"name": "user", "type": "string"}, {"name": "cents", "type": "int"}]}
JSON = {"title": "Order", "type": "object", "properties": {"user": {"type": "string"}, "cents": {"type": "integer"}}}
KAFKA = {
    "bootstrap.servers": os.environ["BROKERS"],
    "security.protocol": "SASL_PLAINTEXT",
    "sasl.mechanism": "PLAIN",
    "sasl.username": "app",
    "sasl.password": os.environ["TOKEN"],
}
registry = SchemaRegistryClient({"url": os.environ["REGISTRY"], "basic.auth.user.info": "app:" + os.environ["TOKEN"]})


def protobuf_class():
    """Builds the class that protoc would generate."""
    file = descriptor_pb2.FileDescriptorProto(name="order.proto", package="shop", syntax="proto3")
    message = file.message_type.add(name="Order")
    message.field.add(name="user", number=1, type="TYPE_STRING", label="LABEL_OPTIONAL")
    message.field.add(name="cents", number=2, type="TYPE_INT32", label="LABEL_OPTIONAL")
    descriptor = descriptor_pool.Default().AddSerializedFile(file.SerializeToString())
    return message_factory.GetMessageClass(descriptor.message_types_by_name["Order"])


def serialize(schema_format, order, context):
    if schema_format == "avro":
        return AvroSerializer(registry, json.dumps(AVRO))(order, context)
    if schema_format == "json":
        return JSONSerializer(json.dumps(JSON), registry)(order, context)
    return ProtobufSerializer(protobuf_class(), registry)(protobuf_class()(**order), context)


def deserialize(schema_format, value, context):
    if schema_format == "avro":
        return AvroDeserializer(registry)(value, context)
    if schema_format == "json":
        return JSONDeserializer(None, schema_registry_client=registry)(value, context)
    order = ProtobufDeserializer(protobuf_class(), schema_registry_client=registry)(value, context)
    return {"user": order.user, "cents": order.cents}


def write(schema_format, context):
    errors = []
    producer = Producer(KAFKA)
    value = serialize(schema_format, {"user": "python", "cents": 1250}, context)
    producer.produce(context.topic, value, on_delivery=lambda error, _: errors.append(error))
    producer.flush()
    assert errors == [None], errors


def read(schema_format, context):
    consumer = Consumer({**KAFKA, "group.id": context.topic})
    consumer.assign([TopicPartition(context.topic, 0, 1)])
    for message in consumer.consume(3):
        order = deserialize(schema_format, message.value(), context)
        print(order["user"], order["cents"], sep=":")
    consumer.close()


action = write if sys.argv[1] == "write" else read
for topic in sys.argv[2:]:
    action(topic.split("-")[1], SerializationContext(topic, MessageField.VALUE))
