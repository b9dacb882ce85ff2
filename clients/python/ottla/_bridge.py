"""Calls from an asyncio event loop to blocking code, and from that code back to the loop."""

import asyncio
import contextvars
import functools
import inspect
import threading
from collections.abc import AsyncIterator, Awaitable, Callable, Coroutine, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import suppress
from itertools import islice
from typing import Any, ParamSpec, TypeVar

from ._handler import UnusableHandler
from ._threads import run_on_new_thread

_P = ParamSpec("_P")
_R = TypeVar("_R")
_ITEMS_PER_CALL = 50


class RequestPool:
    """Turns blocking functions into asynchronous ones with the same parameters. Cancelling a call does not abort a started request."""

    def __init__(self, size: int) -> None:
        self._executor = ThreadPoolExecutor(size, "ottla-request")

    def wrap(self, function: Callable[_P, _R]) -> Callable[_P, Coroutine[Any, Any, _R]]:
        async def call(*args: _P.args, **kwargs: _P.kwargs) -> _R:
            context = contextvars.copy_context()
            return await asyncio.wrap_future(self._executor.submit(lambda: context.run(function, *args, **kwargs)))

        functools.update_wrapper(call, function)
        return call

    def wrap_iterator(self, function: Callable[_P, Iterator[_R]]) -> Callable[_P, AsyncIterator[_R]]:
        """Wraps a function that blocks only when its result is iterated."""

        async def iterate(*args: _P.args, **kwargs: _P.kwargs) -> AsyncIterator[_R]:
            items = function(*args, **kwargs)

            def next_chunk() -> list[_R]:
                return list(islice(items, _ITEMS_PER_CALL))

            while chunk := await self.wrap(next_chunk)():
                for item in chunk:
                    yield item

        functools.update_wrapper(iterate, function)
        return iterate


class HandlerTasks:
    """Runs a blocking worker or consumer on a thread, and its handlers as tasks of the current event loop.

    A handler that was cancelled never counts as finished, even if it catches the cancellation. Only `call` and `stop` are thread-safe.
    """

    def __init__(self, stop: asyncio.Event | None) -> None:
        self._loop = asyncio.get_running_loop()
        self._tasks: set[asyncio.Task[Any]] = set()
        self._cancelled = False
        #: The blocking code must end after this is set.
        self.stop: threading.Event = _StopSignal(stop)

    async def run(self, blocking: Callable[[], None]) -> None:
        """Runs the blocking code. If the caller is cancelled, cancels the handlers, and waits until their events are given back."""
        ended = asyncio.wrap_future(run_on_new_thread("ottla-asyncio", blocking))
        try:
            await asyncio.wait([ended])
        except asyncio.CancelledError:
            self.stop.set()
            self._cancelled = True
            for task in self._tasks:
                if not task.cancelling():
                    task.cancel()
            with suppress(Exception):
                await ended
            raise
        ended.result()

    def call(self, handler: Callable[[], Awaitable[_R]], cancel_when: Future[None] | None = None) -> _R:
        """Runs a handler as a task with the caller's context variables, and blocks until it has ended."""
        outcome: Future[_R] = Future()
        self._loop.call_soon_threadsafe(self._start, handler, outcome, cancel_when)
        return outcome.result()

    def _start(self, handler: Callable[[], Awaitable[_R]], outcome: Future[_R], cancel_when: Future[None] | None) -> None:
        task = self._loop.create_task(_await_handler(handler, cancel_when))
        self._tasks.add(task)
        task.add_done_callback(lambda _: self._finish(task, outcome))
        if self._cancelled:
            task.cancel()
        if cancel_when:
            cancel_when.add_done_callback(lambda _: self._loop.call_soon_threadsafe(task.cancel))

    def _finish(self, task: asyncio.Task[_R], outcome: Future[_R]) -> None:
        self._tasks.remove(task)
        try:
            result = task.result()
            if self._cancelled:
                raise asyncio.CancelledError
            outcome.set_result(result)
        except BaseException as error:
            outcome.set_exception(error)


class _StopSignal(threading.Event):
    """An event whose `is_set` also reflects an `asyncio.Event`, without a delay in which another handler could start."""

    def __init__(self, source: asyncio.Event | None) -> None:
        super().__init__()
        self._source = source

    def is_set(self) -> bool:
        return super().is_set() or (self._source is not None and self._source.is_set())


async def _await_handler(handler: Callable[[], Awaitable[_R]], cancel_when: Future[None] | None) -> _R:
    """Returns only when a handler's work has finished. Also waits for the futures that it returns, alone or in a list or tuple."""
    # After the loop was blocked, this task can run before its cancellation arrives.
    if cancel_when and cancel_when.done():
        raise asyncio.CancelledError
    awaitable = handler()
    if not inspect.isawaitable(awaitable):
        raise UnusableHandler(f"The handler returned {awaitable!r}, which cannot be awaited. Use an async function without yield.")
    returned: _R = await awaitable
    results = returned if isinstance(returned, (list, tuple)) else [returned]
    results = [asyncio.wrap_future(result) if isinstance(result, Future) else result for result in results]
    if pending := [result for result in results if inspect.isawaitable(result)]:
        # Wait for all of them first, so that a retry does not overlap with this attempt.
        for outcome in await asyncio.gather(*pending, return_exceptions=True):
            if isinstance(outcome, BaseException):
                raise outcome
    return returned
