"""Tests the packaged Python client against a real server with TLS and tokens. qa/checks/libraries runs this file."""

import asyncio
import itertools
import json
import logging
import math
import os
import queue
import random
import re
import socket
import ssl
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from functools import partial
from http.client import HTTPException
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from itertools import islice
from urllib.error import HTTPError
from urllib.request import Request, urlopen

from ottla import AsyncOttla, NewEvent, Ottla, OttlaError, Receipt, Rejected


def free_port():
    """Returns a port below the ephemeral range, so that no outgoing connection can take it while the server is down."""
    while True:
        with suppress(OSError), socket.create_server(("127.0.0.1", random.randrange(24000, 25000))) as probe:
            return probe.getsockname()[1]


class Server:
    def __init__(self):
        self.directory, self.port = tempfile.mkdtemp(dir="."), free_port()
        self.url = f"https://127.0.0.1:{self.port}"
        self.run("ottla certs --create-ca --host 127.0.0.1")
        self.token = self.run("ottla token create me --role admin --token-file tokens.json").strip()
        self.tls = ssl.create_default_context(cafile=f"{self.directory}/ottla-certs/ca.pem")

    def run(self, command):
        return subprocess.run(command.split(), cwd=self.directory, check=True, capture_output=True, text=True).stdout

    def start(self):
        command = f"""ottla serve --port {self.port} --kafka-port off --log-level error --log-audit off --token-file tokens.json
                      --tls-cert ottla-certs/server.pem --tls-key ottla-certs/server-key.pem"""
        self.process = subprocess.Popen(command.split(), cwd=self.directory, stdout=subprocess.DEVNULL)
        while self.process.poll() is None:
            with suppress(OSError):
                return self.request("/health/ready")
            time.sleep(0.1)
        raise AssertionError("The server did not start.")

    def kill(self):
        self.process.kill()
        self.process.wait()

    def open(self, method, path, body):
        return urlopen(Request(self.url + path, body or None, {"Authorization": f"Bearer {self.token}"}, method=method), context=self.tls)

    def request(self, path, **body):
        with self.open("POST" if body else "GET", path, body and json.dumps(body).encode()) as response:
            return json.load(response)


