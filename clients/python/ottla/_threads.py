"""Threads for code that may never return."""

import contextvars
import threading
from collections.abc import Callable
from concurrent.futures import Future
from queue import SimpleQueue
from typing import Any, TypeVar

_R = TypeVar("_R")


class DaemonExecutor:
    """Runs calls in order on one thread. Unlike with `ThreadPoolExecutor`, a call that hangs does not keep the process from exiting."""

    def __init__(self, name: str) -> None:
        self._calls: SimpleQueue[tuple[Callable[[], Any], Future[Any]] | None] = SimpleQueue()
        threading.Thread(target=self._run, name=name, daemon=True).start()

    def submit(self, call: Callable[[], _R]) -> Future[_R]:
        """Schedules a call with the caller's context variables. It cannot be cancelled."""
        future: Future[_R] = Future()
        future.set_running_or_notify_cancel()
        context = contextvars.copy_context()
        self._calls.put((lambda: context.run(call), future))
        return future

    def close(self) -> None:
        """Ends the thread after the scheduled calls. Does not block."""
        self._calls.put(None)

    def _run(self) -> None:
        while scheduled := self._calls.get():
            call, future = scheduled
            try:
                future.set_result(call())
            except BaseException as error:
                future.set_exception(error)


def run_on_new_thread(name: str, call: Callable[[], _R]) -> Future[_R]:
    executor = DaemonExecutor(name)
    future = executor.submit(call)
    executor.close()
    return future
