"""The loads of the Python libraries: load.py LIBRARY MODE TOPIC FILE CONCURRENCY TOTAL.

It prints its count ten times a second, or in the mode `print` a line per event. Every library starts and ends with objects, so the times
of confluent-kafka include JSON.
"""

import asyncio
import itertools
import json
import os
import sys
import threading
import time
import uuid
from collections.abc import Iterable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from confluent_kafka import Consumer, KafkaError, Message, Producer
from ottla import AsyncOttla, NewEvent, Ottla

LIBRARY, MODE, TOPIC, FILE = sys.argv[1:5]
CONCURRENCY, TOTAL = map(int, sys.argv[5:])
GROUP = str(uuid.uuid4())
EVENTS_PER_CALL = 1000

values = itertools.islice(itertools.cycle([json.loads(line) for line in Path(FILE).read_text().splitlines()]), TOTAL)
count = 0


def use(value: object) -> None:
    global count
    count += 1
    if MODE == "print":
        print(value, flush=True)


def use_events(events: Iterable[Any]) -> None:
    for event in events:
        use(event.value)


def report() -> None:
    while True:
        time.sleep(0.1)
        print(count, flush=True)


def blocking_load() -> None:
    ottla = Ottla(os.environ["OTTLA_URL"])
    match MODE:
        case "produce" | "produce-ids":
            with ottla.producer(TOPIC) as producer:
                for n, value in enumerate(values):
                    producer.send(value, id=None if MODE == "produce" else f"e{n}")
        case "produce-many":
            with ottla.producer(TOPIC) as producer:
                while batch := list(itertools.islice(values, EVENTS_PER_CALL)):
                    producer.send_many(batch)
        case "awaited":
            with ThreadPoolExecutor(CONCURRENCY) as threads:
                list(threads.map(lambda _: [ottla.publish(TOPIC, value) for value in values], range(CONCURRENCY)))
        case "transact":
            for value in values:
                use(ottla.transaction([NewEvent(TOPIC, value, partition=partition) for partition in (0, 1)]))
        case "consume" | "print":
            ottla.consume(TOPIC, lambda event: use(event.value), group=GROUP)
        case "batches":
            ottla.consume_batches(TOPIC, use_events, group=GROUP)
        case "stream":
            use_events(ottla.stream(TOPIC))
        case "work":
            ottla.work(TOPIC, lambda job: use(job.value), concurrency=CONCURRENCY)


async def asyncio_load() -> None:
    async def handle(event: Any) -> None:
        use(event.value)

    async def handle_batch(events: Iterable[Any]) -> None:
        use_events(events)

    async def publish_each() -> None:
        for value in values:
            await ottla.publish(TOPIC, value)

    async with AsyncOttla(os.environ["OTTLA_URL"]) as ottla:
        match MODE:
            case "produce" | "produce-ids":
                async with ottla.producer(TOPIC) as producer:
                    for n, value in enumerate(values):
                        await producer.send(value, id=None if MODE == "produce" else f"e{n}")
            case "produce-many":
                async with ottla.producer(TOPIC) as producer:
                    while batch := list(itertools.islice(values, EVENTS_PER_CALL)):
                        await producer.send_many(batch)
            case "awaited":
                await asyncio.gather(*(publish_each() for _ in range(CONCURRENCY)))
            case "consume" | "print":
                await ottla.consume(TOPIC, handle, group=GROUP)
            case "batches":
                await ottla.consume_batches(TOPIC, handle_batch, group=GROUP)
            case "stream":
                async for event in ottla.stream(TOPIC):
                    use(event.value)
            case "work":
                await ottla.work(TOPIC, handle, concurrency=CONCURRENCY)


def confluent_consumer() -> None:
    config: dict[str, Any] = {"bootstrap.servers": os.environ["KAFKA"], "group.id": GROUP, "auto.offset.reset": "earliest"}
    if LIBRARY == "confluent-tuned" or MODE == "batches":  # By default, librdkafka pauses for a second whenever its queue is full.
        config |= {"queued.min.messages": 1_000_000, "queued.max.messages.kbytes": 500_000}
    consumer = Consumer(config)
    consumer.subscribe([TOPIC])
    while True:
        for message in consumer.consume(EVENTS_PER_CALL, 0.1) if MODE == "batches" else [consumer.poll(1)]:
            if message is not None:
                use(json.loads(message.value() or b""))


def check_delivery(error: KafkaError | None, _: Message) -> None:
    if error:
        sys.exit(str(error))


def confluent_producer() -> None:
    config: dict[str, Any] = {"bootstrap.servers": os.environ["KAFKA"], "enable.idempotence": True, "queue.buffering.max.kbytes": 32 << 10}
    config["linger.ms"] = 5 if MODE == "produce" else 0
    if MODE == "transact":
        transact(Producer(config | {"transactional.id": GROUP}))
    producer = Producer(config)
    encode = json.JSONEncoder(separators=(",", ":")).encode
    for value in values:
        while MODE == "awaited" and len(producer) >= CONCURRENCY:
            producer.poll(0.1)
        while True:
            try:
                producer.produce(TOPIC, encode(value), on_delivery=check_delivery)
                break
            except BufferError:
                producer.poll(0.01)
        producer.poll(0)
    producer.flush()


def transact(producer: Producer) -> None:
    producer.init_transactions()
    for value in values:
        producer.begin_transaction()
        for partition in 0, 1:
            producer.produce(TOPIC, json.dumps(value), partition=partition)
        producer.commit_transaction()
        use(value)


if MODE != "print":
    threading.Thread(target=report, daemon=True).start()
if LIBRARY == "python":
    blocking_load()
elif LIBRARY == "asyncio":
    asyncio.run(asyncio_load())
elif MODE in ("consume", "batches", "print"):
    confluent_consumer()
else:
    confluent_producer()
