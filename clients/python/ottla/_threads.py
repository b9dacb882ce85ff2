"""Starting threads, which under gevent are greenlets of one thread."""

import asyncio
import contextvars
import queue
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import Future
from contextlib import contextmanager
from typing import TypeVar

_R = TypeVar("_R")


@contextmanager
def hidden_event_loop() -> Iterator[None]:
    """Surrounds code that blocks an event loop. Under gevent, the application runs meanwhile, and would take that loop for its own.

    Django, for example, refuses to query its database while a loop is running.
    """
    loop = asyncio._get_running_loop()
    asyncio._set_running_loop(None)
    try:
        yield
    finally:
        asyncio._set_running_loop(loop)


def hand_over(inbox: "queue.SimpleQueue[_R]", item: _R) -> None:
    """Puts an item into another thread's queue. Under gevent, that lets other greenlets run, although it does not block."""
    with hidden_event_loop():
        inbox.put(item)


def is_in_atexit() -> bool:
    """Returns whether the main thread is the caller, and has already waited for the other threads. It then waits for no new one."""
    # In Python 3.11, a KeyboardInterrupt inside `main_thread().is_alive()` would mark the main thread as ended.
    return getattr(threading, "_SHUTTING_DOWN", False) and threading.current_thread() is threading.main_thread()


def start_thread(name: str, run: Callable[[], object], *, daemon: bool = True) -> threading.Thread:
    thread = threading.Thread(target=run, name=name, daemon=daemon)
    with hidden_event_loop():
        thread.start()
    return thread


def run_on_new_thread(name: str, call: Callable[[], _R], *, daemon: bool = True) -> Future[_R]:
    """Makes a call with the caller's context variables. It cannot be cancelled."""
    future: Future[_R] = Future()
    future.set_running_or_notify_cancel()

    def run() -> None:
        try:
            future.set_result(call())
        except BaseException as error:
            future.set_exception(error)

    context = contextvars.copy_context()
    start_thread(name, lambda: context.run(run), daemon=daemon)
    return future
