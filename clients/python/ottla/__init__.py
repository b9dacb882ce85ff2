"""A client of Ottla's HTTP API, without dependencies. All durations are seconds. docs/clients.md is its guide."""

import json
import logging
import os
import random
import re
import ssl
import threading
import time
import uuid
from base64 import b64decode, b64encode
from collections import deque
from collections.abc import Callable, Generator, Mapping
from concurrent.futures import Future
from contextlib import closing
from dataclasses import dataclass
from http.client import HTTPConnection, HTTPException, HTTPResponse, HTTPSConnection
from typing import Any, Literal, Self
from urllib.parse import quote, urlencode, urlsplit

__all__ = ["Event", "Ottla", "OttlaError", "Producer", "Receipt", "Rejected"]

_LOG = logging.getLogger("ottla")
_REQUEST_TIMEOUT = 30
_POLL_WAIT_MS = 1000  # A reader notices `stop` between two polls.
_Headers = Mapping[str, str | bytes | None]


@dataclass(frozen=True)
class Event:
    """An event that was read. `value` is parsed JSON, or else bytes. Of headers with the same name, the last one is kept."""

    topic: str
    partition: int
    offset: int
    timestamp_ms: int
    id: str | None
    key: str | bytes | None
    value: Any
    headers: _Headers


@dataclass(frozen=True)
class Receipt:
    """The place of a published event. `repeated` is true if an earlier request had appended it."""

    partition: int
    offset: int
    repeated: bool


class OttlaError(Exception):
    """A refusal by the server, or one of the client's own codes: `no_answer`, `tls_failed`, `bad_answer`."""

    def __init__(self, code: str, detail: str = "", **problem: Any) -> None:
        super().__init__(detail or code)
        self.code = code
        self.status: int | None = problem.get("status")
        self.retriable: bool = problem.get("retriable", False)
        #: After a failed publish, False means that no attempt appended the event.
        self.appended: Literal[False, "unknown"] = problem.get("appended", "unknown")


class Rejected(Exception):
    """A worker's handler raises this to make its event a dead letter at once."""


class _Pending:
    """An event on its way to the server."""

    def __init__(self, value: object, id: str | None, key: str | bytes | None, headers: _Headers | None, **more: int | None) -> None:
        event = _encode("key", key) | _encode("value", value) | {name: number for name, number in more.items() if number is not None}
        event["id"] = str(uuid.uuid4()) if id is None else id
        if headers:
            event["header_list"] = [_encode("name", name) | _encode("value", content) for name, content in headers.items()]
        self.json = json.dumps(event, separators=(",", ":"), ensure_ascii=False, allow_nan=False).encode()
        self.queued_at = time.monotonic()
        self.appended: Literal[False, "unknown"] = False
        self.future: Future[Receipt] = Future()
        self.future.set_running_or_notify_cancel()  # A queued event cannot be cancelled.


