"""librdkafka with its defaults sends a record for each input line "PARTITION KEY", and prints each acknowledged key.

Arguments: the bootstrap servers and the topic. A rejected key is followed by the error.
"""

import os
import sys
import threading

from confluent_kafka import Producer

producer = Producer({"bootstrap.servers": sys.argv[1], "log_level": 0})


def report(error, message):
    print(f"{message.key().decode()} {error or ''}", flush=True)


def poll():
    while True:
        producer.poll(1)


threading.Thread(target=poll, daemon=True).start()
for line in sys.stdin:
    partition, key = line.split()
    producer.produce(sys.argv[2], bytes(1024), key, int(partition), on_delivery=report)
os._exit(0)
