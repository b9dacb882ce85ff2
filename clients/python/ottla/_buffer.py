"""A producer's events in one process, from their `send` until their futures are complete."""

import asyncio
import contextvars
import math
import queue
import threading
import time
from collections import deque
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

from ._errors import OttlaError
from ._events import Receipt
from ._lanes import Lane, Lanes
from ._log import warn
from ._loop import io_loop, until_stopped
from ._pending import PendingEvent, expand
from ._sender import Sender
from ._threads import hand_over, start_thread
from ._transport import Request, Transport, has

_PARTITION_COUNT_MAX_AGE_SECONDS = 60
# While events keep arriving, the I/O loop fetches them at this interval, which is cheaper than waking it for each.
_FETCH_INTERVAL_SECONDS = 0.001
# How soon the producer's thread notices a `send` that an exception such as KeyboardInterrupt has left half done.
_RECOVERY_SECONDS = 1


@dataclass(frozen=True)
class Limits:
    """See `Ottla.producer`."""

    linger: float
    batch_bytes: int
    buffer_bytes: int

    def __post_init__(self) -> None:
        for name, value in vars(self).items():
            if not 0 <= value < math.inf:
                raise ValueError(f"{name} must be finite and not negative, but is {value}.")


class BufferedEvent(PendingEvent):
    __slots__ = "assumed_partition", "is_reported", "is_withdrawn", "number", "on_admission", "outcome", "queued_at"

    def __init__(self, fields: Mapping[str, object], key: object, json: bytes, outcome: Any) -> None:
        PendingEvent.__init__(self, fields, key, json)
        #: What gets the result, such as a future. Only the producer knows its type.
        self.outcome = outcome
        #: Set if the `send` ends with an exception while it waits for space. The event is then dropped, unless it is in a lane.
        self.is_withdrawn = False
        #: The position among the producer's events, or -1 while the event is in the inbox.
        self.number = -1
        self.assumed_partition: int | None = None
        self.queued_at = math.inf
        self.is_reported = False
        self.on_admission: asyncio.Event | None = None


def _is_misrouted(event: BufferedEvent) -> bool:
    """Returns whether the server has stored an event in another partition than its lane assumes."""
    receipt = event.result
    return isinstance(receipt, Receipt) and event.assumed_partition not in (None, receipt.partition) and not receipt.repeated


@dataclass
class _FirstFailure:
    """The first failure since a flush has last raised one. Concurrent flushes share it, so that all of them raise it."""

    error: Exception | None = None


