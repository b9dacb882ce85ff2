#!/usr/bin/env python3
"""Publishes new event ids to a server of its own, and fails if one is refused or forgotten.

It prints the live heap as the ids grow, their disk space, and then the speed of publishes with and without ids.
"""

import argparse
import http.client
import json
import re
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from itertools import count
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
BATCH_EVENTS = 1000
CONNECTIONS = 4
HEAP_SAMPLES = 6
OLDEST_BATCHES = 20
ROUNDS = 5
REPLICAS = 3
VALUE = json.dumps({"customer": "c-4711", "cents": 1999, "currency": "EUR", "note": "paid by card, in the shop at the station"})


class Connection:
    """One HTTP connection, on which every request must succeed."""

    def __init__(self, port: int) -> None:
        self._http = http.client.HTTPConnection("127.0.0.1", port, timeout=120)

    def post(self, path: str, body: bytes) -> Any:
        self._http.request("POST", path, body, {"Content-Type": "application/json"})
        response = self._http.getresponse()
        text = response.read()
        if response.status != 201:
            sys.exit(f"POST {path}: {response.status} {text.decode()}")
        return json.loads(text)


def batch_template(events: int, has_ids: bool) -> bytes:
    """Returns a body in which # stands for the number of the batch. Only the ids are missing without `has_ids`."""
    fields = (f'"id":"order-#-{i}",' if has_ids else "" for i in range(events))
    events_json = ",".join(f'{{{field}"value":{{"order":"#-{i}",{VALUE[1:]}}}' for i, field in enumerate(fields))
    return f'{{"events":[{events_json}]}}'.encode()


def publish(connection: Connection, topic: str, template: bytes, number: int) -> Any:
    return connection.post(f"/events?topic={topic}&results=partitions", template.replace(b"#", b"%d" % number))


def load(port: int, topic: str, template: bytes, numbers: Iterator[int], seconds: float, rate: int) -> float:
    """Publishes batches on several connections, at `rate` events a second or, if that is 0, at full speed. Returns the rate."""
    start = time.monotonic()
    turns = count()

    def run(_: int) -> int:
        connection, events = Connection(port), 0
        while True:
            due = start + next(turns) * BATCH_EVENTS / rate if rate else time.monotonic()
            if due >= start + seconds:
                return events
            time.sleep(max(0.0, due - time.monotonic()))
            if publish(connection, topic, template, next(numbers)).get("repeated_count"):
                sys.exit("a new id was taken for a retry")
            events += BATCH_EVENTS

    with ThreadPoolExecutor(CONNECTIONS) as pool:
        return sum(pool.map(run, range(CONNECTIONS))) / max(seconds, time.monotonic() - start)


def single_seconds(port: int, topic: str, template: bytes, numbers: Iterator[int]) -> float:
    """Returns the median duration of a publish of one event."""
    connection, durations = Connection(port), []
    for _ in range(1000):
        start = time.monotonic()
        publish(connection, topic, template, next(numbers))
        durations.append(time.monotonic() - start)
    return statistics.median(durations)


def live_heap_mb(pid: int) -> float:
    histogram = subprocess.run(["jcmd", str(pid), "GC.class_histogram"], capture_output=True, text=True, check=True).stdout
    rows = re.findall(r"(?m)^ *\d+: +\d+ +(\d+) +(\S+)", histogram)
    return sum(int(size) for size, name in rows if "Filler" not in name) / 1e6


@contextmanager
def server(data: Path, memory: str | None) -> Iterator[tuple[int, int]]:
    """Runs a server, and yields its process id and port."""
    log = data.with_name("log")
    options = ["--memory", memory] if memory else []
    with log.open("w") as output:
        command = [str(ROOT / "ottla"), "serve", "--port", "0", "--data-dir", str(data), *options]
        process = subprocess.Popen(command, stdout=output, stderr=output)
    try:
        while not (ready := re.search(r"Ottla is ready at \S+:(\d+)", log.read_text())):
            if process.poll() is not None:
                sys.exit(log.read_text())
            time.sleep(0.1)
        yield process.pid, int(ready[1])
    finally:
        process.terminate()
        process.wait()


def compare(port: int, numbers: Iterator[int]) -> None:
    """Alternates between publishes with and without ids, and prints the medians."""
    rates: dict[str, list[float]] = {"ids": [], "plain": []}
    singles: dict[str, list[float]] = {"ids": [], "plain": []}
    for _ in range(ROUNDS):
        for topic, values in rates.items():
            values.append(load(port, topic, batch_template(BATCH_EVENTS, topic == "ids"), numbers, 3, 0))
    for _ in range(ROUNDS):
        for topic, values in singles.items():
            values.append(single_seconds(port, topic, batch_template(1, topic == "ids"), numbers))
    with_ids, without = (statistics.median(values) for values in rates.values())
    print(f"batches: {with_ids:,.0f} events/s with ids, {without:,.0f} without: {with_ids / without:.2f}")
    with_ids, without = (statistics.median(values) for values in singles.values())
    print(f"single publish: {with_ids * 1e3:.2f} ms with an id, {without * 1e3:.2f} without: {with_ids / without:.2f}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rate", type=int, default=20_000, help="new ids a second, or 0 for full speed. Default: %(default)s")
    parser.add_argument("--seconds", type=int, default=600, help="default: %(default)s")
    parser.add_argument("--memory", help="the server's setting, such as 400MiB")
    parser.add_argument("--no-comparison", action="store_true", help="leave out the publishes without ids")
    options = parser.parse_args()

    with tempfile.TemporaryDirectory() as work, server(Path(work, "data"), options.memory) as (pid, port):
        setup = Connection(port)
        setup.post("/cluster", b'{"name":"measured","kafka_port":0}')
        for topic in ("ids", "plain"):
            setup.post("/topic", json.dumps({"name": topic}).encode())
        template, numbers = batch_template(BATCH_EVENTS, True), count()
        for _ in range(HEAP_SAMPLES):
            rate = load(port, "ids", template, numbers, options.seconds / HEAP_SAMPLES, options.rate)
            print(f"{rate:9,.0f} ids/s, then {live_heap_mb(pid):.1f} MB of live heap", flush=True)

        ids = next(numbers) * BATCH_EVENTS
        connection = Connection(port)
        for number in range(OLDEST_BATCHES):
            if publish(connection, "ids", template, number).get("repeated_count") != BATCH_EVENTS:
                sys.exit(f"the ids of batch {number} were forgotten")
        time.sleep(10)  # lets merges of the index end
        size = sum(file.stat().st_size for file in Path(work).glob("**/ids-*.ids/**/*") if file.is_file())
        print(f"{ids:,} ids, of which the oldest are repeated: {size / ids / REPLICAS:.1f} bytes per id and replica", flush=True)
        if not options.no_comparison:
            compare(port, numbers)


if __name__ == "__main__":
    main()
