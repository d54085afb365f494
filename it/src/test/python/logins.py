"""Logs a Python client in once per attempt. LoginAttempt.java describes the input and the output."""

import json
import sys
import time

WAIT_SECONDS = 60


def with_confluent(attempt):
    from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition

    errors = []
    configs = {
        "bootstrap.servers": attempt["bootstrap"],
        "error_cb": errors.append,
        "log_level": 0,
        **attempt["librdkafka"],
    }
    if attempt["mechanism"] == "OAUTHBEARER":
        configs["oauth_cb"] = lambda _: (attempt["secret"], time.time() + 600)

    delivered = []
    producer = Producer({**configs, "message.timeout.ms": WAIT_SECONDS * 1000})
    producer.produce(
        attempt["topic"], attempt["name"], partition=0, on_delivery=lambda *result: delivered.append(result)
    )
    while not delivered:
        producer.poll(0.05)
        for error in errors:
            if error.code() in (KafkaError._AUTHENTICATION, KafkaError._SSL) or "SSL" in error.str():
                producer.purge()
                raise KafkaException(error)
    error, message = delivered[0]
    if error:
        raise KafkaException(error)

    consumer = Consumer({**configs, "group.id": attempt["topic"], "enable.auto.commit": False})
    try:
        consumer.assign([TopicPartition(attempt["topic"], 0, message.offset())])
        return consumer.poll(WAIT_SECONDS).value().decode()
    finally:
        consumer.close()


def with_kafka_python(attempt):
    from kafka import KafkaConsumer, KafkaProducer, TopicPartition

    class Tokens:
        def token(self):
            return attempt["secret"]

    configs = {
        "bootstrap_servers": attempt["bootstrap"],
        "security_protocol": attempt["protocol"],
        "ssl_cafile": attempt["authority"],
        "ssl_certfile": attempt["certificate"],
        "ssl_keyfile": attempt["key"],
        "sasl_mechanism": attempt["mechanism"],
        "sasl_plain_username": attempt["user"],
        "sasl_plain_password": attempt["secret"],
        "sasl_kerberos_service_name": attempt["secret"],
        "sasl_oauth_token_provider": Tokens(),
        "api_version_auto_timeout_ms": WAIT_SECONDS * 1000,
    }
    producer = KafkaProducer(**configs)
    try:
        offset = producer.send(attempt["topic"], attempt["name"].encode(), partition=0).get(WAIT_SECONDS).offset
    finally:
        producer.close()

    consumer = KafkaConsumer(consumer_timeout_ms=WAIT_SECONDS * 1000, **configs)
    try:
        partition = TopicPartition(attempt["topic"], 0)
        consumer.assign([partition])
        consumer.seek(partition, offset)
        return next(consumer).value.decode()
    finally:
        consumer.close()


def main(client, attempts_file):
    round_trip = {"confluent": with_confluent, "kafka_python": with_kafka_python}[client]
    with open(attempts_file, encoding="utf-8") as attempts:
        for attempt in json.load(attempts):
            try:
                outcome = "consumed " + round_trip(attempt)
            except Exception as error:
                outcome = "failed " + repr(error)
            print("attempt", attempt["name"], outcome, flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
