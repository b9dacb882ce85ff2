"""Tests both Python clients against stub servers, without Ottla. qa/checks/libraries runs this file, with retries.md beside it."""

import asyncio
import inspect
import itertools
import logging
import math
import os
import queue
import random
import signal
import socket
import sqlite3
import threading
import time
import warnings
from contextlib import closing
from datetime import UTC, date, datetime
from decimal import Decimal
from email.utils import formatdate
from pathlib import Path
from unittest.mock import create_autospec, patch
from uuid import UUID

from ottla import AsyncOttla, NewEvent, Ottla, testing
from stub_case import StubTest
from stub_server import NO_RESPONSE, TIMEOUT, Reply, StubServer, event, problem

UNAUTHENTICATED = problem(401, "unauthenticated")


class RangeTest(StubTest):
    def reply_with_pages(self, *pages):
        self.server.reply_with(*({"cluster": "main", "events": [], "cursor": "c"} | page for page in pages), problem(400, "past_end"))

    def test_stream_with_until_ends_with_the_first_page_that_has_not_ended_early(self):
        async def collect():
            return [each async for each in AsyncOttla(self.server.url).stream("t", start="2026-01-01", until="2026-02-01")]

        for stream in lambda: self.ottla.stream("t", start="2026-01-01", until="2026-02-01"), lambda: asyncio.run(collect()):
            early = {"scan_limit_reached": True}
            self.reply_with_pages(early, early | {"events": [event(0, value=1)]}, {"events": [event(1, value=2)]})
            self.assertEqual([each.value for each in stream()], [1, 2])
        self.assertEqual(len(self.server.requests_to("from=2026-01-01&until=2026-02-01")), 6)

    def test_pages_and_streams_warn_of_deleted_events(self):
        async def read_and_stream():
            ottla = AsyncOttla(self.server.url)
            await ottla.read("t")
            async for _ in ottla.stream("t"):
                break

        numbers = itertools.count()

        def respond(request):
            page = {"cluster": "main", "events": [event(6, value=6)], "cursor": "c"}
            return NO_RESPONSE if "cursor=" in request.path else page | {"skipped": [{"from": next(numbers), "to": 6}]}

        self.server.respond = respond

        self.ottla.read("t")
        next(self.ottla.stream("t"))
        asyncio.run(read_and_stream())

        self.log.until("'from': 3")
        self.assertEqual(len(self.log.containing("were deleted before they were read")), 4)


class KeyTest(StubTest):
    def test_backward_stream_continues_past_empty_pages_that_are_not_the_end(self):
        pages = [{"scan_limit_reached": True}, {"skipped": [{"partition": 0}]}, {"events": [event(0, value=1)]}, {}]
        self.server.reply_with(*({"cluster": "main", "events": [], "cursor": "c"} | page for page in pages))

        self.assertEqual([each.value for each in self.ottla.stream("t", key="k", order="newest")], [1])
        self.assertEqual(len(self.server.requests), 4)

    def test_missing_or_ambiguous_key_selects_nothing(self):
        for key in None, 7, {"id": 7}:
            self.assertRaises(TypeError, self.ottla.read, "t", key=key)
            self.assertRaises(TypeError, self.ottla.topics.erase, "t", [key])
        self.assertRaises(TypeError, self.ottla.topics.erase, "t", "u42")

        self.assertEqual(self.server.requests, [])

    def test_requests_an_erasure_once_and_waits_through_failures(self):
        running = {"erased_events": 0, "state": "running"}
        unavailable = problem(503, "no_leader", retriable=True)
        self.server.reply_with(unavailable, unavailable, running, running | {"state": "completed"})

        with self.assert_fails(code="no_leader"):
            self.ottla.topics.erase("t", ["k"])

        self.assertEqual(self.ottla.topics.wait_for_erasure("t", "e")["state"], "completed")
        self.server.respond = lambda request: running
        self.assertRaises(TimeoutError, self.ottla.topics.wait_for_erasure, "t", "e", timeout=0)
        self.server.respond = lambda request: running | {"state": "partial"}
        with self.assert_fails(code="erasure_partial"):
            self.ottla.topics.wait_for_erasure("t", "e", timeout=60)


