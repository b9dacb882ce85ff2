"""The blocking forms of the classes that manage resources and jobs. Their methods have the same parameters and documentation."""

import functools
from collections.abc import AsyncIterator, Callable, Coroutine, Iterable, Iterator
from typing import Any, Concatenate, ParamSpec, TypeVar

from . import models
from ._jobs import AsyncJobs
from ._loop import run_blocking
from ._resources import AsyncIncomingWebhooks, AsyncQueues, AsyncSchedules, AsyncTopics, AsyncWebhooks, list_of_keys
from ._transport import Transport

_P = ParamSpec("_P")
_R = TypeVar("_R")

_ITEMS_PER_CALL = 50


def _blocking(method: Callable[Concatenate[Any, _P], Coroutine[Any, Any, _R]]) -> Callable[Concatenate[Any, _P], _R]:
    def call(self: Any, /, *args: _P.args, **kwargs: _P.kwargs) -> _R:
        return run_blocking(method(self._asynchronous, *args, **kwargs))

    functools.update_wrapper(call, method)
    return call


def _blocking_iterator(method: Callable[Concatenate[Any, _P], AsyncIterator[_R]]) -> Callable[Concatenate[Any, _P], Iterator[_R]]:
    def iterate(self: Any, /, *args: _P.args, **kwargs: _P.kwargs) -> Iterator[_R]:
        items = method(self._asynchronous, *args, **kwargs)
        while chunk := run_blocking(_next_chunk(items)):
            yield from chunk

    functools.update_wrapper(iterate, method)
    return iterate


async def _next_chunk(items: AsyncIterator[_R]) -> list[_R]:
    chunk = []
    async for item in items:
        chunk.append(item)
        if len(chunk) == _ITEMS_PER_CALL:
            break
    return chunk


class Topics:
    """Manages topics. See `AsyncTopics` for the methods. Stability: experimental."""

    def __init__(self, transport: Transport) -> None:
        self._asynchronous = AsyncTopics(transport)

    create = _blocking(AsyncTopics.create)
    alter = _blocking(AsyncTopics.alter)
    delete = _blocking(AsyncTopics.delete)
    describe_erasure = _blocking(AsyncTopics.describe_erasure)
    wait_for_erasure = _blocking(AsyncTopics.wait_for_erasure)
    list = _blocking_iterator(AsyncTopics.list)
    erasures = _blocking_iterator(AsyncTopics.erasures)

    def erase(self, name: str, keys: Iterable[object], *, force: bool = False) -> models.Erasure:
        """See `AsyncTopics.erase`."""
        # The iterable may block, as a database cursor does, so the I/O loop must not evaluate it.
        return run_blocking(self._asynchronous.erase(name, list_of_keys(keys), force=force))

    def describe(self, name: str) -> models.Topic:
        """Returns the settings and state of a resource."""
        return run_blocking(self._asynchronous.describe(name))


class Queues:
    """Manages queues. See `AsyncQueues` for the methods. Stability: experimental."""

    def __init__(self, transport: Transport) -> None:
        self._asynchronous = AsyncQueues(transport)

    create = _blocking(AsyncQueues.create)
    alter = _blocking(AsyncQueues.alter)
    delete = _blocking(AsyncQueues.delete)
    list = _blocking_iterator(AsyncQueues.list)

    def describe(self, name: str) -> models.Queue:
        """Returns the settings and state of a resource."""
        return run_blocking(self._asynchronous.describe(name))


class Webhooks:
    """Manages outgoing webhooks. See `AsyncWebhooks` for the methods. Stability: experimental."""

    def __init__(self, transport: Transport) -> None:
        self._asynchronous = AsyncWebhooks(transport)

    create = _blocking(AsyncWebhooks.create)
    alter = _blocking(AsyncWebhooks.alter)
    delete = _blocking(AsyncWebhooks.delete)
    test = _blocking(AsyncWebhooks.test)
    resend = _blocking(AsyncWebhooks.resend)
    resend_range = _blocking(AsyncWebhooks.resend_range)
    list = _blocking_iterator(AsyncWebhooks.list)
    attempts = _blocking_iterator(AsyncWebhooks.attempts)

    def describe(self, name: str) -> models.Webhook:
        """Returns the settings and state of a resource."""
        return run_blocking(self._asynchronous.describe(name))


class IncomingWebhooks:
    """Manages incoming webhooks. See `AsyncIncomingWebhooks` for the methods. Stability: experimental."""

    def __init__(self, transport: Transport) -> None:
        self._asynchronous = AsyncIncomingWebhooks(transport)

    create = _blocking(AsyncIncomingWebhooks.create)
    alter = _blocking(AsyncIncomingWebhooks.alter)
    delete = _blocking(AsyncIncomingWebhooks.delete)
    list = _blocking_iterator(AsyncIncomingWebhooks.list)

    def describe(self, name: str) -> models.IncomingWebhook:
        """Returns the settings and state of a resource."""
        return run_blocking(self._asynchronous.describe(name))


class Schedules:
    """Manages schedules. See `AsyncSchedules` for the methods. Stability: experimental."""

    def __init__(self, transport: Transport) -> None:
        self._asynchronous = AsyncSchedules(transport)

    create = _blocking(AsyncSchedules.create)
    alter = _blocking(AsyncSchedules.alter)
    delete = _blocking(AsyncSchedules.delete)
    run_now = _blocking(AsyncSchedules.run_now)
    list = _blocking_iterator(AsyncSchedules.list)

    def describe(self, name: str) -> models.Schedule:
        """Returns the settings and state of a resource."""
        return run_blocking(self._asynchronous.describe(name))


class Jobs:
    """Inspects and changes jobs. See `AsyncJobs` for the methods. Stability: experimental."""

    def __init__(self, transport: Transport) -> None:
        self._asynchronous = AsyncJobs(transport)

    describe = _blocking(AsyncJobs.describe)
    count_by_error = _blocking(AsyncJobs.count_by_error)
    cancel = _blocking(AsyncJobs.cancel)
    reschedule = _blocking(AsyncJobs.reschedule)
    run_now = _blocking(AsyncJobs.run_now)
    redrive = _blocking(AsyncJobs.redrive)
    discard = _blocking(AsyncJobs.discard)
    clear_key = _blocking(AsyncJobs.clear_key)
    resend = _blocking(AsyncJobs.resend)
    resend_range = _blocking(AsyncJobs.resend_range)
    list = _blocking_iterator(AsyncJobs.list)
