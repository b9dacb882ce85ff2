"""Tests resources, jobs, filters, transactions and tracing through `AsyncOttla`. qa/checks/libraries runs this file."""

import asyncio
import json
import logging
import random
import resource
import threading
import time
import unittest
from datetime import UTC, datetime, timedelta
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from uuid import UUID

from ottla import AsyncOttla, NewEvent, OttlaError, Rejected, use_trace_context
from ottla.testing import TemporaryServer


def setUpModule():
    global server
    for logger in "ottla", "asyncio":
        logging.getLogger(logger).setLevel(logging.ERROR)
    server = unittest.enterModuleContext(TemporaryServer())


def trace_of(n):
    return {"traceparent": f"00-{n + 1:032}-{1:016}-01", "tracestate": f"n={n}"}


async def until(condition):
    async with asyncio.timeout(120):
        while not condition():
            await asyncio.sleep(0.1)


def random_value(rng, depth):
    if depth == 0 or rng.random() < 0.3:
        return rng.choice([1, -2.5, True, "".join(rng.choices('"\\{}[],: 🫖', k=5))])
    values = [random_value(rng, depth - 1) for _ in range(rng.randrange(4))]
    return rng.choice([values, dict(zip(["value", "events", '"'], values))])


class Endpoint(BaseHTTPRequestHandler):
    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response_only(204)
        self.end_headers()