class RetryTest(StubTest):
    def test_treats_each_response_as_the_specification_says(self):
        table = [line for line in Path("retries.md").read_text().splitlines() if line.startswith("| `")]
        self.assertGreater(len(table), 15)
        clients = {
            "blocking": lambda: self.ottla.publish("t", 1),
            "asyncio": lambda: asyncio.run(AsyncOttla(self.server.url).publish("t", 1)),
        }
        for line, (name, publish) in itertools.product(table, clients.items()):
            case, status, content_type, body, code, retried, may_be_appended = (cell.strip(" `") for cell in line.split("|")[1:-1])
            with self.subTest(case, client=name):
                self.log.messages.clear()
                self.server.reply_with(Reply(int(status), body, content_type, {"Location": "/elsewhere"}), problem(400, "final"))

                with self.assert_fails(code="final" if retried == "yes" else code, may_be_appended=may_be_appended == "true"):
                    publish()

                if retried == "yes":
                    self.log.until(code)
        self.assertEqual(self.server.requests_to("elsewhere"), [])

    def test_takes_no_page_of_a_gateway_for_a_result(self):
        page = {"status": "maintenance"}
        for call, result in [
            (lambda: self.ottla.transaction([NewEvent("t", 1)]), {"committed": True}),
            (lambda: self.ottla.read("t"), {"cluster": "main", "events": [], "cursor": "c"}),
            (lambda: self.ottla.topics.alter("t", partitions=2), {"name": "t"}),
            (lambda: list(self.ottla.queues.list()), {"queues": []}),
            (lambda: self.ottla.jobs.cancel("q", "id"), {"count": 0, "skipped": 0, "next_cursor": None}),
            (lambda: self.ottla.apply(""), {"changes": []}),
        ]:
            self.server.requests.clear()
            self.server.reply_with(page, result)
            call()
            self.assertEqual(len(self.server.requests), 2)
        self.server.reply_with(page)
        with self.assert_fails(code="bad_response"):
            self.ottla.topics.delete("t")

    def test_knows_that_a_request_without_a_connection_has_appended_nothing(self):
        refusing = self.enterContext(socket.socket())
        refusing.bind(("127.0.0.1", 0))
        urls = f"http://127.0.0.1:{refusing.getsockname()[1]},{self.server.url}"
        self.server.respond = lambda request: problem(404, "topic_not_found")
        for publish in lambda: Ottla(urls).publish("t", 1), lambda: asyncio.run(AsyncOttla(urls).publish("t", 1)):
            with self.assert_fails(code="topic_not_found", may_be_appended=False):
                publish()
        with patch("socket.getaddrinfo", side_effect=socket.gaierror), self.assert_fails(code="no_response", may_be_appended=False):
            Ottla("http://ottla.localhost").request("GET", "/topic")

    def test_counts_a_broken_connection_even_if_aiohttp_then_fails_to_open_another(self):
        listener = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        call = self.threads.submit(Ottla(f"http://127.0.0.1:{listener.getsockname()[1]}").request, "DELETE", "/topic/t")
        with listener.accept()[0] as connection:
            listener.close()
            connection.recv(1)
        self.assertTrue(call.exception(TIMEOUT).may_be_appended)

    def test_logs_the_first_failure_and_each_change_of_its_cause(self):
        self.server.reply_with(*[problem(503, "first_cause", True)] * 2, problem(503, "second_cause", True))
        self.ottla.publish("t", 1)
        self.log.until("second_cause")
        self.assertEqual(len(self.log.containing("first_cause")), 1)

    def test_waits_as_long_as_retry_after_says(self):
        for header in lambda: "1", lambda: formatdate(time.time() + 2, usegmt=True):
            started = time.monotonic()
            self.server.reply_with(Reply(503, headers={"Retry-After": header()}))
            self.ottla.publish("t", 1)
            self.assertGreaterEqual(time.monotonic() - started, 1)

    def test_does_not_apply_retry_after_to_another_node(self):
        other = self.enterContext(StubServer())
        self.server.reply_with(Reply(503, headers={"Retry-After": "60"}))
        Ottla(f"{self.server.url},{other.url}", timeout=50).publish("t", 1)
        self.assertEqual(other.values, [1])

    def test_repeats_the_timestamp_of_an_event_with_an_id_so_that_it_replaces_no_cancelled_job(self):
        self.server.reply_with(Reply(502))
        self.ottla.publish("t", 1, id="a")
        first, retry = (request.body["events"][0]["timestamp"] for request in self.server.requests)
        self.assertEqual(first, retry)

    def test_continues_a_resend_when_the_queue_has_space_again(self):
        first, last = {"count": 1000, "pending": 0, "next_cursor": "a-1000"}, {"count": 5, "pending": 0, "next_cursor": None}
        self.server.reply_with(first, problem(429, "too_many_queues"), last)
        self.assertEqual(self.ottla.webhooks.resend_range("hook", datetime.now(UTC))["count"], 1005)

    def test_sends_its_name_and_version(self):
        self.ottla.publish("t", 1)
        self.assertRegex(self.server.requests[0].headers["User-Agent"], r"^ottla-python/\d+\.\d+\.\d+\w*$")


