"""kafka-python, the client in pure Python.

produce SERVERS TOPIC COUNT          sends COUNT records with keys and headers
consume SERVERS TOPIC GROUP          reads from the group's committed offsets to the end, and commits
read    SERVERS TOPICS SETTINGS      prints topic, partition, offset and value of all records; SETTINGS is Python
follow  SERVERS TOPIC GROUP          prints the values of its assigned partitions until it is killed
late    SERVERS TOPIC GROUP          reads one record, and commits after a line on standard input; prints any commit error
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
    drain(member(servers, topics, "kafka-python", enable_auto_commit=False, **eval(f"dict({settings})")), show_positions)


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
    except KafkaError as error:
        print(type(error).__name__, flush=True)


def show(batches):
    for messages in batches.values():
        for message in messages:
            print(message.key.decode(), message.value.decode(), dict(message.headers)["h"].decode())


def show_positions(batches):
    for messages in batches.values():
        for message in messages:
            print(message.topic, message.partition, message.offset, (message.value or b"").decode())


if __name__ == "__main__":
    {"produce": produce, "consume": consume, "read": read, "follow": follow, "late": late}[sys.argv[1]](*sys.argv[2:])
