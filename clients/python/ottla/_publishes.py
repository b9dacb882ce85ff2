"""Calls of `publish`, which share requests if they are concurrent."""

import asyncio
import contextvars
import time
from collections.abc import Callable, Mapping
from functools import partial

from ._events import Receipt, event_fields
from ._json import to_json
from ._loop import io_loop
from ._pending import PendingEvent
from ._process import ProcessLocal
from ._sender import Sender
from ._transport import Transport

# How long a call waits for the requests in flight. It is bounded, so that one that is stuck delays no other.
_LINGER_SECONDS = 0.002
_BATCH_BYTES = 256 << 10


class AwaitedEvent(PendingEvent):
    """The event of one call. Its constructor serializes it, on the caller's thread."""

    __slots__ = ("context", "deadline", "future", "is_delayed")

    future: asyncio.Future[Receipt]
    deadline: float

    def __init__(self, value: object, key: object, id: str | None, options: Mapping[str, object]) -> None:
        fields = event_fields(value, key, id, options)
        super().__init__(fields, key, to_json(fields))
        self.context = contextvars.copy_context()
        self.is_delayed = "delay_ms" in options or "due_at" in options


# A client, a topic, whether the events have ids, and whether they are delayed. Among events with ids, one without would get a generated id.
# Among delayed events, one without a delay would wait with them at `too_many_delayed`.
_Destination = tuple[Transport, str, bool, bool]


class _Batch:
    """The calls that share a request."""

    def __init__(self) -> None:
        self.events: list[AwaitedEvent] = []
        self.size_bytes = 0
        self.task: asyncio.Task[None] | None = None

    def cancel(self, event: AwaitedEvent) -> None:
        """Aborts the request once no call waits for it."""
        event.is_cancelled = True
        if self.task and all(each.future.done() for each in reversed(self.events)):
            self.task.cancel()

    def report(self, unexpected: BaseException | None = None) -> None:
        """Ends the calls whose events have results. The others fail with `unexpected`, if there is such an error."""
        for event in self.events:
            result = event.result or unexpected
            if not result or event.future.done():
                continue
            if isinstance(result, Receipt):
                event.future.set_result(result)
            elif isinstance(result, BaseException):
                event.future.set_exception(result)


class _Combiner:
    """Combines the calls for one destination. It exists while any is incomplete. Owned by the I/O loop.

    A call is sent at once if no request is in flight. Otherwise, it joins a batch that is sent when the last request has ended, when it is
    full, or after the linger time.
    """

    def __init__(self, destination: _Destination) -> None:
        self._destination = destination
        self._open = _Batch()
        self._timer: asyncio.Handle | None = None
        self._in_flight_count = 0

    async def send_first(self, event: AwaitedEvent) -> Receipt:
        """Sends the call for which the combiner was created. It shares no request, so it needs no further task."""
        self._in_flight_count += 1
        try:
            await self._deliver([event], lambda: None)
        finally:
            self._on_request_end()
        if isinstance(event.result, Exception):
            raise event.result
        assert isinstance(event.result, Receipt)
        return event.result

    def add(self, event: AwaitedEvent) -> _Batch:
        if self._open.size_bytes + event.size_bytes > _BATCH_BYTES:
            self._start_batch()
        batch = self._open
        batch.events.append(event)
        batch.size_bytes += event.size_bytes
        if batch.size_bytes >= _BATCH_BYTES:
            self._start_batch()
        elif not self._timer:
            self._timer = io_loop().call_later(_LINGER_SECONDS, self._start_batch)
        return batch

    def _start_batch(self) -> None:
        if self._timer:
            self._timer.cancel()
        batch, self._open, self._timer = self._open, _Batch(), None
        if batch.events:
            self._in_flight_count += 1
            # A shared request belongs to no caller, so it gets nobody's context variables.
            context = batch.events[0].context if len(batch.events) == 1 else contextvars.Context()
            batch.task = context.run(io_loop().start_task, self._send(batch))
            batch.task.add_done_callback(partial(self._on_sent, batch))

    async def _send(self, batch: _Batch) -> None:
        await self._deliver(batch.events, batch.report)
        batch.report()

    async def _deliver(self, events: list[AwaitedEvent], on_retry: Callable[[], object]) -> None:
        transport, topic, *_ = self._destination
        sender = Sender(transport, topic, is_buffered=False, mixes_callers=len(events) > 1)
        # The deadlines of the later calls end within the linger time of the first.
        await sender.deliver(events, events[0].deadline, on_retry)

    def _on_sent(self, batch: _Batch, task: asyncio.Task[None]) -> None:
        if not task.cancelled() and task.exception():
            batch.report(task.exception())
        self._on_request_end()

    def _on_request_end(self) -> None:
        self._in_flight_count -= 1
        if not self._in_flight_count:
            self._start_batch()
        if not self._in_flight_count:
            del _COMBINERS.get()[self._destination]


_COMBINERS: ProcessLocal[dict[_Destination, _Combiner]] = ProcessLocal(dict)


async def publish(transport: Transport, topic: str, event: AwaitedEvent) -> Receipt:
    """See `Ottla.publish`. Runs on the I/O loop."""
    event.deadline = time.monotonic() + transport.timeout
    destination = transport, topic, event.has_id, event.is_delayed
    combiners = _COMBINERS.get()
    if destination not in combiners:
        combiners[destination] = _Combiner(destination)
        return await combiners[destination].send_first(event)
    event.future = asyncio.get_running_loop().create_future()
    batch = combiners[destination].add(event)
    try:
        return await event.future
    except asyncio.CancelledError:
        batch.cancel(event)
        raise