class DeadlineTest(StubTest):
    def test_ends_each_kind_of_call_at_its_timeout(self):
        self.server.respond = lambda request: NO_RESPONSE
        ottla = Ottla(self.server.url, timeout=0.1)
        for call in [
            lambda: ottla.publish("t", 1),
            lambda: ottla.producer("t").send(1).result(),
            lambda: ottla.transaction([NewEvent("t", 1)]),
            lambda: ottla.read("t"),
            lambda: ottla.topics.delete("t"),
        ]:
            # Shorter than the 30 seconds after which an attempt ends anyway.
            self.assertEqual(self.threads.submit(call).exception(25).code, "no_response")

    def test_adds_the_wait_of_a_read_to_its_timeout(self):
        self.server.respond = lambda request: NO_RESPONSE
        started = time.monotonic()
        with self.assert_fails(code="no_response"):
            Ottla(self.server.url, timeout=0.01).read("t", wait=0.3)
        self.assertGreaterEqual(time.monotonic() - started, 0.3)

    def test_aborts_the_request_of_a_cancelled_task(self):
        self.server.respond = lambda request: NO_RESPONSE
        ottla = AsyncOttla(self.server.url)

        async def cancel(call):
            task = asyncio.ensure_future(call())
            await asyncio.to_thread(self.server.until, lambda: self.server.requests)
            task.cancel()
            await asyncio.to_thread(self.server.until, lambda: self.server.requests[0].is_aborted)

        for call in lambda: ottla.publish("t", 1), lambda: ottla.topics.describe("t"), lambda: anext(ottla.stream("t")):
            self.server.requests.clear()
            asyncio.run(cancel(call))
            self.assertEqual(len(self.server.requests), 1)

    def test_aborts_the_request_of_an_interrupted_call(self):
        def interrupt(request):
            signal.pthread_kill(threading.main_thread().ident, signal.SIGUSR1)
            return NO_RESPONSE

        self.addCleanup(signal.signal, signal.SIGUSR1, signal.signal(signal.SIGUSR1, signal.default_int_handler))
        self.server.respond = interrupt
        self.assertRaises(KeyboardInterrupt, self.ottla.publish, "t", 1)
        self.server.until(lambda: self.server.requests[0].is_aborted)

    def test_ends_a_stream_at_a_stop_without_waiting_for_its_poll(self):
        self.server.respond = lambda request: self.stop.set() or NO_RESPONSE
        self.assertEqual(self.threads.submit(list, self.ottla.stream("t", stop=self.stop)).result(25), [])


