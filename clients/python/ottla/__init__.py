"""A dependency-free client for the Ottla HTTP API. All durations are in seconds. See docs/clients.md."""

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
_POLL_WAIT_MS = 1000  # Kept short because `stop` is only checked between polls.
_Headers = Mapping[str, str | bytes | None]


@dataclass(frozen=True)
class Event:
    """An event read from a topic. `value` is parsed JSON, or bytes if it is not JSON. For duplicate header names, the last one wins."""

    topic: str
    partition: int
    offset: int
    timestamp_ms: int
    id: str | None
    key: str | bytes | None
    value: Any
    headers: _Headers
    #: An opaque identifier that every event has. It is the same on every read and after a restore, so it can be an idempotency key.
    uid: str

    @property
    def due_at_ms(self) -> int | None:
        """The time before which queues do not deliver the event, in milliseconds since the Unix epoch, if it has one."""
        due = self.headers.get("ottla-due")
        return None if due is None else int(due)


@dataclass(frozen=True)
class Receipt:
    """The position of a published event. `repeated` is true if it was a duplicate of an event that an earlier request appended."""

    partition: int
    offset: int
    repeated: bool


class OttlaError(Exception):
    """An error response from the server, or a client-side error with one of these codes:

    - `no_answer`: the connection failed or the request timed out.
    - `tls_failed`: the TLS handshake failed.
    - `bad_answer`: the response did not come from the Ottla API, for example an error page of a proxy.
    """

    def __init__(self, code: str, detail: str = "", **problem: Any) -> None:
        super().__init__(detail or code)
        self.code = code
        self.status: int | None = problem.get("status")
        self.retriable: bool = problem.get("retriable", False)
        #: After a failed publish, False means that no attempt appended the event.
        self.appended: Literal[False, "unknown"] = problem.get("appended", "unknown")


class Rejected(Exception):
    """Raised by a queue handler to dead-letter its event without further retries."""


