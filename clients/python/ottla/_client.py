"""The entry point of the library."""

import ssl
import threading
from collections.abc import Callable, Generator, Mapping
from typing import Any

from ._consumer import Consumer
from ._events import Event, Headers, Receipt, encode
from ._producer import PendingEvent, Producer, Sender
from ._transport import Transport
from ._worker import Job, Worker

_SESSION_TIMEOUT = 45


class Ottla:
    """A client for one deployment. Thread-safe. Retried requests, failed jobs and lost leases are logged to the logger `ottla`.

    Args:
        urls: The server URL, or comma-separated node URLs. After a retriable error, the client switches to the next one.
        token: The access token, if the server requires one.
        tls: The TLS context. By default, the system's CA certificates are trusted.
        cluster: Needed only if several clusters have a topic of the same name.
        retry_for: How long a publish is retried, in seconds. Reads are retried indefinitely.

    Raises:
        ValueError: If a URL or the token is malformed.
    """

    def __init__(
        self, urls: str, *, token: str | None = None, tls: ssl.SSLContext | None = None, cluster: str | None = None, retry_for: float = 120
    ) -> None:
        self._transport = Transport(urls, token, tls, cluster)
        self._retry_for = retry_for

    def publish(
        self,
        topic: str,
        value: object,
        *,
        id: str | None = None,
        key: str | bytes | None = None,
        headers: Headers | None = None,
        partition: int | None = None,
        delay: float = 0,
    ) -> Receipt:
        """Publishes one event, and blocks until it is committed.

        Args:
            value: Bytes, None for a tombstone, or any value that `json.dumps` accepts.
            id: The deduplication id, 1 to 256 bytes. Default: a random UUID.
            key: Events with the same key go to the same partition, unless `partition` is set.
            delay: Seconds before queues deliver the event, up to 30 days. Consumers and streams receive it immediately.

        Raises:
            OttlaError: On a non-retriable error, or when `retry_for` has elapsed.
        """
        event = PendingEvent(value, id, key, headers, partition=partition, delay_ms=round(delay * 1000) or None)
        Sender(self._transport, topic, self._retry_for).deliver([event])
        return event.future.result()

    def producer(self, topic: str, *, linger: float = 0.005, batch_bytes: int = 256 << 10, buffer_bytes: int = 8 << 20) -> Producer:
        """Creates a batching producer for a topic.

        Args:
            linger: Seconds to wait for more events before sending a batch.
            batch_bytes: The size at which a batch is sent immediately. A larger event forms its own batch.
            buffer_bytes: The maximum total JSON size of unacknowledged events.
        """
        return Producer(Sender(self._transport, topic, self._retry_for), linger, batch_bytes, buffer_bytes)

    def consume(
        self,
        topic: str,
        handle: Callable[[Event], object],
        *,
        group: str,
        start: str = "earliest",
        client_id: str | None = None,
        session_timeout: float = _SESSION_TIMEOUT,
        stop: threading.Event | None = None,
    ) -> None:
        """Consumes a topic as a member of a group, until `stop` is set.

        Events are handled one at a time, at least once: an offset is committed only after its handler has returned. If the handler raises,
        the member leaves the group and the exception propagates.

        Args:
            start: The start position if there is no committed offset: `earliest`, `latest`, or an ISO 8601 time.
            client_id: The name shown in the group's member list.
            session_timeout: Seconds without a heartbeat after which the member's partitions are reassigned, 1 to 3600.

        Raises:
            OttlaError: On a non-retriable error.
            TypeError: If the handler is a coroutine or generator function.
        """
        subscription = {"topics": [topic], "group": group, "from": start, "auto_commit": False, **encode("client_id", client_id)}
        Consumer(self._transport, subscription, session_timeout, stop or threading.Event()).consume(handle)

    def work(self, queue: str, handle: Callable[[Job], object], *, stop: threading.Event | None = None) -> None:
        """Processes the events of a queue one at a time, until `stop` is set. The lease is renewed while the handler runs.

        The event is accepted if the handler returns, and dead-lettered if it raises `Rejected`. After any other exception it is retried, by
        the queue's retry policy or after the delay of a `RetryLater`. Exceptions are logged. After `stop` is set, no handler starts, and a
        failure of the running one uses no attempt. See docs/workers.md.

        Raises:
            OttlaError: On a non-retriable error, such as `queue_not_found`.
            TypeError: If the handler is a coroutine or generator function.
        """
        Worker(self._transport, queue, handle, stop or threading.Event()).run()

    def stream(self, topic: str, *, start: str = "earliest", stop: threading.Event | None = None) -> Generator[Event, None, None]:
        """Yields the events of all partitions as they arrive, without a shared group. Resumes from its position after a retriable error.

        Raises:
            OttlaError: On a non-retriable error.
        """
        return Consumer(self._transport, {"topics": [topic], "from": start}, _SESSION_TIMEOUT, stop or threading.Event()).stream()

    def request(self, method: str, path: str, body: Mapping[str, object] | bytes | None = None) -> Any:
        """Sends an API request without retries, and returns the parsed response.

        Raises:
            OttlaError: On an error response, a network failure, or a socket timeout after 30 s.
        """
        return self._transport.request(method, path, body)

    def close(self) -> None:
        """Closes the idle connections. The client stays usable."""
        self._transport.close()