class TokenTest(StubTest):
    def test_calls_the_function_again_once_for_all_requests_with_a_rejected_token(self):
        numbers, all_arrived = itertools.count(), threading.Barrier(4)
        ottla = Ottla(self.server.url, token=lambda: f"token-{next(numbers)}")

        def reject_first_token(request):
            if request.headers["Authorization"] == "Bearer token-0":
                all_arrived.wait(TIMEOUT)
                return UNAUTHENTICATED

        self.server.respond = reject_first_token
        list(self.threads.map(lambda n: ottla.publish("t", n), range(4)))
        ottla.publish("t", 4)

        self.assertEqual([sorted(self.server.values), next(numbers)], [[0, 1, 2, 3, 4], 2])

    def test_repeats_a_single_request_once_and_then_calls_the_rejection_retriable(self):
        self.server.respond = lambda request: UNAUTHENTICATED
        with self.assert_fails(code="unauthenticated", retriable=True):
            Ottla(self.server.url, token=lambda: "token").request("GET", "/topic")
        self.assertEqual(len(self.server.requests), 2)

    def test_calls_the_function_again_after_the_401_of_a_gateway(self):
        tokens = iter(["expired", "valid"])
        ottla = Ottla(self.server.url, token=lambda: next(tokens))
        self.server.reply_with(Reply(401))
        with self.assert_fails(code="bad_response", retriable=True, may_be_appended=True):
            ottla.request("GET", "/topic")
        ottla.publish("t", 1)
        self.assertEqual([request.headers["Authorization"] for request in self.server.requests], ["Bearer expired", "Bearer valid"])

    def test_retries_a_function_that_fails_or_returns_no_token(self):
        results = iter([lambda: 1 / 0, lambda: "secret\n", lambda: "valid"])
        Ottla(self.server.url, token=lambda: next(results)()).publish("t", 1)

        self.log.until("token_failed")
        self.assertEqual([request.headers["Authorization"] for request in self.server.requests], ["Bearer valid"])
        self.assertEqual(self.log.containing("secret"), [])

    def test_does_not_wait_for_the_function_beyond_the_timeout(self):
        with self.assert_fails(code="token_failed", may_be_appended=False):
            Ottla(self.server.url, token=self.stop.wait, timeout=1).publish("t", 1)

    def test_rejects_a_coroutine_function(self):
        self.assertRaisesRegex(TypeError, "coroutine", AsyncOttla, self.server.url, token=asyncio.sleep)


class ProxyTest(StubTest):
    def use_environment(self, **variables):
        others = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
        self.enterContext(patch.dict(os.environ, others | variables, clear=True))

    def test_sends_requests_to_the_proxy_with_its_credentials(self):
        for name in "HTTP_PROXY", "http_proxy":
            self.use_environment(**{name: self.server.url.replace("//", "//ada:p%40ss@")})
            Ottla("http://ottla.invalid:8080", token="token", timeout=20).publish("t", 1)

        sent = [(each.path, each.headers["Proxy-Authorization"], each.headers["Authorization"]) for each in self.server.requests]
        self.assertEqual(sent, [("http://ottla.invalid:8080/events?topic=t", "Basic YWRhOnBAc3M=", "Bearer token")] * 2)

    def test_reaches_loopback_and_excluded_hosts_directly(self):
        self.use_environment(HTTP_PROXY="proxy.invalid:3128", NO_PROXY="other.invalid, .example.invalid")
        self.enterContext(patch("socket.getaddrinfo", return_value=socket.getaddrinfo("127.0.0.1", self.server.server_port)[:1]))
        for host in "127.0.0.1", "localhost", "ottla.example.invalid":
            Ottla(f"http://{host}:{self.server.server_port}").publish("t", 1)
        self.assertEqual([request.path for request in self.server.requests], ["/events?topic=t"] * 3)

    def test_names_the_proxy_in_errors_but_not_its_password(self):
        address = f"127.0.0.1:{self.server.server_port}"
        self.use_environment(HTTP_PROXY=f"http://ada:secret@{address}", HTTPS_PROXY=f"http://ada:secret@{address}")
        self.server.respond = lambda request: Reply(407)
        for scheme in "http", "https":
            with self.assert_fails(retriable=True) as caught:
                Ottla(f"{scheme}://ottla.invalid").request("GET", "/topic")
            self.assertIn(f"proxy {address}", str(caught.exception))
            self.assertNotIn("secret", str(caught.exception))

        self.use_environment(HTTP_PROXY="socks5://ada:secret@host")
        self.assertRaisesRegex(ValueError, "^HTTP_PROXY must(?!.*secret)", Ottla, "http://ottla.invalid")