class Ottla:
    """The client of one deployment. Thread-safe.

    `urls` is the server's URL, or those of several nodes with commas between them. `tls` replaces the system's trusted certificates.
    No retry of a publish begins after `retry_for`. Readers retry without a limit. The logger `ottla` gets the retried failures.
    """

    def __init__(self, urls: str, *, token: str | None = None, tls: ssl.SSLContext | None = None,
                 cluster: str | None = None, retry_for: float = 120) -> None:
        self._urls = [urlsplit(url.strip().rstrip("/")) for url in urls.split(",")]
        if not all(url.scheme in ("http", "https") and url.hostname and url.port != 0 and "@" not in url.netloc for url in self._urls):
            raise ValueError("The URL must look like http://HOST:PORT or https://HOST:PORT.")
        if re.search("[^!-~]", token or ""):
            raise ValueError("The token may only have visible ASCII characters.")
        self._headers = {"Content-Type": "application/json"} | ({"Authorization": f"Bearer {token}"} if token else {})
        self._cluster, self._tls, self._retry_for = {"cluster": cluster} if cluster else {}, tls, retry_for
        self._lock = threading.RLock()  # Guards the four fields below.
        self._node, self._idle, self._pid, self._used_at = 0, list[HTTPConnection](), os.getpid(), time.monotonic()

    def publish(self, topic: str, value: object, *, id: str | None = None, key: str | bytes | None = None,
                headers: _Headers | None = None, partition: int | None = None, delay: float = 0) -> Receipt:
        """Publishes one event, and returns when it is committed. Queues hold it back for `delay`. Raises OttlaError.

        `value` is bytes, None for a tombstone, or anything that `json.dumps` takes. `id` has 1 to 256 bytes, and is random by default.
        """
        event = _Pending(value, id, key, headers, partition=partition, delay_ms=round(delay * 1000) or None)
        self._deliver(topic, [event])
        return event.future.result()

    def producer(self, topic: str, *, linger: float = 0.005, batch_bytes: int = 256 << 10, buffer_bytes: int = 8 << 20) -> "Producer":
        """Returns a producer, which sends a batch after `linger` or at `batch_bytes`. It holds up to `buffer_bytes` of JSON."""
        return Producer(lambda batch: self._deliver(topic, batch), linger, batch_bytes, buffer_bytes)

    def consume(self, topic: str, handle: Callable[[Event], object], *, group: str, start: str = "earliest",
                client_id: str | None = None, session_timeout: float = 45, stop: threading.Event | None = None) -> None:
        """Handles events one at a time, at least once, as a member of a group, until `stop` is set.

        It commits only events whose handler has returned. If the handler raises, the member leaves its group and the call raises.
        A group without a commit begins at `start`: earliest, latest or an ISO 8601 time. Operators see the member as `client_id`.
        A dead member keeps its partitions for `session_timeout`, which is 1 to 3600.
        """
        stop, committed = stop or threading.Event(), None
        subscription = {"topics": [topic], "group": group, "from": start, "auto_commit": False, **_encode("client_id", client_id)}
        with closing(self._pages(subscription, session_timeout, stop)) as pages:
            for page in pages:
                member, handled = {"consumer_id": page["consumer_id"]}, {}
                try:
                    for event in map(_event, page["events"]):
                        if stop.is_set():
                            return
                        handle(event)
                        handled[event.partition] = {"topic": topic, "partition": event.partition, "offset": event.offset + 1}
                    handled.clear()
                    # A cursor covers all pages before it, so the next commit makes up for one that fails.
                    error = page["cursor"] != committed and self._attempt("POST", "/offset", member | {"cursor": page["cursor"]})
                    if error and not error.retriable and error.code != "not_assigned":
                        raise error
                    committed = committed if error else page["cursor"]
                finally:
                    if handled:
                        self._attempt("POST", "/offset", member | {"offsets": list(handled.values())})

    def work(self, queue: str, handle: Callable[[Event], object], *, stop: threading.Event | None = None) -> None:
        """Works off a queue, one event at a time, and renews its lease. A handler's return accepts it, and an exception releases it."""
        stop, path, failures = stop or threading.Event(), f"/queue/{quote(queue, safe='')}", 0
        ack, take, verdict = f"{path}/ack", {**self._cluster, "id": str(uuid.uuid4()), "wait_ms": _POLL_WAIT_MS}, dict[str, str]()
        while not stop.is_set():
            try:
                job, verdict, failures = self.request("POST", f"{path}/take", {**take, **verdict}), {}, 0
            except OttlaError as error:
                stop.wait(_back_off(error, failures := failures + 1))
                continue
            for event in job["events"]:
                done = _every(job["lease_ms"] / 3000, lambda: self._attempt("POST", ack, self._cluster | {"renew": job["lease"]}))
                try:
                    handle(_event(event))
                    verdict = {"accept": job["lease"]}
                except Exception as error:
                    verdict = {"reject" if isinstance(error, Rejected) else "release": job["lease"], "reason": repr(error)[:200]}
                finally:
                    done.set()
        self._attempt("POST", ack, self._cluster | verdict)

    def stream(self, topic: str, *, start: str = "earliest", stop: threading.Event | None = None) -> Generator[Event, None, None]:
        """Yields the events of all partitions as they arrive, without a group. It continues at its place after a failure."""
        with closing(self._pages({"topics": [topic], "from": start}, 45, stop := stop or threading.Event())) as pages:
            for page in pages:
                yield from (_event(fields) for fields in page["events"] if not stop.is_set())

    def request(self, method: str, path: str, body: Mapping[str, object] | bytes | None = None) -> Any:
        """Sends any request of the HTTP API once, and returns its JSON. Raises OttlaError, also after 30 s of silence."""
        node, connection = self._connection()
        url = self._urls[node]
        try:
            connection.request(method, url.path + path, json.dumps(body).encode() if isinstance(body, Mapping) else body, self._headers)
            answer = _parse_answer(connection.getresponse())
        except (OttlaError, OSError, HTTPException, json.JSONDecodeError) as raised:
            connection.close()
            if isinstance(raised, ssl.SSLError) and re.search("CERT|WRONG_VERSION_NUMBER", str(raised)):
                raise OttlaError("tls_failed", f"TLS with {url.geturl()} failed: {raised}", appended=False) from None
            error = raised if isinstance(raised, OttlaError) else OttlaError("no_answer", f"{url.netloc}: {raised}", retriable=True)
            with self._lock:
                if error.retriable and self._node == node:
                    self._node = (node + 1) % len(self._urls)
                    self.close()
            raise error from None
        with self._lock:
            self._idle.append(connection)
            self._pid, self._used_at = os.getpid(), time.monotonic()
            if self._node != node:
                self.close()
        return answer

    def close(self) -> None:
        """Closes the idle connections. The client stays usable."""
        with self._lock:
            while self._idle:
                self._idle.pop().close()

    def _connection(self) -> tuple[int, HTTPConnection]:
        with self._lock:
            # A forked process must not share its parent's sockets, and a proxy may have closed old ones.
            if self._pid != os.getpid() or time.monotonic() - self._used_at > 4:
                self.close()
            url = self._urls[self._node]
            if self._idle:
                return self._node, self._idle.pop()
            if url.scheme == "https":
                return self._node, HTTPSConnection(url.netloc, timeout=_REQUEST_TIMEOUT, context=self._tls)
            return self._node, HTTPConnection(url.netloc, timeout=_REQUEST_TIMEOUT)

    def _deliver(self, topic: str, batch: list[_Pending]) -> None:
        deadline, failures = batch[-1].queued_at + self._retry_for, 0
        while failed := self._post(topic, batch):
            batch, error = list(failed), min(failed.values(), key=lambda each: each.retriable)
            if error.retriable and time.monotonic() < deadline:
                time.sleep(_back_off(error, failures := failures + 1))
            elif not error.retriable and len(batch) > 1 and error.status in (207, 400, 413, 422):
                # The server refuses good events together with a bad one. Halving the batch finds the bad one, and keeps the order.
                self._deliver(topic, batch[: len(batch) // 2])
                batch = batch[len(batch) // 2 :]
            else:
                for event, last in failed.items():
                    failure = OttlaError(last.code, str(last), status=last.status, retriable=last.retriable, appended=event.appended)
                    event.future.set_exception(failure)
                return

    def _post(self, topic: str, batch: list[_Pending]) -> dict[_Pending, OttlaError]:
        """Sends a batch once. Completes the committed events, and returns the others in their order."""
        failed = {}
        try:
            body = b'{"events":[%b]}' % b",".join(event.json for event in batch)
            answer = self.request("POST", "/events?" + urlencode({"topic": topic, **self._cluster}), body)
            for event, result in zip(batch, answer["events"], strict=True):
                if "error" in result:
                    failed[event] = OttlaError(**result["error"] | {"status": 207})
                else:
                    event.future.set_result(Receipt(result["partition"], result["offset"], result.get("repeated", False)))
        except OttlaError as error:
            failed = dict.fromkeys(batch, error)
        for event, failure in failed.items():
            event.appended = event.appended or failure.appended
        return failed

    def _pages(self, subscription: Mapping[str, object], session_timeout: float, stop: threading.Event) -> Generator[Any, None, None]:
        """Joins, polls and leaves. Each poll names the last cursor, so the server repeats an answer that was lost."""
        subscription = {**subscription, **self._cluster, "session_timeout_ms": round(session_timeout * 1000)}
        consumer_id: int | None = None
        resume, failures = "", 0
        left = _every(session_timeout / 3, lambda: (member := consumer_id) and self._attempt("POST", f"/consumer/{member}/heartbeat"))
        try:
            while not stop.is_set():
                try:
                    consumer_id = consumer_id or self.request("POST", "/consumer", subscription)["consumer_id"]
                    page = self.request("GET", f"/events?consumer_id={consumer_id}{resume}")
                    resume, failures = f"&cursor={page['cursor']}&wait_ms={_POLL_WAIT_MS}", 0
                    if page.get("skipped"):
                        _LOG.warning("Events were deleted before they were read: %s", page["skipped"])
                    yield page
                except OttlaError as error:
                    stop.wait(_back_off(error, failures := failures + 1))
                    # Without a cursor, this consumer would continue after the lost answer. A new one begins at the committed offsets.
                    if consumer_id and not resume:
                        self._attempt("DELETE", f"/consumer/{consumer_id}")
                        consumer_id = None
        finally:
            left.set()
            if consumer_id:
                self._attempt("DELETE", f"/consumer/{consumer_id}")

    def _attempt(self, method: str, path: str, body: Mapping[str, object] | None = None) -> OttlaError | None:
        """Sends a request whose failure loses no event, and returns that failure."""
        try:
            self.request(method, path, body)
            return None
        except OttlaError as error:
            _LOG.warning("%s %s failed: %s", method, path, error)
            return error


class Producer:
    """Publishes events in batches; `Ottla.producer` creates it. Thread-safe. The end of a `with` block flushes it.

    One request is in flight at a time, so each partition gets its events in the order of `send`.
    Its thread keeps the program alive while events wait. Callbacks of futures run there, and must not call `send` or `flush`.
    """

    def __init__(self, deliver: Callable[[list[_Pending]], None], linger: float, batch_bytes: int, buffer_bytes: int) -> None:
        self._deliver, self._linger, self._batch_bytes, self._buffer_bytes = deliver, linger, batch_bytes, buffer_bytes
        self._changed = threading.Condition()  # Guards all fields below.
        self._queue: deque[_Pending] = deque()
        # These count from the first event: all that was queued, all that has its result, and all that must not linger.
        self._queued_bytes = self._done_bytes = self._urgent_bytes = 0
        self._failure: BaseException | None = None

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *raised: object) -> None:
        self.flush()

    def send(self, value: object, *, id: str | None = None, key: str | bytes | None = None,
             headers: _Headers | None = None, partition: int | None = None, delay: float = 0) -> Future[Receipt]:
        """Queues an event, with the arguments of `Ottla.publish`. Blocks while the buffer is full."""
        event = _Pending(value, id, key, headers, partition=partition, delay_ms=round(delay * 1000) or None)
        with self._changed:
            while (held := self._queued_bytes - self._done_bytes) and held + len(event.json) > self._buffer_bytes:
                self._await_done(self._done_bytes + 1)
            if not held:
                threading.Thread(target=self._run, name="ottla-producer", daemon=False).start()
            event.queued_at = time.monotonic()
            self._queue.append(event)
            self._queued_bytes += len(event.json)
            if self._is_due():
                self._changed.notify_all()
        return event.future

    def flush(self) -> None:
        """Sends the queued events now, and waits for their results. Raises the first failure since the last flush."""
        with self._changed:
            self._await_done(self._queued_bytes)
            failure, self._failure = self._failure, None
        if failure:
            raise failure

    def _await_done(self, total_bytes: int) -> None:
        self._urgent_bytes = max(self._urgent_bytes, total_bytes)
        self._changed.notify_all()
        self._changed.wait_for(lambda: self._done_bytes >= total_bytes)

    def _is_due(self) -> bool:
        return self._urgent_bytes > self._done_bytes or self._queued_bytes - self._done_bytes >= self._batch_bytes

    def _run(self) -> None:
        while True:
            with self._changed:
                self._changed.wait_for(self._is_due, self._queue[0].queued_at + self._linger - time.monotonic())
                batch, size_bytes = [], 0
                while self._queue and (size_bytes == 0 or size_bytes + len(self._queue[0].json) <= self._batch_bytes):
                    batch.append(self._queue.popleft())
                    size_bytes += len(batch[-1].json)
            try:
                self._deliver(batch)
            except Exception as unexpected:  # Nobody must wait forever for a future.
                for future in (event.future for event in batch if not event.future.done()):
                    future.set_exception(unexpected)
            with self._changed:
                for event in batch:
                    self._failure = self._failure or event.future.exception()
                self._done_bytes += size_bytes
                self._changed.notify_all()
                if not self._queue:
                    return


def _every(seconds: float, action: Callable[[], object]) -> threading.Event:
    """Repeats an action on a thread of its own, until the returned event is set."""
    def repeat(done: threading.Event) -> None:
        while not done.wait(seconds):
            action()
    threading.Thread(target=repeat, args=[done := threading.Event()], name="ottla-timer", daemon=True).start()
    return done


def _encode(name: str, content: object) -> dict[str, object]:
    if isinstance(content, bytes):
        return {f"{name}_base64": b64encode(content).decode()}
    return {} if content is None else {name: content}


def _decode(name: str, fields: Any) -> Any:
    return b64decode(fields[f"{name}_base64"]) if f"{name}_base64" in fields else fields.get(name)


def _event(fields: Any) -> Event:
    headers = fields.get("headers") or {header["name"]: _decode("value", header) for header in fields.get("header_list", [])}
    return Event(fields["topic"], fields["partition"], fields["offset"], fields["timestamp"],
                 headers.pop("ottla-id", None), _decode("key", fields), _decode("value", fields), headers)


def _parse_answer(response: HTTPResponse) -> Any:
    status, content_type, body = response.status, response.headers.get_content_type(), response.read()
    if status == 204 or (status < 300 and content_type == "application/json"):
        return None if status == 204 else json.loads(body)
    if content_type == "application/problem+json":
        raise OttlaError(**json.loads(body))
    raise OttlaError("bad_answer", f"Not Ottla's JSON: {status} {body[:200]!r}", status=status, retriable=status in (429, 502, 503, 504))


def _back_off(error: OttlaError, failures: int) -> float:
    """Raises a lasting error. Else returns a longer pause after each failure, up to 2 s. Jitter keeps clients from returning at once."""
    if not error.retriable and error.code != "poll_superseded":
        raise error
    if failures % 30 == 1:
        _LOG.warning("Retrying: %s", error)
    return min(0.025 * (1 << min(failures, 6)), 1) * random.uniform(1, 2)
