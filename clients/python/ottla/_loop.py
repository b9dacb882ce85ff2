"""The I/O loop: the one asyncio event loop per process, on a daemon thread, that runs the requests of all clients.

Invariant: it runs no code of the application. It therefore enforces deadlines and renews leases whatever the application's threads and
event loops do, and those may wait for it while they hold any lock.
"""

import asyncio
import logging
import queue
import selectors
import threading
import time
from collections.abc import Callable, Coroutine, Iterable, Iterator
from contextlib import suppress
from functools import partial
from typing import Any, Generic, TypeVar, TypeVarTuple

from ._process import ProcessLocal, current_process
from ._threads import hand_over, hidden_event_loop, run_on_new_thread, start_thread

_R = TypeVar("_R")
_Ts = TypeVarTuple("_Ts")

#: How long the remaining requests of a worker or consumer may take after a stop, once its handlers have returned.
STOP_SECONDS = 8
# How long a reader runs handlers that never wait, before it lets other tasks and greenlets run.
_TURN_SECONDS = 0.01
# A `threading.Event` has no callbacks, so a stop is noticed by polling.
_STOP_CHECK_SECONDS = 0.1


def _create_selector() -> selectors.BaseSelector:
    process = current_process()

    # Defined this late because gevent replaces the base class, possibly after this module was imported.
    class OttlaSelector(selectors.DefaultSelector):
        def select(self, timeout: float | None = None) -> list[tuple[selectors.SelectorKey, int]]:
            with hidden_event_loop():
                ready = super().select(timeout)
                if current_process() != process:
                    # Unlike a thread, a greenlet survives a fork. It must not continue the parent's requests.
                    threading.Event().wait()
                return ready

    return OttlaSelector()


# A loop's constructor logs the name of its selector. A log handler that sends the message to Ottla would construct the next loop.
logging.getLogger("asyncio").addFilter(lambda record: record.args != ("OttlaSelector",))


class _IoLoop(asyncio.SelectorEventLoop):
    def __init__(self) -> None:
        super().__init__(_create_selector())
        self.set_debug(False)  # Otherwise it would call the application's log handlers.
        self._is_claimed = threading.Lock()
        #: A loop has only weak references to its tasks.
        self._tasks: set[asyncio.Task[Any]] = set()

    def start(self) -> None:
        """Thread-safe, also in a signal handler: several threads may start, but only one runs the loop."""

        def run() -> None:
            if self._is_claimed.acquire(blocking=False):
                self.run_forever()

        if not self._is_claimed.locked():
            start_thread("ottla-io", run)

    def start_task(self, coroutine: Coroutine[Any, Any, _R]) -> asyncio.Task[_R]:
        task = self.create_task(coroutine)
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)
        return task

    def run_in_executor(self, executor: Any, func: Callable[[*_Ts], _R], *args: *_Ts) -> asyncio.Future[_R]:
        """Resolves host names. The default executor would refuse that while buffered events are sent at exit, and could delay an exit."""
        return asyncio.wrap_future(run_on_new_thread("ottla-resolver", lambda: func(*args)), loop=self)


_LOOP = ProcessLocal(_IoLoop)


def io_loop() -> _IoLoop:
    loop = _LOOP.get()
    loop.start()
    return loop


def is_on_io_loop() -> bool:
    return isinstance(asyncio._get_running_loop(), _IoLoop)


class IoTask(Generic[_R]):
    """A coroutine for the I/O loop, which runs with the context variables of the caller of `start`. Thread-safe."""

    def __init__(self, coroutine: Coroutine[Any, Any, _R], on_done: Callable[[asyncio.Task[_R]], object]) -> None:
        self._loop = io_loop()
        self._coroutine = coroutine
        self._on_done = on_done
        self._task: asyncio.Task[_R] | None = None

    def start(self) -> None:
        self._loop.call_soon_threadsafe(self._create_task)

    def cancel(self) -> None:
        self._loop.call_soon_threadsafe(lambda: self._task and self._task.cancel())

    def _create_task(self) -> None:
        self._task = self._loop.start_task(self._coroutine)
        self._task.add_done_callback(self._on_done)


def run_blocking(coroutine: Coroutine[Any, Any, _R]) -> _R:
    """Runs a coroutine on the I/O loop, and blocks until it has ended. An exception such as `KeyboardInterrupt` cancels it."""
    if is_on_io_loop():
        coroutine.close()
        raise RuntimeError("A blocking call on Ottla's I/O thread, as from a finalizer or a log handler, would wait for itself.")
    # Unlike a future, this queue has no lock that the thread could hold while a signal handler makes another call.
    ended: queue.SimpleQueue[asyncio.Task[_R]] = queue.SimpleQueue()
    call = IoTask(coroutine, partial(hand_over, ended))
    try:
        call.start()
        task = ended.get()
    except BaseException:
        call.cancel()
        raise
    return task.result()


def run_async(coroutine: Coroutine[Any, Any, _R]) -> asyncio.Future[_R]:
    """Runs a coroutine on the I/O loop. Returns a future of the caller's event loop, whose cancellation cancels the coroutine."""
    if is_on_io_loop():
        return asyncio.create_task(coroutine)
    loop = asyncio.get_running_loop()
    future: asyncio.Future[_R] = loop.create_future()

    def complete(task: asyncio.Task[_R]) -> None:
        if task.cancelled() or future.cancelled():
            future.cancel()
        elif error := task.exception():
            future.set_exception(error)
        else:
            future.set_result(task.result())

    call = IoTask(coroutine, lambda task: call_soon_if_open(loop, lambda: complete(task)))
    future.add_done_callback(lambda _: call.cancel() if future.cancelled() else None)
    call.start()
    return future


def call_soon_if_open(loop: asyncio.AbstractEventLoop, call: Callable[[], object]) -> None:
    """Schedules a call on an event loop of the application, unless that has been closed. Thread-safe."""
    with suppress(RuntimeError):
        loop.call_soon_threadsafe(call)


def in_turns(items: Iterable[_R]) -> Iterator[_R | None]:
    """Yields the items, and None whenever the caller has spent a turn on them, and must let other tasks and greenlets run."""
    ends_at = time.monotonic() + _TURN_SECONDS
    for item in items:
        yield item
        if time.monotonic() > ends_at:
            yield None
            ends_at = time.monotonic() + _TURN_SECONDS


async def until_stopped(coroutine: Coroutine[Any, Any, _R], is_stopped: Callable[[], bool], grace: float = 0) -> _R | None:
    """Returns the result of a coroutine. Cancels it and returns None if it still runs `grace` seconds after `is_stopped` became true."""
    task = asyncio.create_task(coroutine)
    try:
        while not task.done() and not is_stopped():
            await asyncio.wait([task], timeout=_STOP_CHECK_SECONDS)
        if not task.done() and grace:
            await asyncio.wait([task], timeout=grace)
        return task.result() if task.done() else None
    finally:
        task.cancel()