class ValueTest(StubTest):
    def test_sends_times_uuids_and_decimals_as_strings(self):
        value = [datetime(2030, 1, 31, 12, tzinfo=UTC), date(2030, 1, 31), UUID(int=1), Decimal("0.10")]
        self.ottla.publish("t", value)
        self.ottla.transaction([NewEvent("t", value)])
        self.assertEqual(self.server.values, [["2030-01-31T12:00:00+00:00", "2030-01-31", str(UUID(int=1)), "0.10"]] * 2)
        self.assertRaisesRegex(TypeError, "set", self.ottla.publish, "t", {1})

    def test_rejects_numbers_that_are_not_finite_before_it_sends_anything(self):
        ottla = self.ottla
        self.server.respond = lambda request: problem(400, "invalid_request")
        calls = [
            lambda number: ottla.publish("t", {"a": [number]}),
            lambda number: ottla.publish("t", Decimal(number)),
            lambda number: ottla.publish("t", 1, delay=number),
            lambda number: ottla.producer("t").send(1, partition=number),
            lambda number: ottla.producer("t", linger=number),
            lambda number: ottla.producer("t").close(timeout=number),
            lambda number: ottla.transaction([NewEvent("t", number)]),
            lambda number: ottla.read("t", wait=number),
            lambda number: ottla.read("t", max_events=number),
            lambda number: ottla.consume("t", print, group="g", session_timeout=number),
            lambda number: ottla.consume("t", print, group="g", max_events=number),
            lambda number: ottla.topics.create("t", retention_hours=number),
            lambda number: ottla.jobs.reschedule("q", "id", delay=number),
            lambda number: ottla.request("POST", "/topic", {"partitions": number}),
            lambda number: Ottla(self.server.url, timeout=number),
        ]
        for (index, call), number in itertools.product(enumerate(calls), [math.nan, math.inf, -math.inf]):
            with self.subTest(call=index, number=number):
                self.assertRaises(ValueError, call, number)
        self.assertEqual(self.server.requests, [])

    def test_rejects_a_path_that_would_change_the_host(self):
        self.assertRaisesRegex(ValueError, "slash", self.ottla.request, "GET", "@other.invalid/")

    def test_sends_a_large_body_without_a_warning(self):
        with warnings.catch_warnings():
            warnings.filterwarnings("error", module="aiohttp")
            self.ottla.publish("t", "x" * (2 << 20))
        self.assertEqual(len(self.server.values[0]), 2 << 20)


