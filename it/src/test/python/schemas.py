"""Confluent's serializers, for SchemaRegistryIT. The arguments are those of schemas.mjs."""

import base64
import datetime
import decimal
import json
import pathlib
import sys

from confluent_kafka import avro
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext

MODE, URL, DIRECTORY = sys.argv[1], sys.argv[2], pathlib.Path(sys.argv[3])
sys.path.insert(0, str(DIRECTORY))
from shop import order_pb2  # noqa: E402

REGISTRY = SchemaRegistryClient({"url": URL})


def context(topic):
    return SerializationContext(topic, MessageField.VALUE)


def load(name):
    return json.loads((DIRECTORY / name).read_text())


def avro_case():
    """This is the older of the client's two Avro APIs: Debian lacks the library for the other. It has no references."""
    schema = load("order.avsc")
    schema["fields"][1]["type"] = load("customer.avsc")
    serializer = avro.MessageSerializer(avro.CachedSchemaRegistryClient({"url": URL}))
    value = {
        "id": 9007199254740993,
        "customer": {"name": "Zoë 🌊", "age": None},
        "status": "FAILED",
        "note": 'a "b"\n',
        "code": -(2**63),
        "payment": {"change": -5},
        "total": decimal.Decimal("-12.50"),
        "day": datetime.date(2024, 5, 31),
        "at": datetime.datetime(2024, 5, 31, 12, 0, 0, 123456, datetime.timezone.utc),
        "opens": datetime.time(8, 30),
        "token": "123e4567-e89b-12d3-a456-426614174000",
        "raw": b"\x00\xff\x80",
        "hash": b"\x01\x02",
        "stock": {"north": [1, 2], "south": []},
        "weight": 1.5,
        "share": 0.1,
        "gift": True,
    }
    return (
        value,
        lambda topic: serializer.encode_record_with_schema(topic, avro.loads(json.dumps(schema)), value),
        serializer.decode_message,
    )


def json_case():
    schema = load("order.json")
    schema["properties"]["customer"] = load("customer.json")
    text = json.dumps(schema)
    value = {"id": 2**53 - 1, "customer": {"name": "Zoë 🌊", "age": None}, "code": "x", "stock": {"north": [1, 2.5]}}
    return (
        value,
        lambda topic: JSONSerializer(text, REGISTRY)(value, context(topic)),
        lambda data: JSONDeserializer(text)(data, context("")),
    )


def protobuf_case(value):
    # The usual subject of an import is its path, and this client does not escape the slashes.
    settings = {"reference.subject.name.strategy": lambda _, file: "python-" + file.name.replace("/", "-")}
    return (
        value,
        lambda topic: ProtobufSerializer(type(value), REGISTRY, settings)(value, context(topic)),
        lambda data: ProtobufDeserializer(type(value))(data, context("")),
    )


def order():
    value = order_pb2.Order(
        id=-9007199254740993,
        serial=2**64 - 1,
        customer={"name": "Zoë 🌊", "age": 0},
        status="FAILED",
        cash=-5,
        raw=b"\x00\xff\x80",
        lines={"first": order_pb2.Refund.Line(sku="A-1", count=-2)},
        flags={7: True},
        changes=[1, -(2**63)],
        placed_at={"seconds": 1717156800, "nanos": 123000000},
        took={"seconds": -1, "nanos": -500000000},
        note={"value": "hi"},
        share=0.1,
        zone=2**32 - 1,
    )
    value.extra.update({"list": [1.5, None, "x"]})
    return value


CASES = {
    "avro": avro_case(),
    "json": json_case(),
    "protobuf": protobuf_case(order()),
    "nested": protobuf_case(order_pb2.Refund.Line(sku="A-1", count=2)),
}

if MODE == "write":
    for name, (_, write, _) in CASES.items():
        print(name, base64.b64encode(write("python-" + name)).decode())
else:
    for line in (DIRECTORY / "encoded").read_text().splitlines():
        name, encoded = line.split(" ")
        expected, _, read = CASES[name]
        actual = read(base64.b64decode(encoded))
        assert actual == expected, f"{name}: {actual} is not {expected}"
        print(name)