class Proxy(BaseHTTPRequestHandler):
    """Drops one successful response for each pattern in `drop_rules`, after calling that pattern's callback.

    It also drops each request for whose body `intercept` returns true, and rejects bodies above `max_body_bytes`. The request with the
    number `refused_request`, counted from 1, gets the error `too_many_producers`.
    """

    def handle(self):
        with suppress(ConnectionError):  # A consumer aborts the poll that it has sent ahead.
            super().handle()

    def forward(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        request = f"{self.command} {self.path} {body.decode()}"
        self.server.requests.append(request)
        if self.server.intercept(body):
            return
        if len(body) > self.server.max_body_bytes:
            return self.send_error(413)
        if len(self.server.requests) == self.server.refused_request:
            return self.refuse()
        try:
            response = server.open(self.command, self.path, body)
        except HTTPError as error:
            response = error
        except (OSError, HTTPException):
            return self.send_error(502)
        with response:
            for pattern in list(self.server.drop_rules):
                if response.status < 300 and re.search(pattern, request):
                    return self.server.drop_rules.pop(pattern)()
            self.send_response(response.status)
            self.send_header("Content-Type", response.headers.get_content_type())
            self.end_headers()
            self.wfile.write(response.read())

    def refuse(self):
        self.send_response(429)
        self.send_header("Content-Type", "application/problem+json")
        self.end_headers()
        self.wfile.write(json.dumps({"code": "too_many_producers", "status": 429, "retriable": True, "may_be_appended": False}).encode())

    do_GET = do_POST = do_DELETE = forward

    def log_message(self, *arguments):
        pass


def setUpModule():
    global server
    logging.getLogger("ottla").setLevel(logging.ERROR)
    server = Server()
    unittest.addModuleCleanup(server.kill)
    server.start()


class ClientTest(unittest.TestCase):
    def setUp(self):
        self.topic = server.request("/topic", name=self._testMethodName, partitions=2, max_record_bytes=1000)["name"]
        self.proxy = self.enterContext(ThreadingHTTPServer(("127.0.0.1", 0), Proxy))
        self.proxy.drop_rules, self.proxy.requests, self.proxy.intercept = {}, [], lambda body: False
        self.proxy.max_body_bytes, self.proxy.refused_request = math.inf, None
        threading.Thread(target=self.proxy.serve_forever, args=[0.05]).start()
        self.addCleanup(self.proxy.shutdown)
        self.url = f"http://127.0.0.1:{self.proxy.server_port}"
        self.ottla = Ottla(self.url)
        self.direct = Ottla(server.url, token=server.token, tls=server.tls)
        self.addCleanup(self.direct.close)
        self.threads = self.enterContext(ThreadPoolExecutor())

    def tearDown(self):
        self.assertEqual(self.proxy.drop_rules, {}, "These faults were never injected.")

    def drop_response(self, pattern, before_drop=lambda: None):
        self.proxy.drop_rules[pattern] = before_drop

    def fill(self, count):
        server.request("/events", topic=self.topic, events=[{"key": "k", "value": n} for n in range(count)])

    def stored(self, partitions=2):
        pages = [server.request(f"/events?topic={self.topic}&partition={partition}&max_events=100000") for partition in range(partitions)]
        return [event["value"] for page in pages for event in page["events"]]

    def committed(self):
        return sum(partition["committed"] or 0 for partition in server.request(f"/offset?group={self.topic}")["partitions"])

    def consume_up_to(self, last, work=lambda value: None, ottla=None, **options):
        values, stop = [], threading.Event()

        def handle(event):
            work(event.value)
            values.append(event.value)
            if event.value == last:
                stop.set()

        (ottla or self.ottla).consume(self.topic, handle, group=self.topic, stop=stop, **options)
        return values

    @contextmanager
    def assert_fails(self, **expected):
        with self.assertRaises(OttlaError) as caught:
            yield
        self.assertEqual({name: getattr(caught.exception, name) for name in expected}, expected)

    def test_worker_acknowledges_each_event_despite_a_lost_response_and_renews_its_lease(self):
        server.request("/queue", name="q", topics=[self.topic], lease_ms=3000, order="partition")
        self.fill(3)
        self.ottla.publish(self.topic, 3, key="k", delay=3600)
        self.drop_response('"reject"')
        stop, seen = threading.Event(), []

        def handle(event):
            seen.append(event.value)
            if len(seen) <= 2:
                raise Rejected("never") if event.value == 0 else ValueError("later")
            if event.value == 2:
                seen.extend(server.request("/queue/q/take", wait_ms=4000)["events"])
                stop.set()

        self.ottla.work("q", handle, stop=stop)

        self.assertEqual(seen, [0, 1, 1, 2])
        self.assertEqual([server.request("/queue/q")[count] for count in ("accepted", "dead", "scheduled")], [2, 1, 1])
        self.assertRaises(OttlaError, self.ottla.work, "none", handle)

    def test_exit_in_a_handler_uses_an_attempt_only_with_an_error_status(self):
        server.request("/queue", name="exiting", topics=[self.topic], max_deliveries=1)
        self.fill(1)
        for status in 0, 1:
            self.assertRaises(SystemExit, self.ottla.work, "exiting", lambda job: sys.exit(status))
            self.assertEqual(server.request("/queue/exiting")["dead"], status)

    def test_reads_events_as_they_were_published(self):
        events = [("ö-1", "🫖", {"a": ["ü\n", None]}, {"h": "web"}), ("2", b"\xff", b"\0\xff", {"h": b"\xfe"}), ("3", "", None, {})]
        for offset, (id, key, value, headers) in enumerate(events):
            receipt = self.direct.publish(self.topic, value, id=id, key=key, headers=headers, partition=1)
            self.assertEqual(receipt, Receipt("main", self.topic, 1, offset, False))
        self.assertEqual([(e.id, e.key, e.value, e.headers) for e in islice(self.direct.stream(self.topic), 3)], events)

    def test_appends_an_event_with_an_id_once_if_a_response_is_lost(self):
        self.drop_response("^POST")
        self.assertTrue(self.ottla.publish(self.topic, 1, id="once").repeated)
        self.assertEqual(self.stored(), [1])

    def test_retries_by_sequence_without_an_id_or_a_registration(self):
        async def publish_with_asyncio():
            async with AsyncOttla(self.url) as ottla:
                await ottla.publish(self.topic, 1)

        calls = [
            lambda: self.ottla.publish(self.topic, 1),
            lambda: self.ottla.producer(self.topic).send(1).result(),
            lambda: self.ottla.transaction([NewEvent(self.topic, 1)]),
            lambda: asyncio.run(publish_with_asyncio()),
        ]
        for call in calls * 2:
            self.drop_response("^POST")
            call()

        self.assertEqual(self.stored(), [1] * 8)
        self.assertEqual({event.id for event in self.direct.read(self.topic).events}, {None})
        for request in self.proxy.requests:  # The server rejects a sequence that is combined with an id or an idempotency key.
            self.assertRegex(request, '^POST /(events|transaction).*"sequence"')

    def test_keeps_a_retried_sequence_among_the_16_that_the_server_remembers(self):
        self.drop_response("^POST", lambda: list(self.threads.map(lambda n: self.ottla.publish(self.topic, 1, key="k"), range(40))))

        self.assertEqual(self.ottla.publish(self.topic, 1, key="k").offset, 0)

        bodies = [json.loads(request.split(" ", 2)[2]) for request in self.proxy.requests]
        self.assertLess(max(body["sequence"] for body in bodies if body["producer_uuid"] == bodies[0]["producer_uuid"]), 16)
        self.assertEqual(self.stored(), [1] * 41)

    def test_forked_children_do_not_reuse_the_sequences_of_their_parent(self):
        # uWSGI forks without running the hooks.
        for setup in "pass", "os.register_at_fork = lambda **hooks: None":
            program = f"""if True:
                import asyncio, os, random
                {setup}
                from ottla import Ottla
                ottla = Ottla("{self.url}")
                ottla.publish("{self.topic}", 1, key="k")
                child = os.fork()
                ottla.publish("{self.topic}", 1, key="k")
                os.waitpid(child, 0) if child else os._exit(0)"""
            subprocess.run([sys.executable, "-c", program], check=True)
        self.assertEqual(self.stored(), [1] * 6)

    def test_does_not_reuse_the_sequence_of_an_abandoned_request(self):
        self.drop_response("^POST", lambda: setattr(self.proxy, "max_body_bytes", 0))
        with self.assert_fails(may_be_appended=True):
            self.ottla.publish(self.topic, 1, key="k")
        self.proxy.max_body_bytes = math.inf
        self.ottla.publish(self.topic, 1, key="k")
        self.assertEqual(self.stored(), [1, 1])

    def test_recognizes_a_retry_by_sequence_after_partitions_were_added(self):
        self.drop_response("^POST", lambda: self.direct.request("PATCH", f"/topic/{self.topic}", {"partitions": 7}))
        with self.ottla.producer(self.topic, linger=3600) as producer:
            for n in range(20):
                producer.send(n, key=f"key-{n}" if n % 2 else None)
        self.assertEqual(sorted(self.stored(partitions=7)), list(range(20)))

    def test_sends_events_with_and_without_an_id_in_one_request_and_retries_it_with_the_same_ids(self):
        self.drop_response('"value":3')
        with self.ottla.producer(self.topic, linger=3600) as producer:
            for n in range(6):
                producer.send(n, key="k", id=f"id-{n}" if n % 3 == 2 else None)
        self.assertEqual(self.stored(), list(range(6)))
        self.assertEqual(len(self.proxy.requests), 2)

    def test_replaces_a_refused_sequence_by_ids_unless_it_may_be_stored(self):
        for refused_request, keeps_sequence in (1, False), (2, True):
            self.proxy.requests, self.proxy.refused_request = [], refused_request
            self.drop_response("^POST")
            self.ottla.publish(self.topic, refused_request, key="k")
            self.assertEqual(['"sequence"' in request for request in self.proxy.requests], [True, keeps_sequence, keeps_sequence])
        self.assertEqual(self.stored(), [1, 2])

    def test_gives_new_sequences_to_the_parts_of_a_batch_that_a_gateway_finds_too_large(self):
        self.proxy.max_body_bytes = 150
        self.drop_response("^POST")
        with self.ottla.producer(self.topic, linger=3600) as producer:
            for _ in range(8):
                producer.send(1, key="k")
        self.assertEqual(self.stored(), [1] * 8)

    def test_does_not_split_a_batch_whose_sequence_may_be_stored(self):
        self.drop_response("^POST", lambda: self.direct.request("PATCH", f"/topic/{self.topic}", {"max_record_bytes": 200}))
        values = [1, "x" * 500]
        with self.assert_fails(may_be_appended=True), self.ottla.producer(self.topic, linger=3600) as producer:
            for value in values:
                producer.send(value, key="k")
        self.assertEqual(self.stored(), values)

    def test_continues_its_sequences_in_a_topic_that_was_recreated_with_fewer_partitions(self):
        producer, buffered = self.ottla.producer(self.topic, batch_bytes=40_000), threading.Event()
        self.proxy.intercept = lambda body: not buffered.wait()

        def send_backlog():
            buffered.clear()
            for _ in range(300):
                producer.send("x" * 900)
            buffered.set()
            producer.flush()

        send_backlog()
        self.direct.topics.delete(self.topic)
        self.direct.topics.create(self.topic, partitions=1)
        send_backlog()
        self.assertEqual(len(self.stored(partitions=1)), 300)

    def test_preserves_order_despite_lost_responses_and_a_killed_server(self):
        self.drop_response(r'"value":100\b')
        self.drop_response(r'"value":900\b', lambda: (server.kill(), self.threads.submit(server.start)))
        consumed = self.threads.submit(self.consume_up_to, 1999, ottla=self.direct)
        streamed = self.threads.submit(lambda: [event.value for event in islice(self.direct.stream(self.topic), 2000)])
        with self.ottla.producer(self.topic, batch_bytes=4000, buffer_bytes=20000) as producer:
            futures = [producer.send(n, key="k") for n in range(2000)]
        for values in [future.result().offset for future in futures], consumed.result(), streamed.result(), self.stored():
            self.assertEqual(values, list(range(2000)))

    def test_keeps_the_order_of_each_partition_of_a_framed_topic(self):
        self.register("key", "string")
        self.register("value", "int")
        self.direct.request("PATCH", f"/topic/{self.topic}", {"schema_validation": "framed"})
        self.assert_encoded_keys_keep_order()

    def test_keeps_the_order_of_each_partition_with_a_key_schema_id(self):
        self.assert_encoded_keys_keep_order(key_schema_id=self.register("key", "string"))

    def register(self, part, avro_type):
        return server.request(f"/registry/main/subjects/{self.topic}-{part}/versions", schema=f'"{avro_type}"')["id"]

    def assert_encoded_keys_keep_order(self, **options):
        self.direct.request("PATCH", f"/topic/{self.topic}", {"partitions": 7})
        with self.direct.producer(self.topic, batch_bytes=4000) as producer:
            futures = [producer.send(n, key=f"key-{n % 97}", **options) for n in range(4000)]
        self.assertEqual(self.stored(partitions=7), sorted(range(4000), key=lambda n: futures[n].result().partition))

    def test_keeps_the_order_of_each_partition_although_concurrent_requests_are_lost_and_delayed(self):
        self.direct.request("PATCH", f"/topic/{self.topic}", {"partitions": 7})
        faults, posts, delayed = random.Random(os.environ.get("OTTLA_SEED", "1")), itertools.count(1), queue.SimpleQueue()
        buffered, five_in_flight = threading.Event(), threading.Barrier(5)

        def replay(body):
            server.open("POST", f"/events?topic={self.topic}", body).close()

        def inject_fault(body):
            buffered.wait()
            if not body or (number := next(posts)) == 1:
                return False
            if number <= 6:
                five_in_flight.wait(60)
            if faults.randrange(3) == 0:
                with suppress(queue.Empty):
                    replay(delayed.get_nowait())
            fault = faults.choice([replay, delayed.put, lambda body: None] + [None] * 7)
            if fault:
                fault(body)
            return fault is not None

        self.proxy.intercept = inject_fault
        with self.ottla.producer(self.topic, batch_bytes=4000) as producer:
            routes = ([{}, {"key": f"ключ-{n % 97}"}, {"key": b"\xff%d" % (n % 89)}, {"partition": n % 7}][n % 4] for n in range(4000))
            futures = [producer.send(n, **route) for n, route in enumerate(routes)]
            buffered.set()
        while not delayed.empty():
            replay(delayed.get())
        self.assertFalse(five_in_flight.broken)
        self.assertEqual(self.stored(partitions=7), sorted(range(4000), key=lambda n: futures[n].result().partition))

    def test_stores_many_values_once_and_in_order_at_the_positions_of_their_receipts(self):
        self.drop_response(r'"value":15000\b')
        receipts = self.ottla.producer(self.topic, batch_bytes=20_000).send_many(range(20_000)).result(120)

        self.assertEqual(self.stored(), sorted(range(20_000), key=lambda n: receipts[n].partition))
        self.assertEqual(self.stored(), sorted(range(20_000), key=lambda n: (receipts[n].partition, receipts[n].offset)))

    def test_sends_a_batch_after_its_linger_when_it_is_full_or_at_a_flush(self):
        self.ottla.producer(self.topic, linger=0.1).send(0).result(60)
        with self.ottla.producer(self.topic, linger=3600, batch_bytes=34) as producer:
            [producer.send(n) for n in range(4)][0].result(60)
            producer.send(4)
        self.assertEqual([request.count('"value"') for request in self.proxy.requests], [1, 3, 2])

    def test_blocks_while_the_buffer_is_full(self):
        with self.ottla.producer(self.topic, linger=3600, buffer_bytes=20) as producer:
            first = producer.send(1)
            self.assertFalse(first.done())
            producer.send(2)
            self.assertTrue(first.done())

    def test_keeps_the_order_of_each_thread(self):
        with self.direct.producer(self.topic, linger=0, buffer_bytes=2000) as producer:
            list(self.threads.map(lambda thread: [producer.send([thread, n], key="k") for n in range(200)], range(4)))
        self.assertEqual(sorted(self.stored(), key=lambda value: value[0]), [[thread, n] for thread in range(4) for n in range(200)])

    def test_fails_only_the_bad_event_of_a_batch(self):
        self.ottla.publish(self.topic, "first", id="used", partition=0)
        for code, bad in ("id_reused", {"id": "used"}), ("record_too_large", {"key": "x" * 2000}):
            with self.assert_fails(code=code, may_be_appended=False), self.ottla.producer(self.topic, linger=3600) as producer:
                futures = [producer.send(n, partition=n % 2, **(bad if n == 2 else {})) for n in range(6)]
            self.assertEqual([n for n in range(6) if futures[n].exception()], [2])
        self.assertEqual(self.stored(), ["first", 0, 4, 0, 4, 1, 3, 5, 1, 3, 5])

    def test_reports_whether_a_failed_event_may_be_stored(self):
        with self.assert_fails(code="topic_not_found", status=404, may_be_appended=False):
            self.ottla.publish("absent", 1)
        self.proxy.intercept = lambda body: True
        with self.assert_fails(code="no_response", may_be_appended=True):
            Ottla(self.url, timeout=2).publish(self.topic, 1)
        self.proxy.intercept = lambda body: False
        self.drop_response("^POST", lambda: self.direct.request("DELETE", f"/topic/{self.topic}"))
        with self.assert_fails(code="topic_not_found", may_be_appended=True):
            self.ottla.publish(self.topic, 1)

    def test_fails_over_to_the_next_node(self):
        Ottla(f"http://127.0.0.1:{free_port()},{self.url}").publish(self.topic, 1)
        self.assertEqual(self.stored(), [1])

    def test_skips_nothing_if_poll_and_commit_responses_are_lost(self):
        self.fill(1200)
        for pattern in "^GET", "^GET.*cursor", "^POST /offset":
            self.drop_response(pattern)
        self.assertEqual(self.consume_up_to(1199, max_events=500), list(range(1200)))
        self.assertEqual(self.committed(), 1200)

    def test_repeats_and_skips_no_event_of_a_backlog_while_members_join_and_leave(self):
        self.direct.producer(self.topic).send_many(range(2000), keys=map(str, range(2000))).result()
        seen, stops = [], [threading.Event(), threading.Event()]
        has_events = [threading.Event(), threading.Event()]

        def handle(member, events):
            seen.extend(event.value for event in events)
            has_events[member].set()
            if member == 1:
                stops[0].set()
            has_events[1].wait(0.5)  # Leaves a backlog for the second member.
            if len(set(seen)) == 2000:
                for stop in stops:
                    stop.set()

        def consume(member):
            self.direct.consume_batches(self.topic, partial(handle, member), group=self.topic, max_events=5, stop=stops[member])

        for stop in stops:
            self.addCleanup(stop.set)
        first = self.threads.submit(consume, 0)
        self.assertTrue(has_events[0].wait(120))
        self.threads.submit(consume, 1).result(120)
        first.result(120)

        self.assertEqual([sorted(seen), self.committed()], [list(range(2000)), 2000])

    def test_commits_only_the_handled_events(self):
        self.fill(6)
        with self.assertRaises(ZeroDivisionError):
            self.consume_up_to(5, lambda value: 1 / (value - 2))
        self.assertEqual(self.consume_up_to(3), [2, 3])
        self.assertEqual(self.consume_up_to(5), [4, 5])

    def test_keeps_its_partitions_while_a_handler_outlasts_the_session(self):
        self.fill(1)
        self.consume_up_to(0, lambda value: time.sleep(7), session_timeout=3)
        self.assertEqual(self.committed(), 1)

    def test_shares_the_partitions_with_a_second_member(self):
        seen, stop, count = {"a": [], "b": []}, threading.Event(), 0
        self.addCleanup(stop.set)
        members = [self.threads.submit(self.direct.consume, self.topic, events.append, group=self.topic, client_id=name, stop=stop)
                   for name, events in seen.items()]
        while not all(seen.values()) or self.committed() < count:
            self.assertEqual([member.result() for member in members if member.done()], [])
            if not all(seen.values()):
                self.direct.publish(self.topic, count, partition=count % 2)
                count += 1
        self.assertEqual(sorted(event.value for event in seen["a"] + seen["b"]), list(range(count)))

    def test_requires_a_trusted_certificate_and_a_token(self):
        with self.assert_fails(code="tls_failed", retriable=False):
            Ottla(server.url, token=server.token).publish(self.topic, 1)
        with self.assert_fails(code="unauthenticated"):
            next(Ottla(server.url, token="wrong", tls=server.tls).stream(self.topic))

    def test_rejects_invalid_input_immediately(self):
        self.assertRaises(ValueError, Ottla, "localhost:8080")
        self.assertRaises(ValueError, Ottla, self.url, token="secret\n")
        self.assertRaises(ValueError, self.ottla.producer(self.topic).send, float("nan"))