class ProducerTest(StubTest):
    def test_logs_the_first_failure_of_each_kind(self):
        producer = self.ottla.producer("t", linger=0)
        for code in "first_kind", "first_kind", "second_kind":
            self.server.reply_with(problem(404, code))
            producer.send(1).exception()
        self.log.until("second_kind")
        self.assertEqual(len(self.log.containing("first_kind")), 1)

    def test_raises_a_failure_in_every_flush_that_waits_for_it(self):
        async def flush_concurrently():
            ottla = AsyncOttla(self.server.url)
            producer = ottla.producer("t", linger=3600)
            await producer.send(1)
            flushes = [asyncio.create_task(producer.flush()) for _ in range(3)]
            await asyncio.sleep(0)
            await ottla.producer("other").flush()  # Calls start in order, so all flushes are waiting after this one.
            self.stop.set()
            results = await asyncio.gather(*flushes, return_exceptions=True)
            return [getattr(result, "code", None) for result in results], await producer.flush()

        self.server.respond = lambda request: self.stop.wait(TIMEOUT) and problem(404, "topic_not_found")
        self.assertEqual(asyncio.run(flush_concurrently()), (["topic_not_found"] * 3, None))

    def test_fails_the_remaining_events_at_the_timeout_of_a_close(self):
        self.server.reply_with(NO_RESPONSE)
        producer = Ottla(self.server.url, timeout=3600).producer("t", linger=0)
        in_flight = producer.send(1)
        self.server.until(lambda: self.server.requests)
        waiting = producer.send(2)

        with self.assert_fails(code="no_response"):
            producer.close(timeout=0)

        self.assertEqual([future.exception(0).may_be_appended for future in (in_flight, waiting)], [True, False])
        self.server.until(lambda: self.server.requests[0].is_aborted)
        producer.send(3)
        producer.close(timeout=TIMEOUT)
        self.assertEqual(self.server.values, [3])

    def test_keeps_the_smaller_batch_size_after_a_413(self):
        self.server.respond = lambda request: Reply(413) if len(request.body["events"]) > 4 else None
        producer = self.ottla.producer("t", linger=3600)
        for _ in range(2):
            self.server.requests.clear()
            with producer:
                for n in range(8):
                    producer.send(n)
        self.assertEqual([len(request.body["events"]) for request in self.server.requests], [4, 4])
        self.assertEqual(self.server.values, [*range(8)] * 2)

    def test_lets_a_callback_send_and_publish_but_not_flush(self):
        producer, errors = self.ottla.producer("t", linger=3600, buffer_bytes=20), queue.SimpleQueue()

        def callback(future):
            self.ottla.publish("t", 2)
            producer.send(3)
            try:
                producer.flush()
            except RuntimeError as error:
                errors.put(error)

        producer.send(1).add_done_callback(callback)
        self.threads.submit(producer.flush)

        self.assertIn("callback", str(errors.get(timeout=TIMEOUT)))
        producer.flush()
        self.assertEqual(self.server.values, [1, 2, 3])

    def test_drops_the_event_of_a_send_that_is_cancelled_while_it_waits_for_space(self):
        async def send():
            async with AsyncOttla(self.server.url).producer("t", buffer_bytes=20) as producer:
                await producer.send(1)
                waiting = asyncio.create_task(producer.send(2))
                await asyncio.sleep(0)
                waiting.cancel()
                await asyncio.wait([waiting])
                self.stop.set()
                await producer.send(3)

        self.server.respond = lambda request: self.stop.wait(TIMEOUT) and None
        asyncio.run(send())
        self.assertEqual(self.server.values, [1, 3])

    def test_stores_each_event_once_and_in_order_for_random_sends_flushes_and_failures(self):
        seed = os.environ.get("OTTLA_SEED", "1")
        faults = random.Random(seed)
        self.server.respond = lambda request: problem(503, "no_leader", True) if faults.random() < 0.05 else None
        producer = self.ottla.producer("t", linger=0.001, batch_bytes=200, buffer_bytes=600)

        def send(thread):
            choices, futures = random.Random(f"{seed}-{thread}"), []
            for n in range(150):
                futures.append(producer.send([thread, n]))
                if choices.random() < 0.05:
                    producer.flush()
                    self.assertTrue(all(future.done() for future in futures), seed)
            futures[-1].result(TIMEOUT)

        list(self.threads.map(send, range(4)))
        self.assertEqual(sorted(self.server.values, key=lambda value: value[0]), [[t, n] for t in range(4) for n in range(150)], seed)

    def test_lets_a_log_handler_publish(self):
        class Shipper(logging.Handler):
            def emit(handler, record):
                if "shipped" in record.getMessage():
                    self.ottla.publish("t", "log")

        logging.getLogger("ottla").addHandler(Shipper())
        self.server.reply_with(problem(503, "shipped", True))
        self.ottla.publish("t", "event")
        self.server.until(lambda: sorted(self.server.values) == ["event", "log"])


class ProducerLimitTest(StubTest):
    """The clock advances by ten seconds with each rejection, so that three of them exceed the timeout."""

    def setUp(self):
        super().setUp()
        self.enterContext(patch("ottla._transport._DEFAULT_TIMEOUT", 29))
        self.ottla = Ottla(self.server.url)
        monotonic = time.monotonic
        self.ahead = 0
        self.enterContext(patch("time.monotonic", lambda: monotonic() + self.ahead))

    def refuse(self, code):
        self.ahead += 10
        return problem(429, code, retriable=True)

    def reply_in_turn(self, *replies):
        """Like `reply_with`, but a string is a rejection with that code."""
        remaining = iter(replies)
        self.server.respond = lambda request: self.refuse(reply) if isinstance(reply := next(remaining, None), str) else reply

    def test_delays_a_transaction_unless_it_may_be_committed(self):
        rejections = ["too_many_producers"] * 3
        self.reply_in_turn(*rejections, {"committed": True}, Reply(502), *rejections)
        self.ottla.transaction([NewEvent("t", 1)])
        with self.assert_fails(may_be_appended=True):
            self.ottla.transaction([NewEvent("t", 1)])

    def test_fails_a_call_at_a_timeout_that_was_set(self):
        ottla = Ottla(self.server.url, timeout=29)
        # The timeout ends between the attempts, when the retry is logged.
        self.enterContext(patch("ottla._transport.warn", lambda *_: setattr(self, "ahead", self.ahead + 30)))
        self.reply_in_turn("too_many_producers", problem(400, "too_late", retriable=False))
        with self.assert_fails(code="too_many_producers", may_be_appended=False):
            ottla.transaction([NewEvent("t", 1)])

    def test_ends_the_wait_at_the_timeout_of_a_close(self):
        self.server.respond = lambda request: problem(429, "too_many_producers", retriable=True)
        producer = self.ottla.producer("t", linger=0)
        producer.send(1, id="1")
        self.log.until("too_many_producers")
        with self.assert_fails(code="no_response"):
            producer.close(timeout=0)


