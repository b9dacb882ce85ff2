"""Calls to the application's event handlers."""

import inspect
from collections.abc import Callable
from concurrent.futures import Future, wait
from typing import TypeVar

from ._events import Event
from ._trace import use_trace_context

_E = TypeVar("_E", bound=Event)


class UnusableHandler(TypeError):
    """Reports a handler whose code does not run when it is called. This is no fault of the event."""


def require_callable(handle: object) -> None:
    if not callable(handle):
        raise UnusableHandler("The handler must be callable.")


def run_handler(handle: Callable[[_E], object], event: _E) -> None:
    """Calls a handler, and returns only when its work has finished. Waits for a returned future, or a list or tuple of futures."""
    require_callable(handle)
    with use_trace_context(event.headers):
        returned = handle(event)
    results = returned if isinstance(returned, (list, tuple)) else [returned]
    for result in results:
        if inspect.isawaitable(result) or inspect.isgenerator(result) or inspect.isasyncgen(result):
            raise UnusableHandler(f"The handler returned {result!r}, which would never run. Use a plain function, or AsyncOttla.")
    if futures := [result for result in results if isinstance(result, Future)]:
        # Wait for all of them first, so that a retry does not overlap with this attempt.
        wait([future for future in futures if not future.done()])
        for future in futures:
            future.result()