class BackendTest(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self):
        self.name = self._testMethodName
        self.results = f"{self.name}-results"
        self.stop = asyncio.Event()
        cluster = server.client.topics.create(self.name, partitions=1)["cluster"]
        self.ottla = await self.enterAsyncContext(AsyncOttla(server.url, cluster=cluster))
        await self.ottla.topics.create(self.results, partitions=1)

    async def fill(self, values, **fields):
        async with self.ottla.producer(self.name) as producer:
            futures = await asyncio.gather(*(producer.send(value, **fields) for value in values))
        return await asyncio.gather(*futures)

    def stored(self, topic):
        return server.client.request("GET", f"/events?topic={topic}&partition=0")["events"]

    async def error_of(self, call):
        with self.assertRaises(OttlaError) as caught:
            await call
        return caught.exception

    def test_has_every_method_of_the_blocking_client(self):
        def public_names(client):
            return {name for name in dir(client) if not name.startswith("_")}

        self.assertEqual(public_names(self.ottla), public_names(server.client))
        for name in public_names(server.client) & vars(server.client).keys():
            self.assertEqual(public_names(getattr(self.ottla, name)), public_names(getattr(server.client, name)))

    async def test_reads_and_erases_each_kind_of_key_by_its_published_value(self):
        keys = ["a b&c=+%/🫖", b"\x00\xff", UUID(int=7)]
        for key in [*keys, "other"]:
            await self.fill(range(3), key=key)

        for key in keys:
            first = await self.ottla.read(self.name, key=key, max_events=1)
            rest = await asyncio.to_thread(server.client.read, self.name, key=key, cursor=first.cursor)
            backwards = [event async for event in self.ottla.stream(self.name, key=key, order="newest")]
            values = [[event.value for event in events] for events in (first.events, rest.events, backwards)]
            self.assertEqual(values, [[0], [1, 2], [2, 1, 0]])
        started = await self.ottla.topics.erase(self.name, keys)
        erasure = await self.ottla.topics.wait_for_erasure(self.name, started["id"])

        self.assertEqual(erasure["erased_events"], 9)
        self.assertEqual([each async for each in self.ottla.topics.erasures(self.name)], [erasure])
        self.assertEqual([event.key for event in (await self.ottla.read(self.name)).events], ["other"] * 3)

    async def test_keys_are_encoded_and_decoded_with_a_schema(self):
        schemas = [{"subject": f"{self.name}-{part}", "schema": '{"type":"array","items":"int"}'} for part in ("key", "value")]
        await self.ottla.apply(json.dumps({"schemas": schemas}))
        await self.ottla.topics.alter(self.name, schema_validation="framed")

        await self.ottla.publish(self.name, [], key=[21])
        [decoded] = (await self.ottla.read(self.name)).events
        await self.ottla.publish(self.results, 1, key=decoded.key, key_schema_id=decoded.key_schema_id)

        [copy] = (await self.ottla.read(self.results)).events
        self.assertEqual((copy.key, copy.key_schema_id), ([21], decoded.key_schema_id))

    async def test_values_are_encoded_and_decoded_with_a_schema(self):
        await self.ottla.apply(json.dumps({"schemas": [{"subject": f"{self.name}-value", "schema": '"int"'}]}))
        await self.ottla.topics.alter(self.name, schema_validation="framed")

        with self.assertRaises(OttlaError) as raised:
            await self.ottla.publish(self.name, "text")
        await self.ottla.publish(self.name, 21)
        [decoded] = (await self.ottla.read(self.name)).events
        await self.ottla.publish(self.results, decoded.value, schema_id=decoded.schema_id)

        [raw] = (await self.ottla.read(self.results, raw=True)).events
        self.assertEqual((raised.exception.code, raised.exception.pointer), ("schema_violation", ""))
        self.assertEqual(raw.value, decoded.schema_id.to_bytes(5) + bytes([42]))

        taken = []

        async def handle(job):
            taken.append(job.value)
            self.stop.set()

        await self.ottla.queues.create(f"{self.name}-raw", topics=[self.name], start="earliest")
        await self.ottla.work(f"{self.name}-raw", handle, raw=True, stop=self.stop)
        self.assertEqual(taken, [raw.value])

    async def test_manages_each_kind_of_resource(self):
        for resources, settings, field, value in [
            (self.ottla.topics, {}, "retention_ms", 86_400_000),
            (self.ottla.queues, {"topics": [self.name], "start": "latest", "filter": "key == 'a'"}, "filter", None),
            (self.ottla.webhooks, {"topics": [self.name], "url": "http://127.0.0.1:9/"}, "paused", True),
            (self.ottla.incoming_webhooks, {"topic": self.name, "verification": "github", "secret": "s" * 20}, "key_from", "/user"),
        ]:
            for exist_ok in False, True:
                created = await resources.create("managed", exist_ok=exist_ok, **settings)
                self.assertEqual(resources.create.__annotations__["return"].__annotations__.keys() - created.keys(), set())
            self.assertEqual((await self.error_of(resources.create("managed", **settings))).status, 409)
            self.assertEqual((await resources.alter("managed", **{field: value}))[field], value)
            self.assertIn("managed", [resource["name"] async for resource in resources.list()])
            await resources.delete("managed")
            self.assertEqual((await self.error_of(resources.describe("managed"))).status, 404)
        for dry_run, unchanged in (True, 0), (False, 0), (False, 1):
            self.assertEqual((await self.ottla.apply("topics: [{name: declared}]", dry_run=dry_run))["unchanged"], unchanged)

    async def test_manages_a_schedule(self):
        schedules = self.ottla.schedules
        for _ in range(2):
            created = await schedules.create(self.name, self.name, cron="30 2 29 2 *", value={"n": 1}, time_zone="Europe/Berlin")
        self.assertEqual(created.keys(), schedules.create.__annotations__["return"].__annotations__.keys())
        other = {"cron": "0 0 29 2 *", "value": 2}
        self.assertEqual((await self.error_of(schedules.create(self.name, self.name, **other))).code, "schedule_exists")
        self.assertEqual(await schedules.create(self.name, self.name, **other, exist_ok=True), created)
        self.assertEqual((await schedules.alter(self.name, paused=True))["next_times"], [])

        event = await schedules.run_now(self.name)

        self.assertEqual([stored.value for stored in (await self.ottla.read(self.name, start="earliest")).events], [{"n": 1}])
        self.assertEqual([schedule["last_event"] async for schedule in schedules.list(topic=self.name)], [event])
        await schedules.delete(self.name)
        self.assertEqual((await self.error_of(schedules.describe(self.name))).code, "schedule_not_found")

    async def test_lists_and_changes_jobs(self):
        jobs = self.ottla.jobs
        tomorrow = datetime.now(UTC).replace(microsecond=0) + timedelta(days=1)
        await self.ottla.queues.create(self.name, [self.name])
        await self.fill(range(150), delay=3600)
        await self.ottla.publish(self.name, 150, id="a&b +", due_at=tomorrow)
        scheduled = [job async for job in jobs.list(self.name, {"state": "scheduled"})]
        self.assertEqual([job.value for job in scheduled], list(range(151)))

        await jobs.run_now(self.name, scheduled[0])
        await jobs.reschedule(self.name, scheduled[1], due_at=tomorrow)
        self.assertEqual((await jobs.cancel(self.name, "a&b +"))["jobs"], [{"topic": self.name, "partition": 0, "offset": 150}])

        changed = [(await jobs.describe(self.name, job))[0] for job in (scheduled[0], scheduled[1], "a&b +")]
        self.assertEqual([job.state for job in changed], ["ready", "scheduled", "cancelled"])
        self.assertEqual([job.outcome for job in changed], [None, None, "cancelled"])
        self.assertEqual([changed[1].due_at, scheduled[150].due_at], [tomorrow, tomorrow])

        receipt = await self.ottla.publish(self.name, "by receipt", delay=3600)
        self.assertEqual([job.value for job in await jobs.describe(self.name, receipt)], ["by receipt"])
        self.assertEqual([(await jobs.run_now(self.name, [receipt]))["count"], (await jobs.cancel(self.name, receipt))["count"]], [1, 1])

    async def test_selects_jobs_by_conditions_across_several_requests(self):
        jobs = self.ottla.jobs
        await self.ottla.queues.create(self.name, [self.name])
        await self.fill(range(1100), key="late", delay=3600)
        await self.fill(["timeout", "timeout", "invalid"])
        failures = []

        async def reject(job):
            failures.append(job)
            if len(failures) == 3:
                self.stop.set()
            raise Rejected(job.value)

        await self.ottla.work(self.name, reject, stop=self.stop)

        by_error = await jobs.count_by_error(self.name, {"state": "dead"})
        self.assertEqual(list(by_error.items()), [("Rejected: timeout", 2), ("Rejected: invalid", 1)])
        self.assertEqual(len(await jobs.describe(self.name, {"key": b"late", "filter": "value < 2"})), 2)
        self.assertEqual(await jobs.cancel(self.name, {"key": "late"}, dry_run=True), {"count": 1100, "skipped": 0, "jobs": []})
        self.assertEqual(len((await jobs.cancel(self.name, {"key": "late"}))["jobs"]), 1100)
        self.assertEqual((await jobs.redrive(self.name, {"error": "timeout"}))["count"], 2)
        self.assertEqual((await jobs.discard(self.name, {"all": True}))["count"], 1)
        self.assertEqual([job.value for job in await jobs.describe(self.name, {"all": True})], ["timeout", "timeout"])

    async def test_deletes_a_topic_with_unfinished_jobs_only_by_force(self):
        await self.ottla.queues.create(self.name, [self.name])
        await self.fill(range(2))

        with self.assertRaises(OttlaError) as raised:
            await self.ottla.topics.delete(self.name)
        await self.ottla.topics.delete(self.name, force=True)

        queue = await self.ottla.queues.describe(self.name)
        self.assertEqual([raised.exception.code, queue["status"], queue["expired"]], ["data_loss_not_allowed", "no_topic", 2])

    async def test_removes_the_jobs_of_a_queue_only_by_force(self):
        await self.ottla.queues.create(self.name, [self.name])
        await self.fill(range(2))

        async def reject(job):
            self.stop.set()
            raise Rejected("never")

        await self.ottla.work(self.name, reject, stop=self.stop)

        with self.assertRaises(OttlaError) as altered:
            await self.ottla.topics.alter(self.name, retention_ms=500_000)
        with self.assertRaises(OttlaError) as deleted:
            await self.ottla.queues.delete(self.name)
        await self.ottla.topics.alter(self.name, retention_ms=500_000, force=True)
        await self.ottla.queues.delete(self.name, force=True)

        self.assertEqual([altered.exception.code, deleted.exception.code], ["data_loss_not_allowed"] * 2)

    async def test_resends_the_events_that_an_earlier_filter_skipped(self):
        await self.ottla.queues.create(self.name, [self.name], filter="value > 9")
        await self.fill([0, 1, 2, 10])
        await until(lambda: server.client.queues.describe(self.name)["ready"] == 1)
        await self.ottla.queues.alter(self.name, filter="value > 0")

        jobs, since = self.ottla.jobs, datetime(2000, 1, 1, tzinfo=UTC)
        counted = await jobs.resend_range(self.name, since, filter="value == 2", except_filter="value > 9", dry_run=True)
        resent = await jobs.resend_range(self.name, since, except_filter="value > 9")

        self.assertEqual(counted["count"], 1)
        self.assertEqual(resent, {"count": 2, "pending": 0, "cancelled": 0, "maybe_cancelled": 0})
        self.assertEqual((await jobs.resend(self.name, {"topic": self.name, "partition": 0, "offset": 1}))["pending"], 1)

    async def test_clears_a_key_and_redrives_it(self):
        await self.ottla.queues.create(self.name, [self.name], order="key")
        await self.fill(range(3), key=b"\xff")
        await until(lambda: server.client.queues.describe(self.name)["blocked"] == 2)

        self.assertEqual(await self.ottla.jobs.clear_key(self.name, b"\xff"), {"dead": 3, "complete": True})
        dead = [job async for job in self.ottla.jobs.list(self.name, {"state": "dead"})]
        self.assertEqual([(await self.ottla.jobs.redrive(self.name, some))["count"] for some in ([], dead[:1])], [0, 1])
        self.assertEqual((await self.ottla.jobs.redrive(self.name, {"all": True}))["count"], 2)

    async def test_tests_a_webhook_and_resends_events(self):
        endpoint = self.enterContext(ThreadingHTTPServer(("127.0.0.1", 0), Endpoint))
        threading.Thread(target=endpoint.serve_forever, args=[0.05]).start()
        self.addCleanup(endpoint.shutdown)
        webhooks = self.ottla.webhooks
        await webhooks.create(self.name, [self.name], f"http://127.0.0.1:{endpoint.server_port}/")
        await self.fill(range(60))
        await self.ottla.publish(self.name, 60, id="last")
        await until(lambda: len(list(server.client.webhooks.attempts(self.name, outcome="succeeded"))) == 61)

        [attempt] = [attempt async for attempt in webhooks.attempts(self.name, event="last", outcome="succeeded")]
        self.assertEqual((await webhooks.test(self.name))["status"], 204)
        await webhooks.alter(self.name, paused=True)
        self.assertEqual(await webhooks.resend(self.name, attempt), {"count": 1, "pending": 0, "cancelled": 0, "maybe_cancelled": 0})
        resent = await webhooks.resend_range(self.name, datetime(2000, 1, 1, tzinfo=UTC))
        self.assertEqual(resent, {"count": 60, "pending": 1, "cancelled": 0, "maybe_cancelled": 0})

    async def test_filters_reads_and_streams(self):
        await self.fill([{"n": "five"}, {"n": 5}, {"n": 1}, {"n": 6}])
        page = await self.ottla.read(self.name, filter="value.n > 2", max_events=1)
        self.assertEqual(([event.offset for event in page.events], page.filter_errors, page.cluster), ([1], 1, "main"))
        self.assertEqual((await anext(self.ottla.stream(self.name, filter="value.n > 2", cursor=page.cursor))).offset, 3)

        error = await self.error_of(self.ottla.read(self.name, filter="key == absent"))
        self.assertEqual((error.code, error.column), ("invalid_filter", 8))
        self.assertRaises(TypeError, server.client.consume, self.name, print, group="g", filtre="true")

    async def test_continues_after_the_cursor_of_any_event(self):
        await self.fill(range(3))
        streamed = await anext(self.ottla.stream(self.name))
        second, _ = (await self.ottla.read(self.name, cursor=streamed.cursor)).events
        self.assertEqual([streamed.value, second.value, next(server.client.stream(self.name, cursor=second.cursor)).value], [0, 1, 2])

    async def test_publishes_while_a_thousand_reads_wait(self):
        _, hard_limit = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (hard_limit, hard_limit))
        thread_count = threading.active_count()
        reads = [asyncio.create_task(self.ottla.read(self.name, wait=20)) for _ in range(1000)]
        await asyncio.sleep(0)

        await self.ottla.publish(self.name, "news")

        # A publish that had to wait for a read would come too late for that one.
        self.assertEqual([[event.value for event in page.events] for page in await asyncio.gather(*reads)], [["news"]] * 1000)
        self.assertLess(threading.active_count(), thread_count + 10)

    async def test_preserves_the_text_of_values(self):
        rng = random.Random(1)
        texts = ["0.12345678901234567890123"] + [json.dumps(random_value(rng, 4), ensure_ascii=False) for _ in range(200)]
        await self.fill([text.encode() for text in texts] + [b"{", None], key="value")

        read = [(event.raw_value, event.value) for event in (await self.ottla.read(self.name)).events]
        self.assertEqual(read, [(text, json.loads(text)) for text in texts] + [(None, b"{"), (None, None)])

    async def test_commits_a_transaction_once_or_not_at_all(self):
        events = [NewEvent(self.name, 1), NewEvent(self.results, 2)]
        for n in 0, 1:
            with use_trace_context(trace_of(n)):
                self.assertEqual((await self.ottla.transaction(events, id="once")).repeated, n > 0)
        self.assertIs((await self.error_of(self.ottla.transaction([*events, NewEvent("absent", 3)]))).may_be_appended, False)

        stored = [(event["value"], event["headers"]) for event in self.stored(self.name) + self.stored(self.results)]
        self.assertEqual(stored, [(1, trace_of(0)), (2, trace_of(0))])

    async def test_transforms_each_event_once_despite_an_evicted_member(self):
        await self.fill(range(31))
        seen = []

        async def convert(event):
            seen.append(event.value)
            if len(seen) == 12:
                [member] = (await self.ottla.request("GET", f"/consumer?group={self.name}"))["consumers"]
                await self.ottla.request("DELETE", f"/consumer/{member['consumer_id']}")
            if event.value == 30:
                self.stop.set()
            return [NewEvent(self.results, event.value)]

        await self.ottla.transform(self.name, convert, group=self.name, filter="value > 0", max_events=5, stop=self.stop)

        self.assertEqual([event["value"] for event in self.stored(self.results)], list(range(1, 31)))

    async def test_reports_where_a_transformation_fails_and_commits_no_event_whose_results_it_discards(self):
        await self.fill(range(4))

        async def convert(event):
            return [NewEvent(self.results, 1 // (event.value - 2))]

        async def run(max_events):
            with self.assertRaises(ZeroDivisionError):
                await self.ottla.transform(self.name, convert, group=self.name, filter="value != 1", max_events=max_events)
            [progress] = (await self.ottla.request("GET", f"/group/{self.name}"))["partitions"]
            return progress["committed"] or 0, progress["failure"]["offset"]

        self.assertEqual([await run(10), await run(1)], [(0, 2), (2, 2)])
        self.assertEqual(len(self.stored(self.results)), 1)

    async def test_gives_results_of_concurrent_handlers_their_own_traces(self):
        await self.ottla.queues.create(self.name, [self.name])
        for n in range(3):
            async with AsyncOttla(server.url, trace_context=lambda: trace_of(n)) as traced:
                await traced.publish(self.name, n)
        all_started = asyncio.Barrier(3)

        async def handle(job):
            await all_started.wait()
            self.stop.set()
            await self.ottla.publish(self.results, job.value)

        await self.ottla.work(self.name, handle, concurrency=3, stop=self.stop)

        traces = {event.value: event.trace_context for event in (await self.ottla.read(self.results)).events}
        self.assertEqual(traces, {n: trace_of(n) for n in range(3)})

    async def test_does_not_start_a_job_that_timed_out_while_the_event_loop_was_blocked(self):
        await self.ottla.queues.create(self.name, [self.name], order="key", time_limit_ms=1000, max_deliveries=1)
        await self.fill(range(3), key="k")
        started = []

        async def handle(job):
            started.append(job.value)
            while server.client.queues.describe(self.name)["dead"] < 3:
                time.sleep(0.1)
            self.stop.set()

        async with asyncio.timeout(120):
            await self.ottla.work(self.name, handle, stop=self.stop)

        self.assertNotIn(1, started[1:])

    async def test_renews_a_lease_while_the_event_loop_is_blocked(self):
        await self.ottla.queues.create(self.name, [self.name], lease_ms=3000, retry_backoff_ms=0)
        await self.fill([1])
        taken = []

        async def handle(job):
            self.stop.set()
            taken.append(server.client.request("POST", f"/queue/{self.name}/take", {"wait_ms": 4000})["events"])

        await self.ottla.work(self.name, handle, stop=self.stop)

        self.assertEqual(taken, [[]])