class _PendingEvent:
    """A serialized event that is buffered or in flight."""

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
    """A client for one deployment. Thread-safe. Retried failures are logged to the logger `ottla`.

    Args:
        urls: The server URL, or comma-separated node URLs. After a retriable error, the client switches to the next one.
        token: The access token, if the server requires one.
        tls: The TLS context. By default, the system's CA certificates are trusted.
        cluster: Needed only if several clusters have a topic of the same name.
        retry_for: How long a publish is retried, in seconds. Reads are retried indefinitely.

    Raises:
        ValueError: If a URL or the token is malformed.
    """

    def __init__(self, urls: str, *, token: str | None = None, tls: ssl.SSLContext | None = None,
                 cluster: str | None = None, retry_for: float = 120) -> None:
        self._urls = [urlsplit(url.strip().rstrip("/")) for url in urls.split(",")]
        if not all(url.scheme in ("http", "https") and url.hostname and url.port != 0 and "@" not in url.netloc for url in self._urls):
            raise ValueError("The URL must look like http://HOST:PORT or https://HOST:PORT.")
        if re.search("[^!-~]", token or ""):
            raise ValueError("The token must contain only visible ASCII characters.")
        self._headers = {"Content-Type": "application/json"} | ({"Authorization": f"Bearer {token}"} if token else {})
        self._cluster, self._tls, self._retry_for = {"cluster": cluster} if cluster else {}, tls, retry_for
        self._lock = threading.RLock()  # Guards the four fields below.
        self._node, self._idle, self._pid, self._used_at = 0, list[HTTPConnection](), os.getpid(), time.monotonic()

    def publish(self, topic: str, value: object, *, id: str | None = None, key: str | bytes | None = None,
                headers: _Headers | None = None, partition: int | None = None, delay: float = 0) -> Receipt:
        """Publishes one event, and blocks until it is committed.

        Args:
            value: Bytes, None for a tombstone, or any value that `json.dumps` accepts.
            id: The deduplication id, 1 to 256 bytes. Default: a random UUID.
            key: Events with the same key go to the same partition, unless `partition` is set.
            delay: Seconds before queues deliver the event, up to 30 days. Consumers and streams receive it immediately.

        Raises:
            OttlaError: On a non-retriable error, or when `retry_for` has elapsed.
        """
        event = _PendingEvent(value, id, key, headers, partition=partition, delay_ms=round(delay * 1000) or None)
        self._deliver(topic, [event])
        return event.future.result()

    def producer(self, topic: str, *, linger: float = 0.005, batch_bytes: int = 256 << 10, buffer_bytes: int = 8 << 20) -> "Producer":
        """Creates a batching producer for a topic.

        Args:
            linger: Seconds to wait for more events before sending a batch.
            batch_bytes: The size at which a batch is sent immediately. A larger event forms its own batch.
            buffer_bytes: The maximum total JSON size of unacknowledged events.
        """
        return Producer(lambda batch: self._deliver(topic, batch), linger, batch_bytes, buffer_bytes)

    def consume(self, topic: str, handle: Callable[[Event], object], *, group: str, start: str = "earliest",
                client_id: str | None = None, session_timeout: float = 45, stop: threading.Event | None = None) -> None:
        """Consumes a topic as a member of a group, until `stop` is set.

        Events are handled one at a time, at least once: an offset is committed only after its handler has returned. If the handler raises,
        the member leaves the group and the exception propagates.

        Args:
            start: The start position if there is no committed offset: `earliest`, `latest`, or an ISO 8601 time.
            client_id: The name shown in the group's member list.
            session_timeout: Seconds without a heartbeat after which the member's partitions are reassigned, 1 to 3600.

        Raises:
            OttlaError: On a non-retriable error.
        """
        stop, committed = stop or threading.Event(), None
        subscription = {"topics": [topic], "group": group, "from": start, "auto_commit": False, **_encode("client_id", client_id)}
        with closing(self._pages(subscription, session_timeout, stop)) as pages:
            for page in pages:
                member, handled = {"consumer_id": page["consumer_id"]}, {}
                try:
                    for event in map(_parse_event, page["events"]):
                        if stop.is_set():
                            return
                        handle(event)
                        handled[event.partition] = {"topic": topic, "partition": event.partition, "offset": event.offset + 1}
                    handled.clear()
                    # Cursors are cumulative, so the next commit also covers a failed one.
                    error = page["cursor"] != committed and self._try_request("POST", "/offset", member | {"cursor": page["cursor"]})
                    if error and not error.retriable and error.code != "not_assigned":
                        raise error
                    committed = committed if error else page["cursor"]
                finally:
                    if handled:
                        self._try_request("POST", "/offset", member | {"offsets": list(handled.values())})

    def work(self, queue: str, handle: Callable[[Event], object], *, stop: threading.Event | None = None) -> None:
        """Processes the events of a queue one at a time, until `stop` is set. The lease is renewed while the handler runs.

        The event is accepted if the handler returns, dead-lettered if it raises `Rejected`, and released for redelivery on any other
        exception.

        Raises:
            OttlaError: On a non-retriable error, such as `queue_not_found`.
        """
        stop, path, failures = stop or threading.Event(), f"/queue/{quote(queue, safe='')}", 0
        ack_path, take, ack = f"{path}/ack", {**self._cluster, "id": str(uuid.uuid4()), "wait_ms": _POLL_WAIT_MS}, dict[str, str]()
        while not stop.is_set():
            try:
                job, ack, failures = self.request("POST", f"{path}/take", {**take, **ack}), {}, 0
            except OttlaError as error:
                stop.wait(_back_off(error, failures := failures + 1))
                continue
            for event in job["events"]:
                renewal = self._cluster | {"renew": job["lease"]}
                done = _every(job["lease_ms"] / 3000, lambda: self._try_request("POST", ack_path, renewal))
                try:
                    handle(_parse_event(event))
                    ack = {"accept": job["lease"]}
                except Exception as error:
                    ack = {"reject" if isinstance(error, Rejected) else "release": job["lease"], "reason": repr(error)[:200]}
                finally:
                    done.set()
        self._try_request("POST", ack_path, self._cluster | ack)

    def stream(self, topic: str, *, start: str = "earliest", stop: threading.Event | None = None) -> Generator[Event, None, None]:
        """Yields the events of all partitions as they arrive, without a shared group. Resumes from its position after a retriable error.

        Raises:
            OttlaError: On a non-retriable error.
        """
        with closing(self._pages({"topics": [topic], "from": start}, 45, stop := stop or threading.Event())) as pages:
            for page in pages:
                yield from (_parse_event(fields) for fields in page["events"] if not stop.is_set())

    def request(self, method: str, path: str, body: Mapping[str, object] | bytes | None = None) -> Any:
        """Sends an API request without retries, and returns the parsed response.

        Raises:
            OttlaError: On an error response, a network failure, or a socket timeout after 30 s.
        """
        node, connection = self._connection()
        url = self._urls[node]
        try:
            connection.request(method, url.path + path, json.dumps(body).encode() if isinstance(body, Mapping) else body, self._headers)
            response = _parse_response(connection.getresponse())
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
        return response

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

    def _deliver(self, topic: str, batch: list[_PendingEvent]) -> None:
        deadline, failures = batch[-1].queued_at + self._retry_for, 0
        while failed := self._post(topic, batch):
            batch, error = list(failed), min(failed.values(), key=lambda each: each.retriable)
            if error.retriable and time.monotonic() < deadline:
                time.sleep(_back_off(error, failures := failures + 1))
            elif not error.retriable and len(batch) > 1 and error.status in (207, 400, 413, 422):
                # One invalid event also fails the valid events of its batch. Bisecting isolates it while preserving order.
                self._deliver(topic, batch[: len(batch) // 2])
                batch = batch[len(batch) // 2 :]
            else:
                for event, last in failed.items():
                    failure = OttlaError(last.code, str(last), status=last.status, retriable=last.retriable, appended=event.appended)
                    event.future.set_exception(failure)
                return

    def _post(self, topic: str, batch: list[_PendingEvent]) -> dict[_PendingEvent, OttlaError]:
        """Makes one attempt to send a batch. Completes the committed events, and returns the failed ones in order."""
        failed = {}
        try:
            body = b'{"events":[%b]}' % b",".join(event.json for event in batch)
            response = self.request("POST", "/events?" + urlencode({"topic": topic, **self._cluster}), body)
            for event, result in zip(batch, response["events"], strict=True):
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
        """Joins the group, polls, and leaves on exit. Each poll sends the last cursor, so a lost response is fetched again."""
        subscription = {**subscription, **self._cluster, "session_timeout_ms": round(session_timeout * 1000)}
        consumer_id: int | None = None
        resume, failures = "", 0
        stop_heartbeats = _every(
            session_timeout / 3, lambda: (member := consumer_id) and self._try_request("POST", f"/consumer/{member}/heartbeat"))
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
                    # Without a cursor, this consumer would skip the events of the lost response. A new one starts at the committed offsets.
                    if consumer_id and not resume:
                        self._try_request("DELETE", f"/consumer/{consumer_id}")
                        consumer_id = None
        finally:
            stop_heartbeats.set()
            if consumer_id:
                self._try_request("DELETE", f"/consumer/{consumer_id}")

    def _try_request(self, method: str, path: str, body: Mapping[str, object] | None = None) -> OttlaError | None:
        """Sends a best-effort request whose failure cannot lose events. Logs and returns the error instead of raising it."""
        try:
            self.request(method, path, body)
            return None
        except OttlaError as error:
            _LOG.warning("%s %s failed: %s", method, path, error)
            return error


class Producer:
    """Publishes events in batches. Created by `Ottla.producer`. Thread-safe. Leaving a `with` block flushes it.

    Only one request is in flight at a time, which preserves the `send` order within each partition. The sender thread keeps the process
    alive while events are buffered. Future callbacks run on that thread, and must not call `send` or `flush`.
    """

    def __init__(self, deliver: Callable[[list[_PendingEvent]], None], linger: float, batch_bytes: int, buffer_bytes: int) -> None:
        self._deliver, self._linger, self._batch_bytes, self._buffer_bytes = deliver, linger, batch_bytes, buffer_bytes
        self._changed = threading.Condition()  # Guards all fields below.
        self._queue: deque[_PendingEvent] = deque()
        # Cumulative byte counts: events queued, events completed, and events to send without lingering.
        self._queued_bytes = self._done_bytes = self._flush_bytes = 0
        self._failure: BaseException | None = None

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *raised: object) -> None:
        self.flush()

    def send(self, value: object, *, id: str | None = None, key: str | bytes | None = None,
             headers: _Headers | None = None, partition: int | None = None, delay: float = 0) -> Future[Receipt]:
        """Buffers an event, blocking while the buffer is full. See `Ottla.publish` for the arguments and the future's errors."""
        event = _PendingEvent(value, id, key, headers, partition=partition, delay_ms=round(delay * 1000) or None)
        with self._changed:
            while (buffered := self._queued_bytes - self._done_bytes) and buffered + len(event.json) > self._buffer_bytes:
                self._await_done(self._done_bytes + 1)
            if not buffered:
                threading.Thread(target=self._run, name="ottla-producer", daemon=False).start()
            event.queued_at = time.monotonic()
            self._queue.append(event)
            self._queued_bytes += len(event.json)
            if self._is_due():
                self._changed.notify_all()
        return event.future

    def flush(self) -> None:
        """Sends the buffered events immediately, and waits for their results. Raises the first error since the last flush."""
        with self._changed:
            self._await_done(self._queued_bytes)
            failure, self._failure = self._failure, None
        if failure:
            raise failure

    def _await_done(self, total_bytes: int) -> None:
        self._flush_bytes = max(self._flush_bytes, total_bytes)
        self._changed.notify_all()
        self._changed.wait_for(lambda: self._done_bytes >= total_bytes)

    def _is_due(self) -> bool:
        return self._flush_bytes > self._done_bytes or self._queued_bytes - self._done_bytes >= self._batch_bytes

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
            except Exception as unexpected:  # Complete every future, so that no caller blocks forever.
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
    """Runs an action periodically on a daemon thread, until the returned event is set."""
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


def _parse_event(fields: Any) -> Event:
    headers = fields.get("headers") or {header["name"]: _decode("value", header) for header in fields.get("header_list", [])}
    return Event(fields["topic"], fields["partition"], fields["offset"], fields["timestamp"],
                 headers.pop("ottla-id", None), _decode("key", fields), _decode("value", fields), headers, fields["uid"])


def _parse_response(response: HTTPResponse) -> Any:
    status, content_type, body = response.status, response.headers.get_content_type(), response.read()
    if status == 204 or (status < 300 and content_type == "application/json"):
        return None if status == 204 else json.loads(body)
    if content_type == "application/problem+json":
        raise OttlaError(**json.loads(body))
    raise OttlaError("bad_answer", f"Non-JSON response: {status} {body[:200]!r}", status=status, retriable=status in (429, 502, 503, 504))


def _back_off(error: OttlaError, failures: int) -> float:
    """Returns the retry delay in seconds: exponential backoff with jitter, up to 2 s. Raises `error` if it is not retriable."""
    if not error.retriable and error.code != "poll_superseded":
        raise error
    if failures % 30 == 1:
        _LOG.warning("Retrying: %s", error)
    return min(0.025 * (1 << min(failures, 6)), 1) * random.uniform(1, 2)
