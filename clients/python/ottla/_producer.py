"""The batching producers of both clients."""

import asyncio
import itertools
from collections import defaultdict
from concurrent.futures import Future
from datetime import datetime
from functools import partial
from typing import Self

from ._buffer import Buffer, BufferedEvent, Limits
from ._events import Headers, NewEvent, Receipt
from ._log import warn
from ._loop import call_soon_if_open, run_async, run_blocking
from ._process import ProcessLocal
from ._threads import is_in_atexit
from ._transport import Transport

_SENDS_PER_YIELD = 100


class Producer:
    """Publishes events in batches. Created by `Ottla.producer`. Thread-safe. Leaving a `with` block flushes it.

    It preserves the `send` order within each partition. With a backlog, up to five requests are in flight. The first failure with each
    code is logged. While events are buffered, the producer has a thread, which keeps the process alive and runs the futures' callbacks.
    In an `atexit` function, that is too late, so there `send` waits for the event's result.
    In a forked child, the producer starts empty: earlier events and their futures belong to the parent.

    Stability: stable.
    """

    def __init__(self, transport: Transport, topic: str, limits: Limits) -> None:
        """Stability: internal."""
        self._transport = transport
        self._topic = topic
        self._buffer = ProcessLocal(partial(Buffer, transport, topic, limits, _complete_futures))

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *raised: object) -> None:
        self.flush()

    def send(
        self,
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
    ) -> Future[Receipt]:
        """Buffers an event, blocking while the buffer is full, except in a callback. See `Ottla.publish` for the arguments and errors."""
        content = NewEvent(
            self._topic,
            value,
            key=key,
            headers=headers,
            partition=partition,
            delay=delay,
            due_at=due_at,
            schema_id=schema_id,
            key_schema_id=key_schema_id,
        )
        future: Future[Receipt] = Future()
        future.set_running_or_notify_cancel()  # A buffered event cannot be cancelled.
        event = BufferedEvent(content, id, self._transport.trace_context(), future)
        buffer = self._buffer.get()
        if not buffer.add(event) and not buffer.is_in_callback():
            try:
                run_blocking(buffer.wait_for_space(event))
            except BaseException:
                event.is_withdrawn = True
                raise
        if is_in_atexit():
            run_blocking(buffer.drain())
        return future

    def flush(self) -> None:
        """Sends the buffered events immediately, and waits for their results. Raises the first error that no earlier flush has raised.

        Concurrent flushes all raise that error, whoever sent the event. Callers that share a producer need the future of their `send`.

        Raises:
            RuntimeError: In the callback of one of this producer's futures, where it would wait for itself.
        """
        run_blocking(self._buffer_to_wait_for().flush())

    def close(self, *, timeout: float) -> None:
        """Like `flush`, but after `timeout` seconds, the events that remain fail with `no_response`. The producer stays usable."""
        run_blocking(self._buffer_to_wait_for().close(timeout))

    def _buffer_to_wait_for(self) -> Buffer:
        buffer = self._buffer.get()
        if buffer.is_in_callback():
            raise RuntimeError("flush and close must not be called in the callback of a send, because they would wait for that callback.")
        return buffer


def _complete_futures(events: list[BufferedEvent]) -> None:
    for event in events:
        try:
            if isinstance(event.result, Exception):
                event.future.set_exception(event.result)
            elif event.result:
                event.future.set_result(event.result)
        except BaseException as error:  # A future itself logs only the `Exception`s of its callbacks.
            warn("The callback of a send failed", error=error)


class AsyncProducer:
    """`Producer` for asyncio. It publishes in the order of the calls to `send`. Leaving an `async with` block flushes it.

    Stability: experimental.
    """

    def __init__(self, transport: Transport, topic: str, limits: Limits) -> None:
        self._transport = transport
        self._topic = topic
        self._buffer = ProcessLocal(partial(Buffer, transport, topic, limits, _complete_on_event_loops))
        self._send_numbers = itertools.count(1)

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *raised: object) -> None:
        await self.flush()

    async def send(
        self,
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
    ) -> asyncio.Future[Receipt]:
        """Buffers an event, waiting while the buffer is full. Returns a future for its receipt. See `Ottla.publish` for the arguments."""
        content = NewEvent(
            self._topic,
            value,
            key=key,
            headers=headers,
            partition=partition,
            delay=delay,
            due_at=due_at,
            schema_id=schema_id,
            key_schema_id=key_schema_id,
        )
        future: asyncio.Future[Receipt] = asyncio.get_running_loop().create_future()
        event = BufferedEvent(content, id, self._transport.trace_context(), future)
        buffer = self._buffer.get()
        try:
            if not buffer.add(event):
                await run_async(buffer.wait_for_space(event))
            elif next(self._send_numbers) % _SENDS_PER_YIELD == 0:
                # A loop of sends must let the event loop complete their futures, or those would use ever more memory.
                await asyncio.sleep(0)
        except BaseException:
            event.is_withdrawn = True
            raise
        if is_in_atexit():
            await run_async(buffer.drain())
        return future

    async def flush(self) -> None:
        """See `Producer.flush`. Cancelling it leaves the events in the buffer."""
        await run_async(self._buffer.get().flush())

    async def close(self, *, timeout: float) -> None:
        """See `Producer.close`."""
        await run_async(self._buffer.get().close(timeout))


def _complete_on_event_loops(events: list[BufferedEvent]) -> None:
    events_by_loop = defaultdict(list)
    for event in events:
        events_by_loop[event.future.get_loop()].append(event)
    for loop, its_events in events_by_loop.items():
        call_soon_if_open(loop, partial(_complete_asyncio_futures, its_events))


def _complete_asyncio_futures(events: list[BufferedEvent]) -> None:
    awaited = [event for event in events if event.result and not event.future.cancelled()]
    _complete_futures(awaited)
    for event in awaited:
        event.future.exception()  # The producer has logged the failure, so asyncio need not log it for each event.
