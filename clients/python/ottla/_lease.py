"""The leases of queue workers."""

import asyncio
import math
import threading
import time
from collections.abc import Callable, Coroutine, Iterable, Mapping
from typing import Any, Literal

from ._errors import OttlaError
from ._events import NewEvent
from ._log import warn
from ._raw_values import parse_events
from ._transaction import commit_transaction, serialize_events
from ._transport import Call, Request, Transport, has


class QueueClient:
    """Creates the requests of one queue. Immutable."""

    def __init__(self, transport: Transport, name: str) -> None:
        self.transport = transport
        self.name = name
        self._paths = {action: transport.path("queue", name, action) for action in ("take", "ack")}

    def request(self, action: Literal["take", "ack"], fields: Mapping[str, object], wait: float = 0) -> Request:
        return Request("POST", self._paths[action], has("lost"), fields, parse=parse_events, wait=wait)


def require_acceptable(is_accepted: bool, lost: threading.Event) -> None:
    if is_accepted:
        raise RuntimeError("The job has already been accepted.")
    if lost.is_set():
        raise OttlaError("lease_lost", "The lease was lost.", may_be_appended=False)


def mark_lost(leases: "list[Lease]", response: Any) -> None:
    """Marks the leases that a response lists as lost."""
    for lease in leases:
        if lease.token in response["lost"]:
            lease.mark_lost()


class Lease:
    """The lease on one event. It is lost only if the server says so, or at the time limit, so it can outlast an outage.

    Owned by the I/O loop. A handler's thread may use `event`, `lost` and `accept_with`.
    """

    def __init__(self, queue: QueueClient, event: Any, duration: float) -> None:
        #: The event as the server has sent it.
        self.event = event
        self.token: str = event["lease"]
        #: Identifies the event in log messages.
        self.label = f"queue={queue.name} " + "topic={topic} partition={partition} offset={offset} delivery={delivery}".format_map(event)
        self.lost = threading.Event()
        #: Is called once, after `lost` is set.
        self.on_lost: Callable[[], object] = lambda: None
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

    async def keep_renewing(self) -> None:
        """Renews the lease until it ends, or until this is cancelled."""
        while not self.lost.is_set():
            await asyncio.sleep(self._duration / 3)
            if self.accepted:
                return
            is_lost = await self._renew()
            # A renewal also reports a loss if this worker's own transaction has ended the lease.
            if is_lost and not (self._accepting or self.accepted):
                self.mark_lost()

    async def verify_if_expired(self) -> None:
        """Code that holds the interpreter lock prevents renewals, and an accept does not reveal that another worker has finished."""
        has_expired = time.monotonic() - self._renewed_at >= self._duration
        if has_expired and not self.lost.is_set() and not self.accepted and await self._renew():
            self.mark_lost()

    def mark_lost(self) -> None:
        if not self.lost.is_set():
            warn("Lease lost, the event may be processed twice: %s", self.label)
            self.abandon()

    def mark_timed_out(self) -> None:
        warn("Time limit exceeded: %s", self.label)
        self.timed_out = True
        self.abandon()

    def abandon(self) -> None:
        """Notifies the handler that its result will be ignored. Idempotent."""
        if not self.lost.is_set():
            self.lost.set()
            self.on_lost()

    def accept_with(self, events: Iterable[NewEvent]) -> Coroutine[Any, Any, None]:
        """See `JobLease`."""
        return self._commit(serialize_events(events), self._queue.transport.trace_context())

    async def _commit(self, events: list[bytes], trace: Mapping[str, str]) -> None:
        require_acceptable(self.accepted, self.lost)
        self._accepting = True
        try:
            await commit_transaction(self._queue.transport, events, {"queue": self._queue.name, "accept": self.token}, trace)
            self.accepted = True
        finally:
            self._accepting = False

    async def _renew(self) -> bool:
        """Returns whether the server reports the lease as lost."""
        sent_at = time.monotonic()
        try:
            response = await self._send_renewal()
        except OttlaError as error:
            warn("Lease renewal failed: %s: %s", self.label, error)
            return False
        self.update_time_limit(response)
        if response["lost"]:
            return True
        self._renewed_at = sent_at
        self._duration = response["lease_ms"] / 1000
        return False

    async def _send_renewal(self) -> Any:
        """Tries twice. The first timeout is short, so that an unresponsive node or connection does not use up the lease."""
        request = self._queue.request("ack", {"renew": self.token})
        first_timeout = self._duration / 3
        try:
            return await Call(self._queue.transport, first_timeout, is_retried=False).send(request)
        except OttlaError:
            return await Call(self._queue.transport, 2 * first_timeout, is_retried=False).send(request)
