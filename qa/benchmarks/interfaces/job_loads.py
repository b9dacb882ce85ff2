"""The loads of queues and webhooks, and those of their peers."""

import contextlib
import dataclasses
import json
import os
import re
import time
import urllib.request

from inputs import KEYED, OF_CUSTOMER
from meter import TIMEOUT_SECONDS, LoadFailed, Result, shell
from testbed import Testbed

EVENTS_PER_CUSTOMER = 30


def work(bed: Testbed, library: str, size: str, concurrency: int, order: str) -> Result:
    topic = keyed_backlog(bed, size)
    with bed.temporary("queue", topics=[topic], order=order) as queue:
        cli = [*bed.cli.split(), "work", queue, "--concurrency", concurrency, "--", "true"]
        client = cli if library == "cli" else bed.client(library, "work", queue, size, concurrency)
        return bed.meter(library).polled(lambda: bed.api("GET", f"/queue/{queue}")["accepted"], client, bed.stored(topic))


def work_in_peer(bed: Testbed, library: str, size: str, concurrency: int) -> Result:
    if library == "xargs":
        count = bed.inputs.count("225", 0.002)
        return bed.meter().whole(f"seq {count} | xargs -n1 -P{concurrency} true", count)
    server = bed.peers.redis if library == "bullmq" else bed.peers.postgres
    total = bed.inputs.count(size, 1 if size == "20k" else 0.04) // (4 if library == "pg-boss" else 1)
    client = ["env", f"PEER_PORT={server.port}", *bed.client(library, "work", bed.new_name(), size, concurrency, total)]
    return dataclasses.replace(bed.meter(), server_pid=server.pid).reported(client, total)


def deliver(bed: Testbed, path: str, size: str, settings: dict[str, object]) -> Result:
    topic = keyed_backlog(bed, size)
    with bed.temporary("webhook", topics=[topic], **{"from": "earliest"}, **settings, **endpoint(bed, path)) as name:
        return bed.meter().polled(lambda: bed.api("GET", f"/queue/{name}")["accepted"], total=bed.stored(topic))


def serve_customers(bed: Testbed, step: str, customers: int, is_filtered: bool) -> Result:
    """Creates a webhook for each customer, one after another, and then delivers events to each. `step` says which of the two counts."""
    deliveries = EVENTS_PER_CUSTOMER * customers
    file = bed.inputs.file("225", deliveries if is_filtered else EVENTS_PER_CUSTOMER, OF_CUSTOMER)
    with contextlib.ExitStack() as cleanup:
        topic = cleanup.enter_context(bed.temporary("topic", partitions=3))

        def create() -> None:
            for n in range(customers):
                cleanup.enter_context(bed.temporary("webhook", topics=[topic], **endpoint(bed, "fast"), **selection(n, is_filtered)))

        def publish_and_wait() -> None:
            target = requests_served(bed) + deliveries
            shell(bed.upload(topic, file, OF_CUSTOMER))
            for polls in range(1, 10 * TIMEOUT_SECONDS):
                if requests_served(bed) - polls >= target:
                    return
                time.sleep(0.1)
            raise LoadFailed("the deliveries have not ended")

        created = bed.meter().whole(create, customers)
        return created if step == "create" else bed.meter().whole(publish_and_wait, deliveries)


def apply_manifest(bed: Testbed, customers: int, is_filtered: bool) -> Result:
    with bed.temporary("topic", partitions=3) as topic:
        webhooks = [
            {"name": bed.new_name(), "topics": [topic], **endpoint(bed, "fast"), **selection(n, is_filtered)} for n in range(customers)
        ]
        result = bed.meter().whole(lambda: bed.api("POST", "/manifest", {"yaml": json.dumps({"webhooks": webhooks})}), customers)
        for webhook in webhooks:
            bed.api("DELETE", f"/webhook/{webhook['name']}?force=true")
        return result


def selection(customer: int, is_filtered: bool) -> dict[str, object]:
    return {"filter": f"key == 'c{customer}'"} if is_filtered else {}


def create_topics(bed: Testbed, count: int) -> Result:
    with contextlib.ExitStack() as cleanup:
        return bed.meter().whole(lambda: [cleanup.enter_context(bed.temporary("topic", partitions=1)) for _ in range(count)], count)


def post_with_wrk(bed: Testbed, path: str, size: str, connections: int) -> Result:
    script = bed.directory / "post.lua"
    script.write_text(f"wrk.method = 'POST'; wrk.body = [==[{bed.inputs.values[size][0]}]==]")
    cpu_before = sum(os.times()[2:4])
    output = shell(f"wrk -t1 -c{connections} -d2s -s {script} {endpoint(bed, path)['url']}")
    figures = re.search(r"(\d+) requests in.*Requests/sec: *([\d.]+)", output, re.DOTALL)
    if not figures:
        raise LoadFailed(output)
    return Result(float(figures[2]), 0, (sum(os.times()[2:4]) - cpu_before) / int(figures[1]) * 1e6)


def keyed_backlog(bed: Testbed, size: str) -> str:
    return bed.backlog(size, 2 if size == "20k" else 0.5, line_format=KEYED)


def endpoint(bed: Testbed, path: str) -> dict[str, object]:
    return {"url": f"http://127.0.0.1:{bed.peers.nginx.port}/{path}", "restricted": False}


def requests_served(bed: Testbed) -> int:
    """Includes the requests for this number."""
    with urllib.request.urlopen(str(endpoint(bed, "status")["url"])) as status:
        return int(status.read().split()[9])
