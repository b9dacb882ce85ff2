"""The entry point of the library."""

import asyncio
import ssl
import threading
from collections.abc import Callable, Generator, Iterable, Mapping
from contextlib import closing
from datetime import datetime
from functools import partial
from typing import Any, Literal, Self, TypeVar, Unpack

from ._blocking import IncomingWebhooks, Jobs, Queues, Schedules, Topics, Webhooks
from ._buffer import Limits
from ._consumer import BatchConsumer, Consumer, GroupReader, Transformer
from ._events import Event, Headers, NewEvent, Receipt, option_fields
from ._handler import run_handler
from ._http import close_connections
from ._job import Job
from ._lease import QueueClient
from ._loop import in_turns, run_blocking, until_stopped
from ._member import GroupOptions
from ._page_size import PageSize
from ._process import current_process
from ._producer import Producer
from ._publishes import AwaitedEvent, publish
from ._reader import ALL_KEYS, Page, TopicReader
from ._resources import apply_manifest
from ._runners import work_blocking
from ._stop_conditions import StopConditions
from ._trace import Tracer, use_trace_context
from ._transaction import TransactionReceipt, prepare_transaction
from ._transport import Request, Transport, is_anything
from .models import ManifestChanges

_W = TypeVar("_W")


class Ottla:
    """A client for one deployment. Thread-safe, and usable in a forked child. `KeyboardInterrupt` cancels a call.

    Retried requests, failed sends, failed jobs and lost leases are logged to the logger `ottla`.

    Stability: stable.

    Args:
        urls: The server URL, or comma-separated node URLs. After a retriable error, the client switches to the next one.
        token: The access token, if the server requires one, or a function that returns it. The function is called on another thread,
            before the first request and whenever the server has rejected its last result.
        tls: The TLS context. By default, the system's CA certificates are trusted.
        cluster: Default: the cluster that had the topic first, or else the default cluster.
        timeout: The seconds after which a call fails, including its retries. Streams, consumers and workers retry indefinitely.
            Default: 120, which starts again for a transaction after `too_many_producers`, unless an attempt may have committed it.
        trace_context: Returns the W3C headers of the application's active span, for published events. By default, they get the context
            of the event being handled.

    Raises:
        ValueError: If a URL, the token, the timeout or the proxy in the environment is malformed.
    """

    def __init__(
        self,
        urls: str,
        *,
        token: str | Callable[[], str] | None = None,
        tls: ssl.SSLContext | None = None,
        cluster: str | None = None,
        timeout: float | None = None,
        trace_context: Tracer | None = None,
    ) -> None:
        self._transport = Transport(urls, token, tls, cluster, timeout, trace_context)
        #: Stability: experimental.
        self.topics = Topics(self._transport)
        #: Stability: experimental.
        self.queues = Queues(self._transport)
        #: Stability: experimental.
        self.jobs = Jobs(self._transport)
        #: Stability: experimental.
        self.webhooks = Webhooks(self._transport)
        #: Stability: experimental.
        self.incoming_webhooks = IncomingWebhooks(self._transport)
        #: Stability: experimental.
        self.schedules = Schedules(self._transport)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *raised: object) -> None:
        self.close()

    def publish(
        self,
        topic: str,
        value: object,
        *,
        id: str | None = None,
        key: object = None,
        headers: Headers | None = None,
        partition: int | None = None,
        timestamp: datetime | None = None,
        delay: float = 0,
        due_at: datetime | None = None,
        schema_id: int | None = None,
        key_schema_id: int | None = None,
    ) -> Receipt:
        """Publishes one event, and blocks until it is committed.

        Concurrent calls for a topic share requests. A call then waits up to 2 ms for others, and an invalid event still fails alone.

        Args:
            value: Bytes, None for a tombstone, or any value that `json.dumps` accepts. A `datetime`, `date`, `time`, `UUID` or
                `Decimal` in it becomes a string, a dataclass or Pydantic model an object, and an `Enum` its value.
            id: 1 to 256 bytes. Prevents duplicates across calls, within the deduplication window. The client's own retries need no id.
            key: Events with the same key go to the same partition, unless `partition` is set. Text, bytes, or JSON if it has a schema.
            timestamp: The event's time, in whole milliseconds. Without a zone, it is local. Default: the time of the request.
            delay: Seconds before queues deliver the event, up to 30 days. Consumers and streams receive it immediately.
            due_at: The time before which queues do not deliver the event. An alternative to `delay`.
            schema_id: The registered schema with which the server encodes the value. Default on a `framed` topic: the latest version.
            key_schema_id: Likewise for the key.

        Raises:
            OttlaError: On a non-retriable error, or at the client's timeout.
            ValueError: If an argument contains NaN or an infinity.
        """
        options = option_fields(self._transport.trace_context(), headers, partition, timestamp, delay, due_at, schema_id, key_schema_id)
        return run_blocking(publish(self._transport, topic, AwaitedEvent(value, key, id, options)))

    def transaction(self, events: Iterable[NewEvent], *, id: str | None = None) -> TransactionReceipt:
        """Publishes up to 4 MiB of events to topics of one cluster atomically.

        Args:
            id: An idempotency key of 1 to 256 printable ASCII characters, which also prevents duplicates across calls.

        Raises:
            OttlaError: On a non-retriable error, or at the client's timeout.
        """
        return run_blocking(prepare_transaction(self._transport, events, id))

    def producer(self, topic: str, *, linger: float = 0.005, batch_bytes: int = 256 << 10, buffer_bytes: int = 8 << 20) -> Producer:
        """Creates a batching producer for a topic.

        Args:
            linger: Seconds to wait for more events before sending a batch.
            batch_bytes: The size at which a batch is sent immediately. A larger event forms its own batch.
            buffer_bytes: The maximum total JSON size of unacknowledged events.
        """
        return Producer(self._transport, topic, Limits(linger, batch_bytes, buffer_bytes))

    def consume(
        self,
        topic: str,
        handle: Callable[[Event], object],
        *,
        group: str,
        stop: threading.Event | None = None,
        **options: Unpack[GroupOptions],
    ) -> None:
        """Consumes a topic as a member of a group, until `stop` is set.

        Events are handled one at a time, at least once: an offset is committed only after its handler has returned, within about a second.
        The next page is fetched meanwhile. No handler starts for a partition that the member has lost. If the handler raises, the member
        reports the event and the exception to the server, and leaves the group. The exception then propagates.

        Args:
            start: The start position if there is no committed offset: `earliest`, `latest`, or an ISO 8601 time. Default: `earliest`.
            filter: A CEL expression that selects events. All members of the group must have the same one.
            raw: Whether values with a schema id are returned as the stored bytes, instead of as JSON.
            max_events: The maximum number of events per page, 1 to 100,000. By default, it follows the handler's speed.
            client_id: The name shown in the group's member list.
            session_timeout: Seconds without a heartbeat after which the member's partitions are reassigned, 1 to 3600. Default: 45.

        Raises:
            OttlaError: On a non-retriable error.
            TypeError: If the handler is a coroutine or generator function.
        """
        consumer = Consumer(self._transport, topic, group, options, (stop or threading.Event()).is_set)
        _run_reader(consumer, partial(run_handler, handle))

    def consume_batches(
        self,
        topic: str,
        handle: Callable[[list[Event]], object],
        *,
        group: str,
        stop: threading.Event | None = None,
        **options: Unpack[GroupOptions],
    ) -> None:
        """Like `consume`, but passes the events of each page to the handler as one list, which is never empty.

        A batch has the events that are available, in order within each partition. By default, that is up to 500 of them, or up to about
        1 MiB if the handler is fast. It is committed after the handler has returned. If the handler raises, nothing of the batch is
        committed, and an event is reported to the server only if it was the whole batch. The handler runs without a trace context.

        Stability: experimental.

        Raises:
            OttlaError: On a non-retriable error.
            TypeError: If the handler is a coroutine or generator function.
        """
        consumer = BatchConsumer(self._transport, topic, group, options, (stop or threading.Event()).is_set)
        _run_reader(consumer, partial(run_handler, handle))

    def transform(
        self,
        topic: str,
        convert: Callable[[Event], Iterable[NewEvent]],
        *,
        group: str,
        stop: threading.Event | None = None,
        **options: Unpack[GroupOptions],
    ) -> None:
        """Transforms a topic into others exactly once, as a member of a group, until `stop` is set. See `consume` for the options.

        `convert` returns the results of one event, and may be called again for the same event. The results of each page and its offsets
        are committed in one transaction, so lower `max_events` if those of 500 events could exceed 4 MiB. If `convert` raises, the
        exception propagates, and the group resumes at the start of the page.

        Raises:
            OttlaError: On a non-retriable error.
        """
        transformer = Transformer(self._transport, topic, group, options, (stop or threading.Event()).is_set)

        def process(event: Event, headers: Mapping[str, object]) -> list[NewEvent]:
            with use_trace_context(headers):
                return list(convert(event))

        _run_reader(transformer, process)

    def work(
        self,
        queue: str,
        handle: Callable[[Job], object],
        *,
        concurrency: int = 1,
        max_jobs: int | None = None,  # Stability: experimental.
        stop_when_idle: bool = False,  # Stability: experimental.
        raw: bool = False,
        stop: threading.Event | None = None,
    ) -> None:
        """Processes the events of a queue, until `stop` is set. A lease is renewed while its handler runs. See docs/jobs/workers.md.

        The event is accepted if the handler returns, dead-lettered if it raises `Rejected`, and delayed if it raises `Postpone`. After any
        other exception it is retried, by the queue's retry policy or after the delay of a `RetryLater`. Exceptions are logged. At the
        queue's time limit, the attempt fails, and `job.lease_lost` is set.

        Args:
            handle: With a concurrency of 1, it always runs on the calling thread, so the worker waits for it even after a time limit.
                Otherwise it runs on other threads, and the worker replaces a thread at the time limit.
            concurrency: The number of events processed at the same time, 1 to 1000.
            max_jobs: The number of jobs after which the call returns. Each delivery counts, whatever its outcome. Experimental.
            stop_when_idle: Whether the call returns once no handler is running, and no job is due or the queue is paused. Experimental.
            raw: Whether values with a schema id are delivered as the stored bytes, instead of as JSON.
            stop: After it is set, no handler starts, and a failure of a running one uses no attempt.

        Raises:
            OttlaError: On a non-retriable error, such as `queue_not_found`.
            TypeError: If the handler is a coroutine or generator function.
        """
        conditions = StopConditions(concurrency, max_jobs, stop_when_idle)
        work_blocking(QueueClient(self._transport, queue), handle, conditions, raw, (stop or threading.Event()).is_set)

    def stream(
        self,
        topic: str,
        *,
        key: object = ALL_KEYS,  # Stability: experimental.
        order: Literal["oldest", "newest"] = "oldest",  # Stability: experimental.
        start: str | None = None,
        until: str | None = None,  # Stability: experimental.
        filter: str | None = None,
        raw: bool = False,
        cursor: str | None = None,
        max_events: int | None = None,
        stop: threading.Event | None = None,
    ) -> Generator[Event, None, None]:
        """Yields the events of all partitions as they arrive, until `stop` is set. See `read` for the other arguments.

        Stores nothing on the server, and resumes at its position after any outage. Each event has the `cursor` after it. With the order
        `newest`, the stream ends after the oldest event. With `until`, it ends after the events that exist. It fetches one page ahead,
        whose size follows the caller's speed unless `max_events` is set.

        Raises:
            OttlaError: On a non-retriable error.
        """
        stop = stop or threading.Event()
        reader = TopicReader(self._transport, topic, start, until, filter, raw, key, order)
        size = PageSize(max_events)
        with closing(reader):
            while not stop.is_set() and (page := run_blocking(until_stopped(reader.poll(cursor, size), stop.is_set))):
                cursor = page.cursor
                for event in in_turns(page.events):
                    if stop.is_set():
                        return
                    if event is None:
                        run_blocking(asyncio.sleep(0))  # Under gevent, this lets other greenlets run.
                    else:
                        yield event

    def read(
        self,
        topic: str,
        *,
        key: object = ALL_KEYS,  # Stability: experimental.
        order: Literal["oldest", "newest"] = "oldest",  # Stability: experimental.
        start: str | None = None,
        until: str | None = None,  # Stability: experimental.
        filter: str | None = None,
        raw: bool = False,
        cursor: str | None = None,
        max_events: int = 500,
        wait: float = 0,
    ) -> Page:
        """Reads one page of all partitions. A page without events is the end, unless it has `scan_limit_reached` or `skipped`.

        Args:
            key: Reads only the events of this key, through an index (experimental). Pass the key as it was published, or the stored bytes
                if it has a schema. None is a `TypeError`.
            order: With `key`, which events come first (experimental). `newest` reads backwards, and never waits.
            start: The start position if there is no cursor: `earliest`, `latest`, or an ISO 8601 time. By default, no event is
                left out.
            until: Ends the read after the events that exist (experimental): `latest`, or an ISO 8601 time. A time selects the events with
                earlier timestamps, even if they are out of order, and a time in `start` is then their inclusive lower bound. Pass both
                again with a `cursor`.
            filter: A CEL expression that selects events, such as `key == "ada"`. See docs/events/filters.md.
            raw: Whether values with a schema id are returned as the stored bytes, instead of as JSON.
            cursor: The `cursor` of an earlier page or event, after which to continue.
            wait: Seconds to wait if no event is available, 0 to 20.

        Raises:
            OttlaError: On a non-retriable error, or at the client's timeout.
        """
        return run_blocking(TopicReader(self._transport, topic, start, until, filter, raw, key, order).read(cursor, wait, max_events))

    def apply(self, yaml: str, *, dry_run: bool = False, force: bool = False) -> ManifestChanges:
        """Creates or updates the resources in the text of a manifest, like `ottla apply`. Requires the operator role.

        Stability: experimental.

        Raises:
            OttlaError: If the manifest is invalid, or could delete data and `force` is not set.
        """
        return run_blocking(apply_manifest(self._transport, yaml, dry_run, force))

    def request(self, method: str, path: str, body: Mapping[str, object] | bytes | None = None) -> Any:
        """Sends an API request without retries, and returns the parsed response.

        Raises:
            OttlaError: On an error response, a network failure, or after 30 s without a response.
        """
        return run_blocking(self._transport.call_once(Request(method, path, is_anything, body)))

    def close(self) -> None:
        """Closes the connections, which all clients share, unless a request is in flight. The client stays usable."""
        run_blocking(close_connections())


def _run_reader(reader: GroupReader[_W], process: Callable[[_W, Mapping[str, object]], object]) -> None:
    owner = current_process()
    try:
        while run_blocking(reader.next_turn()):
            for work, headers in reader.turn():
                try:
                    reader.mark_handled(work, process(work, headers))
                except Exception as error:
                    reader.record_failure(error)
                    raise
    finally:
        if current_process() == owner:  # The child of a handler that forks is no member.
            run_blocking(reader.close())
