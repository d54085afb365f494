"""librdkafka's default producer, which has acks=all and is not idempotent. It writes to the partitions in turn.

BOOTSTRAP TOPIC PARTITIONS count
    Writes numbered records at a steady rate, and prints "ready" after a second of them. When its input ends, it reads
    the topic, and prints the numbers of acknowledged, duplicated, lost and rejected records.
BOOTSTRAP TOPIC PARTITIONS rate SECONDS WINDOW
    Writes records of 1 KiB as fast as it can, with at most WINDOW of them unacknowledged. Prints the number of all
    records, and the records per second.
"""

import select
import sys
import time

from confluent_kafka import Consumer, KafkaError, Producer, TopicPartition

PER_SECOND = 1500
# A request has about 10 records, and at most 30 requests of a partition are pending.
BURST = 30
WINDOW = 900
TIMEOUT_S = 60

CLIENT = {"bootstrap.servers": sys.argv[1], "log_level": 0}
TOPIC = sys.argv[2]
PARTITIONS = int(sys.argv[3])


def flush(producer):
    if producer.flush(TIMEOUT_S):
        sys.exit(f"some records had no response after {TIMEOUT_S} s")


def read_numbers():
    consumer = Consumer({**CLIENT, "group.id": "unused", "enable.auto.commit": False, "enable.partition.eof": True})
    consumer.assign([TopicPartition(TOPIC, index, 0) for index in range(PARTITIONS)])
    numbers, ended, deadline = [], set(), time.monotonic() + TIMEOUT_S
    while len(ended) < PARTITIONS:
        if time.monotonic() > deadline:
            sys.exit(f"the topic could not be read within {TIMEOUT_S} s")
        for message in consumer.consume(10000, 0.2):
            if not message.error():
                numbers.append(int(message.value()))
            elif message.error().code() == KafkaError._PARTITION_EOF:
                ended.add(message.partition())
    return numbers


def count():
    producer = Producer(CLIENT)
    acknowledged, rejected = set(), set()

    def note(error, message):
        (rejected if error else acknowledged).add(int(message.value()))

    sent, due, is_ready = 0, time.monotonic(), False
    while not select.select([sys.stdin], [], [], max(0, due - time.monotonic()))[0]:
        if sent - len(acknowledged) - len(rejected) < WINDOW:
            for number in range(sent, sent + BURST):
                producer.produce(TOPIC, b"%d" % number, partition=number % PARTITIONS, on_delivery=note)
            sent += BURST
        producer.poll(0)
        if not is_ready and len(acknowledged) >= PER_SECOND:
            is_ready = True
            print("ready", flush=True)
        due = max(due + BURST / PER_SECOND, time.monotonic())
    flush(producer)
    stored = read_numbers()
    print(len(acknowledged), len(stored) - len(set(stored)), len(acknowledged - set(stored)), len(rejected))


def rate(seconds, window):
    producer = Producer({**CLIENT, "queue.buffering.max.messages": window})
    value = bytes(1024)
    for index in range(PARTITIONS):
        producer.produce(TOPIC, value, partition=index)
    flush(producer)
    sent, begun = 0, time.monotonic()
    while time.monotonic() - begun < seconds:
        try:
            for _ in range(1000):
                producer.produce(TOPIC, value, partition=sent % PARTITIONS)
                sent += 1
            producer.poll(0)
        except BufferError:
            producer.poll(0.1)
    flush(producer)
    print(PARTITIONS + sent, round(sent / (time.monotonic() - begun)))


if sys.argv[4] == "count":
    count()
else:
    rate(float(sys.argv[5]), int(sys.argv[6]))
