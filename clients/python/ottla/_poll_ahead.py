"""The request for the next page, which runs while the application handles the current one."""

import asyncio
from collections.abc import Awaitable, Callable
from typing import Generic, TypeVar

from ._errors import OttlaError
from ._loop import io_loop
from ._transport import Call, Transport

_T = TypeVar("_T")

# A reader with smaller pages is following the end of its topic. Its handlers get a head start, because sending the poll would delay them.
_BACKLOG_EVENTS = 16
_HEAD_START_SECONDS = 0.002


class PollAhead(Generic[_T]):
    """Holds at most one poll, or its result. Owned by the I/O loop, except that any thread may call `discard_soon`.

    The poll is one attempt. After a failure, the reader polls again when it needs the page, so no error interrupts the current one.
    """

    def __init__(self, transport: Transport) -> None:
        self._transport = transport
        self._task: asyncio.Task[_T | OttlaError] | None = None
        self._call = Call(transport)
        self._is_due = asyncio.Event()

    def start(self, poll: Callable[[Call], Awaitable[_T]], current_count: int) -> None:
        """Takes the number of events in the current page."""
        call = self._call = Call(self._transport)
        is_due = self._is_due = asyncio.Event()
        if current_count >= _BACKLOG_EVENTS:
            is_due.set()
        else:
            io_loop().call_later(_HEAD_START_SECONDS, is_due.set)

        async def attempt() -> _T | OttlaError:
            await is_due.wait()
            try:
                return await poll(call)
            except OttlaError as error:
                return error

        self._task = io_loop().start_task(attempt())

    async def take(self) -> _T | None:
        """Waits for the poll. Returns None if there is none, or if it fails or is discarded."""
        self._is_due.set()
        if self._task:
            await asyncio.wait([self._task])
        task, self._task = self._task, None
        result = task.result() if task else None
        if not isinstance(result, OttlaError):
            return result
        if result.retriable:
            await self._call.back_off(result)
        return None

    def discard(self) -> None:
        if self._task:
            self._task.cancel()
        self._task = None

    def discard_soon(self) -> None:
        if task := self._task:
            task.get_loop().call_soon_threadsafe(self.discard)
