"""kafka-python, the client in pure Python.

produce SERVERS TOPIC COUNT          sends COUNT records with keys and headers
consume SERVERS TOPIC GROUP          reads what the group has not committed, and commits it
read    SERVERS TOPICS SETTINGS      prints topic, partition, offset and value of all records; SETTINGS is Python
follow  SERVERS TOPIC GROUP          prints the values of its share of the topic until it is ended
late    SERVERS TOPIC GROUP          reads one record, and commits when it is given a line; prints why it could not
"""
import sys

if sys.argv[1] == "read":
    # A plain installation lacks the optional codecs. An entry of None makes their import fail.
    sys.modules.update(dict.fromkeys(["lz4", "lz4f", "lz4framed", "snappy", "zstandard"]))

from kafka import KafkaConsumer, KafkaProducer
from kafka.errors import KafkaError


def produce(servers, topic, count):
    producer = KafkaProducer(bootstrap_servers=servers.split(","), acks="all")
    sent = [
        producer.send(topic, f"v{i}".encode(), f"k{i}".encode(), [("h", f"h{i}".encode())])
        for i in range(int(count))
    ]
    for one in sent:
        one.get(timeout=60)


def member(servers, topic, group, **settings):
    return KafkaConsumer(
        *topic.split(","),
        bootstrap_servers=servers.split(","),
        group_id=group,
        auto_offset_reset="earliest",
        session_timeout_ms=6000,
        heartbeat_interval_ms=500,
        **settings,
    )


def consume(servers, topic, group):
    drain(member(servers, topic, group, enable_auto_commit=False), show)


def read(servers, topics, settings):
    drain(member(servers, topics, "kafka-python", enable_auto_commit=False, **eval(f"dict({settings})")), show_places)


def drain(consumer, show):
    while not consumer.assignment():
        show(consumer.poll(timeout_ms=100))
    ends = consumer.end_offsets(consumer.assignment())
    while any(consumer.position(partition) < end for partition, end in ends.items()):
        show(consumer.poll(timeout_ms=1000))
    consumer.commit()
    consumer.close()


def follow(servers, topic, group):
    consumer = member(servers, topic, group, auto_commit_interval_ms=200)
    for message in consumer:
        print(message.value.decode(), flush=True)


def late(servers, topic, group):
    consumer = member(servers, topic, group, enable_auto_commit=False, max_poll_records=1)
    next(consumer)
    print("read", flush=True)
    sys.stdin.readline()
    try:
        consumer.commit()
    except KafkaError as refused:
        print(type(refused).__name__, flush=True)


def show(batches):
    for messages in batches.values():
        for message in messages:
            print(message.key.decode(), message.value.decode(), dict(message.headers)["h"].decode())


def show_places(batches):
    for messages in batches.values():
        for message in messages:
            print(message.topic, message.partition, message.offset, (message.value or b"").decode())


if __name__ == "__main__":
    {"produce": produce, "consume": consume, "read": read, "follow": follow, "late": late}[sys.argv[1]](*sys.argv[2:])