class Buffer:
    """Batches a producer's events. An event passes through three places, each with its own thread:

    1. `add` appends it to the inbox, on any thread of the application.
    2. The I/O loop moves it to a lane once there is space, and sends it. All methods run there, unless they say otherwise.
    3. The producer's thread completes its future, which may run callbacks of the application.

    Invariants: the producer's thread runs while an event is in any of these places, and so keeps the process alive. The I/O loop takes no
    lock, because a signal handler may wait for it while its thread is inside `add`.
    """

    def __init__(self, transport: Transport, topic: str, limits: Limits, complete: Callable[[list[BufferedEvent]], None]) -> None:
        self._loop = io_loop()
        self._transport = transport
        self._topic = topic
        self._sender = Sender(transport, topic, is_buffered=True)
        self._limits = limits
        self._complete = complete
        self._inbox: deque[BufferedEvent] = deque()
        self._will_dispatch = False  # Whether the I/O loop is going to look at the inbox.
        # Events with results, and what to call on the I/O loop once their futures are complete.
        self._results: queue.SimpleQueue[tuple[list[BufferedEvent], Callable[[], object]]] = queue.SimpleQueue()
        self._completed_bytes = 0  # Cumulative. Written by the producer's thread.

        self._lock = threading.RLock()  # Guards the two fields below.
        self._added_bytes = 0  # Cumulative.
        self._thread: threading.Thread | None = None

        # The I/O loop owns the remaining fields.
        self._lanes: Lanes[BufferedEvent] = Lanes()
        self._bytes_in_lanes = 0
        # Cumulative event counts: events that have left the inbox, events to send without lingering, and events to fail if incomplete.
        self._admitted_count = self._flush_count = self._closed_count = 0
        self._timer: asyncio.TimerHandle | None = None
        self._dispatched = asyncio.Event()
        self._partition_count = 1
        self._partition_count_expires_at = -math.inf
        self._failure = _FirstFailure()
        self._logged_kinds: set[str] = set()

    def add(self, events: list[BufferedEvent]) -> bool:
        """Adds events without blocking. Returns False if the caller should then `wait_for_space`. Thread-safe."""
        size_bytes = events[0].size_bytes if len(events) == 1 else sum(event.size_bytes for event in events)
        with self._lock:
            self._thread = self._thread or start_thread("ottla-producer", self._run_thread, daemon=False)
            buffered_bytes = self._added_bytes - self._completed_bytes
            self._added_bytes += size_bytes
            self._inbox += events
        if not self._will_dispatch:
            self._wake_io_loop()
        return buffered_bytes + size_bytes <= self._limits.buffer_bytes or (not buffered_bytes and len(events) == 1)

    def is_in_callback(self) -> bool:
        """Returns whether the caller is the producer's thread, which must not wait for events. Thread-safe."""
        return threading.current_thread() is self._thread

    async def wait_for_space(self, event: BufferedEvent) -> None:
        self._dispatch()
        if event.number < 0:
            event.on_admission = asyncio.Event()
            await event.on_admission.wait()

    async def drain(self) -> None:
        """Sends the buffered events immediately, and waits for their results."""
        count = self._event_count()
        self._flush_count = max(self._flush_count, count)
        self._dispatch()
        while self._admitted_count < count or self._lanes.first_incomplete() < count:
            await self._dispatched.wait()

    async def flush(self) -> None:
        """See `Producer.flush`."""
        failure = self._failure
        await self.drain()
        if failure.error:
            if self._failure is failure:
                self._failure = _FirstFailure()
            raise failure.error

    async def close(self, timeout: float) -> None:
        """See `Producer.close`."""
        if not 0 <= timeout < math.inf:
            raise ValueError(f"timeout must be finite and not negative, but is {timeout}.")
        self._loop.call_later(timeout, self._give_up, self._event_count())
        await self.flush()

    def _give_up(self, count: int) -> None:
        self._closed_count = max(self._closed_count, count)

    def _event_count(self) -> int:
        return self._admitted_count + len(self._inbox)

    def _wake_io_loop(self) -> None:
        self._will_dispatch = True
        # A batch belongs to no caller, so it gets nobody's context variables.
        self._loop.call_soon_threadsafe(self._dispatch, context=contextvars.Context())

    def _run_thread(self) -> None:
        """Runs on the producer's thread, until all events are complete."""
        while True:
            try:
                events, on_completed = self._results.get(timeout=_RECOVERY_SECONDS)
            except queue.Empty:
                self._wake_io_loop()
            else:
                self._complete(events)
                self._completed_bytes += sum(event.size_bytes for event in events)
                self._loop.call_soon_threadsafe(on_completed)
            if self._end_thread_if_idle():
                return

    def _end_thread_if_idle(self) -> bool:
        """Runs on the producer's thread. It does not wait for the lock, whose owner may be in a signal handler that waits for a flush."""
        if not self._lock.acquire(blocking=False):
            return False
        try:
            if self._completed_bytes == self._added_bytes:
                self._thread = None
            return self._thread is None
        finally:
            self._lock.release()

    def _dispatch(self) -> None:
        """Moves events from the inbox to the lanes, starts the batches that are due, and schedules its next run."""
        self._will_dispatch = False
        count_before = self._admitted_count
        self._admit_events()
        delay = self._start_batches()
        if self._admitted_count > count_before:
            self._will_dispatch = True
            delay = min(delay, _FETCH_INTERVAL_SECONDS)
        if self._timer:
            self._timer.cancel()
        self._timer = self._loop.call_later(delay, self._dispatch) if delay < math.inf else None
        self._dispatched.set()
        self._dispatched.clear()

    def _admit_events(self) -> None:
        now = time.monotonic()
        for _ in range(len(self._inbox)):
            event = self._inbox[0]
            if event.is_withdrawn:
                hand_over(self._results, ([event], lambda: None))
            elif not self._bytes_in_lanes or self._bytes_in_lanes + event.size_bytes <= self._limits.buffer_bytes:
                event.number = self._admitted_count
                event.queued_at = now
                self._bytes_in_lanes += event.size_bytes
                self._lanes.add(event)
            else:
                self._flush_count = max(self._flush_count, int(self._lanes.first_incomplete()) + 1)
                return
            self._inbox.popleft()
            self._admitted_count += 1
            if event.on_admission:
                event.on_admission.set()

    def _start_batches(self) -> float:
        """Returns the seconds until the linger time of the next batch ends, or infinity."""
        batch_bytes = min(self._limits.batch_bytes, self._sender.max_batch_bytes)
        while lane := self._lanes.next(self._partition_count if self._has_partition_count() else 1):
            first = lane.waiting[0]
            linger = first.queued_at + self._limits.linger - time.monotonic()
            if linger > 0 and first.number >= self._flush_count and self._lanes.waiting_bytes < batch_bytes:
                return linger
            self._lanes.begin_batch(lane, batch_bytes)
            self._loop.start_task(self._send(lane))
        return math.inf

    async def _send(self, lane: Lane[BufferedEvent]) -> None:
        batch = lane.in_flight
        deadline = min(time.monotonic(), batch[-1].queued_at + self._limits.linger) + self._transport.timeout

        def is_closed() -> bool:
            return batch[0].number < self._closed_count

        # The result of the events that get no other, so that no caller blocks forever.
        error: Exception = OttlaError("no_response", "The producer was closed.", retriable=True, may_be_appended=not is_closed())
        try:
            await until_stopped(self._sender.deliver(batch, deadline, lambda: self._report(batch)), is_closed)
        except Exception as unexpected:
            error = unexpected
        batch = expand(batch)
        for event in batch:
            event.result = event.result or error
        await self._report(batch).wait()
        await until_stopped(self._update_partition_count(batch), is_closed)
        # Recorded as the batch leaves its lane, so that every flush that waits for the batch sees it.
        self._failure.error = self._failure.error or next((event.result for event in batch if isinstance(event.result, Exception)), None)
        self._bytes_in_lanes -= sum(event.size_bytes for event in batch)
        lane.in_flight = []
        self._dispatch()

    def _report(self, batch: list[BufferedEvent]) -> asyncio.Event:
        """Passes the new results of a batch to the producer's thread. Returns an event that is set when their futures are complete."""
        events = [event for event in expand(batch) if event.result and not event.is_reported]
        for event in events:
            event.is_reported = True
            if isinstance(event.result, Exception):
                self._log_failure(event.result)
        completed = asyncio.Event()
        if events:
            hand_over(self._results, (events, completed.set))
        else:
            completed.set()
        return completed

    def _log_failure(self, error: Exception) -> None:
        kind = error.code if isinstance(error, OttlaError) else type(error).__name__
        if kind not in self._logged_kinds:
            self._logged_kinds.add(kind)
            warn("Send failed, further failures of this kind are not logged: topic=%s code=%s: %s", self._topic, kind, error)

    def _has_partition_count(self) -> bool:
        return time.monotonic() < self._partition_count_expires_at

    async def _update_partition_count(self, batch: list[BufferedEvent]) -> None:
        """Fetches the count if a backlog needs it. A failure only limits the producer to one request in flight, until the count expires."""
        if any(map(_is_misrouted, batch)):
            self._partition_count_expires_at = -math.inf
        if self._has_partition_count() or not self._lanes.has_backlog() or all(isinstance(event.result, Exception) for event in batch):
            return
        count = 1
        with suppress(Exception):
            topic = await self._transport.call_once(Request("GET", self._transport.path("topic", self._topic), has("partitions")))
            # The server may encode the keys of a framed topic, so their partitions cannot be predicted.
            count = 1 if topic.get("schema_validation") == "framed" else topic["partitions"]
        self._partition_count = count
        self._partition_count_expires_at = time.monotonic() + _PARTITION_COUNT_MAX_AGE_SECONDS