class WorkerTest(StubTest):
    def test_keeps_the_handler_on_the_calling_thread_when_the_queue_gets_a_time_limit(self):
        def job(offset, **limit):
            return {"lost": [], "lease_ms": 600_000, "events": [event(offset, lease=f"lease-{offset}", delivery=1)], **limit}

        database = self.enterContext(closing(sqlite3.connect(":memory:")))
        offsets = []

        def handle(job):
            if job.offset == 1:
                self.stop.set()
            offsets.extend(database.execute("SELECT ?", [job.offset]).fetchone())

        self.server.reply_with(job(0), job(1, time_limit_ms=600_000), {"lost": []})
        self.ottla.work("q", handle, stop=self.stop)

        self.assertEqual([offsets, self.server.requests[-1].body], [[0, 1], {"accept": ["lease-1"]}])


class InterfaceTest(StubTest):
    def test_has_methods_that_can_be_mocked_and_overridden(self):
        ottla = AsyncOttla(self.server.url)
        for owner in ottla, ottla.topics, ottla.queues, ottla.jobs, ottla.webhooks, ottla.incoming_webhooks, ottla.schedules:
            self.assertEqual([name for name, value in vars(owner).items() if callable(value)], [])
        mock = create_autospec(AsyncOttla, instance=True)
        asyncio.run(mock.publish("t", 1, key="k"))
        mock.publish.assert_awaited_once_with("t", 1, key="k")

    def test_has_the_same_parameters_in_both_clients(self):
        def parameters(owner):
            methods = {name: method for name, method in inspect.getmembers(owner, inspect.ismethod) if not name.startswith("_")}
            signatures = {name: inspect.signature(method).parameters.values() for name, method in methods.items()}
            return {name: [(p.name, p.kind, p.default) for p in each if p.name != "stop"] for name, each in signatures.items()}

        ottla = AsyncOttla(self.server.url)
        self.assertEqual(parameters(ottla), parameters(self.ottla))
        for name in "topics", "queues", "jobs", "webhooks", "incoming_webhooks", "schedules":
            self.assertEqual(parameters(getattr(ottla, name)), parameters(getattr(self.ottla, name)))

    def test_blocks_inside_a_running_event_loop_as_in_a_notebook(self):
        async def cell():
            self.ottla.publish("t", 1)
            self.ottla.producer("t").send(2).result()

        asyncio.run(cell())
        self.assertEqual(self.server.values, [1, 2])

    def test_rejects_an_unset_condition_and_a_listing_that_is_still_being_fetched(self):
        for jobs in {"state": "dead", "error": None}, None, self.ottla.jobs.list("q", {"state": "dead"}):
            with self.assertRaises(TypeError):
                self.ottla.jobs.redrive("q", jobs)
        self.assertEqual(self.server.requests, [])

    def test_creates_events_and_jobs_for_unit_tests(self):
        created = testing.create_event({"day": date(2030, 1, 31)}, key="ada")
        self.assertEqual([created.key, created.value, created.raw_value], ["ada", {"day": "2030-01-31"}, '{"day":"2030-01-31"}'])

        results = [NewEvent("results", 1)]
        job, async_job, lost_job = testing.create_job(1, delivery=3), testing.create_async_job(1), testing.create_job(1)
        job.accept_with(results)
        asyncio.run(async_job.accept_with(results))
        lost_job.lease_lost.set()

        with self.assert_fails(code="lease_lost"):
            lost_job.accept_with(results)
        self.assertEqual([testing.accepted_with(each) for each in (job, async_job, lost_job)], [results, results, None])
        self.assertEqual(job.delivery, 3)
