"""Calls to the application's event handlers."""

import asyncio
import contextvars
import inspect
import types
from collections.abc import Awaitable, Callable, Coroutine, Generator, Mapping
from concurrent.futures import Future, wait
from typing import Any, TypeVar

from ._trace import reset_trace_context, set_trace_context

_E = TypeVar("_E")
_R = TypeVar("_R")

_MAX_REASON_CHARS = 200


class UnusableHandler(TypeError):
    """Reports a handler whose code does not run when it is called. This is no fault of the event."""


def require_callable(handle: object) -> None:
    if not callable(handle):
        raise UnusableHandler("The handler must be callable.")


def run_handler(handle: Callable[[_E], object], work: _E, headers: Mapping[str, object]) -> None:
    """Calls a handler, and returns only when its work has finished. Waits for a returned future, or a list or tuple of futures.

    The handler runs with the trace context in `headers`.
    """
    require_callable(handle)
    token = set_trace_context(headers)
    try:
        returned = handle(work)
    finally:
        reset_trace_context(token)
    if returned is None:
        return
    results = returned if isinstance(returned, (list, tuple)) else [returned]
    for result in results:
        if inspect.isawaitable(result) or inspect.isgenerator(result) or inspect.isasyncgen(result):
            raise UnusableHandler(f"The handler returned {result!r}, which would never run. Use a plain function, or AsyncOttla.")
    if futures := [result for result in results if isinstance(result, Future)]:
        # Wait for all of them first, so that a retry does not overlap with this attempt.
        wait([future for future in futures if not future.done()])
        for future in futures:
            future.result()


async def await_handler(handle: Callable[[_E], Awaitable[_R]], work: _E, headers: Mapping[str, object]) -> _R:
    """Like `run_handler`, for an async function. Also waits for the awaitables that it returns, alone or in a list or tuple.

    It leaves the trace context set, so it needs a task of its own, or `in_own_context`.
    """
    require_callable(handle)
    set_trace_context(headers)
    awaitable = handle(work)
    if not inspect.isawaitable(awaitable):
        raise UnusableHandler(f"The handler returned {awaitable!r}, which cannot be awaited. Use an async function without yield.")
    returned: _R = await awaitable
    if returned is None:
        return returned
    values = returned if isinstance(returned, (list, tuple)) else [returned]
    results = [asyncio.wrap_future(value) if isinstance(value, Future) else value for value in values]
    if pending := [result for result in results if inspect.isawaitable(result)]:
        # Wait for all of them first, so that a retry does not overlap with this attempt.
        for outcome in await asyncio.gather(*pending, return_exceptions=True):
            if isinstance(outcome, BaseException):
                raise outcome
    return returned


@types.coroutine
def in_own_context(coroutine: Coroutine[Any, Any, _R]) -> Generator[Any, Any, _R]:
    """Awaits a coroutine with a copy of the context variables, as a task would, but without a pass through the event loop."""
    context = contextvars.copy_context()
    resume: Callable[[Any], Any] = coroutine.send
    argument = None
    while True:
        try:
            awaited = context.run(resume, argument)
        except StopIteration as end:
            result: _R = end.value
            return result
        try:
            resume, argument = coroutine.send, (yield awaited)
        except BaseException as error:
            resume, argument = coroutine.throw, error


def watch_cancellation() -> Callable[[], bool]:
    """Returns a function that tells whether the current task has been cancelled since this call."""
    task = asyncio.current_task()
    assert task
    count = task.cancelling()
    return lambda: task.cancelling() > count


async def in_own_task(coroutine: Coroutine[Any, Any, _R]) -> _R:
    """Awaits a coroutine that calls a handler. A cancellation reaches the handler, and propagates even if the handler catches it."""
    task = asyncio.create_task(coroutine)
    try:
        await asyncio.wait([task])
    except asyncio.CancelledError:
        if not task.cancelling():
            task.cancel()
        await asyncio.wait([task])
        raise
    return task.result()


def reason_of(error: BaseException) -> str:
    """Describes any exception in text that the server accepts: short, and without unpaired surrogates."""
    try:
        text = f"{type(error).__name__}: {error}"
    except Exception:
        text = type(error).__name__
    return text[:_MAX_REASON_CHARS].encode(errors="replace").decode()
