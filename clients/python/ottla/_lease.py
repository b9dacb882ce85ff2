"""The leases of queue workers."""

import math
import threading
import time
from collections.abc import Iterable, Iterator, Mapping
from concurrent.futures import Future, InvalidStateError
from contextlib import contextmanager, suppress
from typing import Any, Literal

from ._events import NewEvent
from ._json import parse_events
from ._transaction import commit_transaction, transaction_events
from ._transport import LOG, OttlaError, Transport


class QueueClient:
    """Sends the requests of one queue. Thread-safe."""

    def __init__(self, transport: Transport, name: str) -> None:
        self.transport = transport
        self.name = name

    def post(self, action: Literal["take", "ack"], fields: Mapping[str, object], timeout: float = math.inf) -> Any:
        return self.transport.request("POST", self.transport.path("queue", self.name, action), fields, timeout=timeout, parse=parse_events)


class Lease:
    """The lease on one event. It is lost only if the server says so, or at the time limit, so it can outlast an outage."""

    def __init__(self, queue: QueueClient, event: Any, duration: float) -> None:
        self.token: str = event["lease"]
        #: Identifies the event in log messages.
        self.label = f"queue={queue.name} " + "topic={topic} partition={partition} offset={offset} delivery={delivery}".format_map(event)
        self.lost = threading.Event()
        #: Completes after `lost` is set, for code that needs a callback.
        self.loss: Future[None] = Future()
        self.timed_out = False
        #: Whether a transaction has accepted the event.
        self.accepted = False
        self._accepting = False
        self._queue = queue
        self._duration = duration
        self._renewed_at = time.monotonic()
        #: The `time.monotonic` value of the time limit. A renewal can change it.
        self.deadline = math.inf
        self._limited_since = math.inf

    def update_time_limit(self, response: Any) -> None:
        """Applies the limit of a take or renewal response. As on the server, it counts from when the attempt first had a limit."""
        if limit_ms := response.get("time_limit_ms"):
            self._limited_since = min(self._limited_since, time.monotonic())
            self.deadline = self._limited_since + limit_ms / 1000
        else:
            self.deadline = math.inf

    @contextmanager
    def renewing(self) -> Iterator[None]:
        """Renews the lease on another thread until the block ends."""
        done = threading.Event()
        try:
            threading.Thread(target=self._renew_until, args=[done], name="ottla-lease", daemon=True).start()
            yield
        finally:
            done.set()
        # Code that holds the interpreter lock prevents renewals, and an accept does not reveal that another worker has finished the event.
        if not self.lost.is_set() and not self.accepted and self._has_expired() and self._renew():
            self.mark_lost()

    def mark_lost(self) -> None:
        if not self.lost.is_set():
            LOG.warning("Lease lost, the event may be processed twice: %s", self.label)
            self.abandon()

    def mark_timed_out(self) -> None:
        LOG.warning("Time limit exceeded: %s", self.label)
        self.timed_out = True
        self.abandon()

    def abandon(self) -> None:
        """Notifies the handler that its result will be ignored. Idempotent."""
        self.lost.set()
        with suppress(InvalidStateError):
            self.loss.set_result(None)

    def accept_with(self, events: Iterable[NewEvent]) -> None:
        """See `Job.accept_with`."""
        fields = {"queue": self._queue.name, "accept": self.token, "events": transaction_events(events)}
        if self.accepted:
            raise RuntimeError("The job has already been accepted.")
        if self.lost.is_set():
            raise OttlaError("lease_lost", "The lease was lost.", may_be_appended=False)
        self._accepting = True
        try:
            commit_transaction(self._queue.transport, fields)
            self.accepted = True
        finally:
            self._accepting = False

    def _renew_until(self, done: threading.Event) -> None:
        while not self.lost.is_set() and not done.wait(self._duration / 3) and not self.accepted:
            is_lost = self._renew()
            # A renewal also reports a loss if this worker's own transaction has ended the lease.
            if is_lost and not (done.is_set() or self._accepting or self.accepted):
                self.mark_lost()

    def _has_expired(self) -> bool:
        return time.monotonic() - self._renewed_at >= self._duration

    def _renew(self) -> bool:
        """Returns whether the server reports the lease as lost."""
        sent_at = time.monotonic()
        try:
            response = self._send_renewal()
        except OttlaError as error:
            LOG.warning("Lease renewal failed: %s: %s", self.label, error)
            return False
        self.update_time_limit(response)
        if response["lost"]:
            return True
        self._renewed_at = sent_at
        self._duration = response["lease_ms"] / 1000
        return False

    def _send_renewal(self) -> Any:
        """Tries twice. The first timeout is short, so that an unresponsive node or connection does not use up the lease."""
        first_timeout = self._duration / 3
        try:
            return self._queue.post("ack", {"renew": self.token}, timeout=first_timeout)
        except OttlaError:
            return self._queue.post("ack", {"renew": self.token}, timeout=2 * first_timeout)
