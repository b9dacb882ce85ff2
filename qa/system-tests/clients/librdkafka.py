"""librdkafka by its Python binding.

produce SERVERS TOPIC COUNT          sends COUNT records with keys and headers
consume SERVERS TOPIC GROUP          reads from the group's committed offsets to the end, and commits
read    SERVERS TOPICS SETTINGS      prints topic, partition, offset and value of all records; SETTINGS is Python
follow  SERVERS TOPIC GROUP          consumes with automatic commits until it is killed, and prints the values
number  SERVERS TOPIC                sends 0, 1, 2... to partition 0 until standard input ends; prints how many are acknowledged
topics  SERVERS                      prints each topic with the number of its partitions
transact SERVERS                     commits 1 and 3 to the topic "transacted" with offsets, and aborts 2 and 4
"""
import sys
import threading
import time

from confluent_kafka import Consumer, KafkaError, Producer, TopicPartition
from confluent_kafka.admin import AdminClient


def fail_on_error(error, _):
    if error is not None:
        print(f"failed: {error}", flush=True)
        sys.exit(1)


def produce(servers, topic, count):
    producer = Producer({"bootstrap.servers": servers, "enable.idempotence": True})
    for i in range(int(count)):
        producer.produce(topic, f"v{i}", f"k{i}", headers={"h": f"h{i}"}, on_delivery=fail_on_error)
        producer.poll(0)
    producer.flush()


def consume(servers, topic, group):
    for message in drain(servers, [topic], group, {}):
        print(message.key().decode(), message.value().decode(), dict(message.headers())["h"].decode())


def read(servers, topics, settings):
    for message in drain(servers, topics.split(","), "librdkafka", eval(settings or "{}")):
        print(message.topic(), message.partition(), message.offset(), (message.value() or b"").decode())


def drain(servers, topics, group, settings):
    consumer = Consumer(
        {
            "bootstrap.servers": servers,
            "group.id": group,
            "auto.offset.reset": "earliest",
            "enable.auto.commit": False,
            "enable.partition.eof": True,
            **settings,
        }
    )
    consumer.subscribe(topics)
    ended = set()
    while not ended or len(ended) < len(consumer.assignment()):
        message = consumer.poll(30)
        if message is None:
            raise SystemExit("no record received for 30 seconds")
        if message.error() is None:
            yield message
        elif message.error().code() == KafkaError._PARTITION_EOF:
            ended.add((message.topic(), message.partition()))
        else:
            raise SystemExit(str(message.error()))
    consumer.commit(asynchronous=False)
    consumer.close()


def follow(servers, topic, group):
    consumer = Consumer({"bootstrap.servers": servers, "group.id": group, "auto.offset.reset": "earliest", "auto.commit.interval.ms": 200})
    consumer.subscribe([topic])
    while True:
        message = consumer.poll(0.1)
        if message is not None:
            print(message.value().decode(), flush=True)


def number(servers, topic):
    fatal = []
    settings = {
        "bootstrap.servers": servers,
        "enable.idempotence": True,
        "batch.num.messages": 100,
        "linger.ms": 1,
        "reconnect.backoff.max.ms": 200,
        "error_cb": lambda error: fatal.append(error) if error.fatal() else None,
    }
    producer = Producer(settings)
    stopping = threading.Event()
    threading.Thread(target=lambda: (sys.stdin.read(), stopping.set()), daemon=True).start()
    sent = 0
    acked = 0
    reported_at = time.monotonic()

    def on_delivery(error, _):
        nonlocal acked
        if error is not None:
            fatal.append(error)
        acked += 1

    while not stopping.is_set() and not fatal:
        if sent - acked < 2000:
            producer.produce(topic, str(sent), partition=0, on_delivery=on_delivery)
            sent += 1
        producer.poll(0 if sent % 20 else 0.001)
        if time.monotonic() - reported_at > 0.05:
            reported_at = time.monotonic()
            print(f"acked {acked}", flush=True)
    producer.flush()
    if fatal:
        raise SystemExit(f"failed after {acked} of {sent}: {fatal[0]}")
    print(f"sent {sent}", flush=True)


def topics(servers):
    admin = AdminClient({"bootstrap.servers": servers})
    for name, topic in admin.list_topics(timeout=60).topics.items():
        print(name, len(topic.partitions))


def transact(servers):
    producer = Producer({"bootstrap.servers": servers, "transactional.id": "t"})
    group = Consumer({"bootstrap.servers": servers, "group.id": "transacted"}).consumer_group_metadata()
    producer.init_transactions(60)
    for number in range(1, 5):
        producer.begin_transaction()
        producer.produce("transacted", str(number))
        producer.flush(60)
        producer.send_offsets_to_transaction([TopicPartition("transacted", 0, number)], group, 60)
        (producer.commit_transaction if number % 2 else producer.abort_transaction)(60)


if __name__ == "__main__":
    actions = (produce, consume, read, follow, number, topics, transact)
    {action.__name__: action for action in actions}[sys.argv[1]](*sys.argv[2:])
