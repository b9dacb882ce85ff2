"""The entry point of the library."""

import ssl
import threading
from collections.abc import Callable, Generator, Iterable, Mapping
from datetime import datetime
from typing import Any, Self, Unpack, cast

from ._consumer import Consumer, GroupOptions
from ._events import Event, Headers, NewEvent, Receipt
from ._job import Job
from ._jobs import Jobs
from ._lease import QueueClient
from ._producer import PendingEvent, Producer, Sender
from ._reader import Page, TopicReader
from ._resources import IncomingWebhooks, Queues, Topics, Webhooks
from ._sequence import TRANSACTIONS, open_sequence
from ._trace import Tracer
from ._transaction import TransactionReceipt, commit_transaction, transaction_events
from ._transport import Transport
from ._worker import Worker
from .models import ManifestChanges

_MAX_WAIT_SECONDS = 20


class Ottla:
    """A client for one deployment. Thread-safe. Retried requests, failed jobs and lost leases are logged to the logger `ottla`.

    Stability: stable.

    Args:
        urls: The server URL, or comma-separated node URLs. After a retriable error, the client switches to the next one.
        token: The access token, if the server requires one.
        tls: The TLS context. By default, the system's CA certificates are trusted.
        cluster: Default: the cluster that had the topic first, or else the default cluster.
        retry_for: How long a call is retried, in seconds. Streams, consumers and workers retry indefinitely.
        trace_context: Returns the W3C headers of the application's active span, for published events. By default, they get the context
            of the event being handled.

    Raises:
        ValueError: If a URL or the token is malformed.
    """

    def __init__(
        self,
        urls: str,
        *,
        token: str | None = None,
        tls: ssl.SSLContext | None = None,
        cluster: str | None = None,
        retry_for: float = 120,
        trace_context: Tracer | None = None,
    ) -> None:
        self._transport = Transport(urls, token, tls, cluster, retry_for, trace_context)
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
        delay: float = 0,
        due_at: datetime | None = None,
        schema_id: int | None = None,
        key_schema_id: int | None = None,
    ) -> Receipt:
        """Publishes one event, and blocks until it is committed.

        Args:
            value: Bytes, None for a tombstone, or any value that `json.dumps` accepts.
            id: 1 to 256 bytes. Prevents duplicates across calls, within the deduplication window. The client's own retries need no id.
            key: Events with the same key go to the same partition, unless `partition` is set. Text, bytes, or JSON if it has a schema.
            delay: Seconds before queues deliver the event, up to 30 days. Consumers and streams receive it immediately.
            due_at: The time before which queues do not deliver the event. An alternative to `delay`.
            schema_id: The registered schema with which the server encodes the value. Default on a `framed` topic: the latest version.
            key_schema_id: Likewise for the key.

        Raises:
            OttlaError: On a non-retriable error, or when `retry_for` has elapsed.
        """
        content = NewEvent(
            topic,
            value,
            key=key,
            headers=headers,
            partition=partition,
            delay=delay,
            due_at=due_at,
            schema_id=schema_id,
            key_schema_id=key_schema_id,
        )
        event = PendingEvent(content, id, self._transport.trace_context())
        Sender(self._transport, topic).deliver([event])
        return event.future.result()

    def transaction(self, events: Iterable[NewEvent], *, id: str | None = None) -> TransactionReceipt:
        """Publishes up to 4 MiB of events to topics of one cluster atomically.

        Args:
            id: An idempotency key of 1 to 256 printable ASCII characters, which also prevents duplicates across calls.

        Raises:
            OttlaError: On a non-retriable error, or when `retry_for` has elapsed.
        """
        fields = {"events": transaction_events(events)}
        if id is not None:
            return commit_transaction(self._transport, fields, id)
        with open_sequence(TRANSACTIONS) as sequence:
            return commit_transaction(self._transport, {**sequence, **fields})

    def producer(self, topic: str, *, linger: float = 0.005, batch_bytes: int = 256 << 10, buffer_bytes: int = 8 << 20) -> Producer:
        """Creates a batching producer for a topic.

        Args:
            linger: Seconds to wait for more events before sending a batch.
            batch_bytes: The size at which a batch is sent immediately. A larger event forms its own batch.
            buffer_bytes: The maximum total JSON size of unacknowledged events.
        """
        return Producer(self._transport, topic, linger, batch_bytes, buffer_bytes)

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

        Events are handled one at a time, at least once: an offset is committed only after its handler has returned. If the handler raises,
        the member leaves the group and the exception propagates.

        Args:
            start: The start position if there is no committed offset: `earliest`, `latest`, or an ISO 8601 time. Default: `earliest`.
            filter: A CEL expression that selects events. All members of the group must have the same one.
            raw: Whether values with a schema id are returned as the stored bytes, instead of as JSON.
            max_events: The maximum number of events per response. Default: 500.
            client_id: The name shown in the group's member list.
            session_timeout: Seconds without a heartbeat after which the member's partitions are reassigned, 1 to 3600. Default: 45.

        Raises:
            OttlaError: On a non-retriable error.
            TypeError: If the handler is a coroutine or generator function.
        """
        Consumer(self._transport, topic, group, options, stop or threading.Event()).consume(handle)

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
        are committed in one transaction, so lower `max_events` if they could exceed 4 MiB. If `convert` raises, the exception propagates,
        and the group resumes at the start of the page.

        Raises:
            OttlaError: On a non-retriable error.
        """
        Consumer(self._transport, topic, group, options, stop or threading.Event()).transform(convert)

    def work(
        self, queue: str, handle: Callable[[Job], object], *, concurrency: int = 1, raw: bool = False, stop: threading.Event | None = None
    ) -> None:
        """Processes the events of a queue, until `stop` is set. A lease is renewed while its handler runs. See docs/queues.md.

        The event is accepted if the handler returns, dead-lettered if it raises `Rejected`, and delayed if it raises `Postpone`. After any
        other exception it is retried, by the queue's retry policy or after the delay of a `RetryLater`. Exceptions are logged. At the
        queue's time limit, the attempt fails, `job.lease_lost` is set, and the worker continues without waiting for the handler.

        Args:
            handle: Runs on the calling thread only if the concurrency is 1 and the queue has no time limit.
            concurrency: The number of events processed at the same time, 1 to 1000.
            raw: Whether values with a schema id are delivered as the stored bytes, instead of as JSON.
            stop: After it is set, no handler starts, and a failure of a running one uses no attempt.

        Raises:
            OttlaError: On a non-retriable error, such as `queue_not_found`.
            TypeError: If the handler is a coroutine or generator function.
        """
        Worker(QueueClient(self._transport, queue), handle, concurrency, raw, stop or threading.Event()).run()

    def stream(
        self,
        topic: str,
        *,
        start: str = "earliest",
        filter: str | None = None,
        raw: bool = False,
        cursor: str | None = None,
        stop: threading.Event | None = None,
    ) -> Generator[Event, None, None]:
        """Yields the events of all partitions as they arrive, until `stop` is set. See `read` for the other arguments.

        Stores nothing on the server, and resumes at its position after any outage.

        Raises:
            OttlaError: On a non-retriable error.
        """
        stop = stop or threading.Event()
        for page in TopicReader(self._transport, topic, start, filter, raw).pages(cursor, stop):
            for event in page.events:
                if stop.is_set():
                    return
                yield event

    def read(
        self,
        topic: str,
        *,
        start: str = "earliest",
        filter: str | None = None,
        raw: bool = False,
        cursor: str | None = None,
        max_events: int = 500,
        wait: float = 0,
    ) -> Page:
        """Reads one page of all partitions.

        Args:
            start: The start position if there is no cursor: `earliest`, `latest`, or an ISO 8601 time.
            filter: A CEL expression that selects events, such as `key == "ada"`. See docs/filters.md.
            raw: Whether values with a schema id are returned as the stored bytes, instead of as JSON.
            cursor: The `cursor` of an earlier page, after which to continue.
            wait: Seconds to wait if no event is available, 0 to 20.

        Raises:
            OttlaError: On a non-retriable error, or when `retry_for` has elapsed.
        """
        if wait > _MAX_WAIT_SECONDS:
            raise ValueError(f"wait must be at most {_MAX_WAIT_SECONDS} seconds.")
        reader = TopicReader(self._transport, topic, start, filter, raw)
        return self._transport.retry(lambda: reader.read(cursor, round(wait * 1000), max_events))

    def apply(self, yaml: str, *, dry_run: bool = False, force: bool = False) -> ManifestChanges:
        """Creates or updates the resources in the text of a manifest, like `ottla apply`. Requires the operator role.

        Stability: experimental.

        Raises:
            OttlaError: If the manifest is invalid, or could delete data and `force` is not set.
        """
        fields = {"yaml": yaml, "dry_run": dry_run, "force": force}
        return cast(ManifestChanges, self._transport.send_idempotent("POST", self._transport.path("manifest"), fields))

    def request(self, method: str, path: str, body: Mapping[str, object] | bytes | None = None) -> Any:
        """Sends an API request without retries, and returns the parsed response.

        Raises:
            OttlaError: On an error response, a network failure, or a socket timeout after 30 s.
        """
        return self._transport.request(method, path, body)

    def close(self) -> None:
        """Closes the idle connections. The client stays usable."""
        self._transport.close()
