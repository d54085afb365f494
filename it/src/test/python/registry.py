"""Confluent's Python client, 1.7 or 2.14, on a registry: registry.py URL DIRECTORY. It prints "ok" at its end."""

import json
import pathlib
import sys

import confluent_kafka
from confluent_kafka.schema_registry import Schema, SchemaReference, SchemaRegistryClient
from confluent_kafka.schema_registry.error import SchemaRegistryError
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.serialization import MessageField, SerializationContext

URL, DIRECTORY = sys.argv[1], pathlib.Path(sys.argv[2])
IS_NEW = not confluent_kafka.__version__.startswith("1.")
NAME = "new" if IS_NEW else "old"


def client():
    """A new one, so that no cache responds."""
    return SchemaRegistryClient({"url": URL})


def fails(code, call):
    try:
        call()
    except SchemaRegistryError as e:
        assert (e.http_status_code, e.error_code) == (int(str(code)[:3]), code), e
    else:
        raise AssertionError(f"expected {code}")


def record(*fields):
    return json.dumps({"type": "record", "name": "R", "fields": fields})


def closed(**properties):
    return json.dumps({"title": "R", "type": "object", "properties": properties, "additionalProperties": False})


def proto(fields):
    return 'syntax = "proto3"; message R { %s }' % fields


FIELD = {"name": "a", "type": "int"}
# The first version, a compatible one, and an incompatible one.
VERSIONS = {
    "AVRO": (record(FIELD), record(FIELD, {"name": "b", "type": "int", "default": 0}), record({"name": "c", "type": "int"})),
    "JSON": (closed(a={"type": "integer"}), closed(a={"type": "integer"}, b={}), closed(a={"type": "string"})),
    "PROTOBUF": (proto("int32 a = 1;"), proto("int32 a = 1; int32 b = 2;"), proto("string a = 1;")),
}
for kind, texts in VERSIONS.items():
    subject = f"{NAME}-{kind}-value"
    first, second, broken = (Schema(text, kind) for text in texts)
    fails(40401, lambda: client().get_versions(subject))
    ids = [client().register_schema(subject, schema) for schema in (first, second, first)]
    assert ids[0] == ids[2] != ids[1] and client().register_schema(subject + "2", first) == ids[0]
    assert client().get_versions(subject) == [1, 2] and subject in client().get_subjects()
    assert client().get_latest_version(subject).schema_id == ids[1]
    assert client().lookup_schema(subject, client().get_schema(ids[0])).version == 1
    assert client().test_compatibility(subject, second) and not client().test_compatibility(subject, broken)
    fails(40901, lambda: client().register_schema(subject, broken))
    fails(42201, lambda: client().register_schema(subject, Schema("{", kind)))
    fails(40403, lambda: client().lookup_schema(subject, broken))
    fails(40403, lambda: client().get_schema(999999))
    fails(40402, lambda: client().get_version(subject, 9))
    fails(42202, lambda: client().get_version(subject, 0))
    fails(40408, lambda: client().get_compatibility(subject))
    fails(42203, lambda: client().set_compatibility(subject, "SOME"))
    client().set_compatibility(subject, "NONE")
    assert client().register_schema(subject, broken) not in ids
    assert client().delete_version(subject, 3) == 3
    fails(40406, lambda: client().delete_version(subject, 3))
    assert client().delete_subject(subject) == [1, 2]
    fails(40404, lambda: client().delete_subject(subject))
    assert client().get_schema(ids[1]).schema_type == kind


def exchange(topic, serializer, deserializer, value):
    context = SerializationContext(topic, MessageField.VALUE)
    context.headers = []
    assert deserializer(serializer(value, context), context) == value, topic
    return context.headers


def with_reference(kind, file, name, referenced):
    subject = f"{NAME}-{referenced}"
    client().register_schema(subject, Schema((DIRECTORY / referenced).read_text(), kind))
    return Schema((DIRECTORY / file).read_text(), kind, [SchemaReference(name, subject, 1)])


# Version 1.7 cannot send references by hand. Its Protobuf serializer does, in schemas.py.
if IS_NEW:
    from confluent_kafka.schema_registry import header_schema_id_serializer
    from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
    from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer

    sys.path.insert(0, str(DIRECTORY))
    from shop import order_pb2

    CUSTOMER = {"name": "Zoë 🌊", "age": None}
    avro = with_reference("AVRO", "customer.avsc", "shop.Customer", "customer.avsc")
    avro = Schema(record({"name": "customer", "type": "shop.Customer"}), "AVRO", avro.references)
    order = with_reference("JSON", "order.json", "customer.json", "customer.json")
    message = order_pb2.Order(id=1, customer={"name": "Zoë 🌊"}, placed_at={"seconds": 1})
    for where, conf in (("prefix", {}), ("header", {"schema.id.serializer": header_schema_id_serializer})):
        exchange(f"avro.{where}", AvroSerializer(client(), avro, conf=conf), AvroDeserializer(client()), {"customer": CUSTOMER})
        value = {"id": 1, "customer": CUSTOMER, "code": "x", "stock": {}}
        exchange(f"json.{where}", JSONSerializer(order, client(), conf=conf), JSONDeserializer(None, schema_registry_client=client()), value)
        reader = ProtobufDeserializer(order_pb2.Order, schema_registry_client=client())
        headers = exchange(f"proto.{where}", ProtobufSerializer(order_pb2.Order, client(), conf), reader, message)
        assert bool(headers) == (where == "header")
    latest = {"auto.register.schemas": False, "use.latest.version": True}
    exchange("proto.prefix", ProtobufSerializer(order_pb2.Order, client(), latest), reader, message)
    # A file that was registered as text is the same schema as the descriptor that was compiled from it.
    text = Schema((DIRECTORY / "shop/order.proto").read_text(), "PROTOBUF", [SchemaReference("shop/customer.proto", "shop/customer.proto", 1)])
    client().register_schema("proto.text-value", text)
    exchange("proto.text", ProtobufSerializer(order_pb2.Order, client(), {"auto.register.schemas": False}), reader, message)
    fails(42206, lambda: client().delete_subject("new-customer.avsc"))
    fails(40407, lambda: client().delete_version("avro.prefix-value", 1, permanent=True))
else:
    exchange("json.old", JSONSerializer(VERSIONS["JSON"][0], client()), JSONDeserializer(VERSIONS["JSON"][0]), {"a": 1})
print("ok")
