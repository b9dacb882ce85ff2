"""Taking jobs ahead, as specified in docs/internals/workers.md."""

import asyncio
import time
from collections import deque
from collections.abc import Awaitable, Callable, Coroutine
from typing import Any

from ._lease import Lease

# A round is sized for this time, so that it rarely reaches the maximum.
_ROUND_SECONDS = 0.01

# After this time, a round starts no further job, and its finished jobs wait no longer for their acceptance.
_MAX_HOLD_SECONDS = 0.02


class HeldJobs:
    """The jobs that one loop holds apart from its running one: those that it has taken ahead, and those that it has finished.

    A *round* is the processing of the events of one response. Owned by the I/O loop.

    Args:
        settle: Sends one acknowledgement, which accepts some leases and gives back the events with some tokens.
    """

    def __init__(self, settle: Callable[[list[Lease], list[str]], Coroutine[Any, Any, None]]) -> None:
        #: Accepted with the next take, which saves a request.
        self.finished: list[Lease] = []
        #: How many events the next take should ask for; at least 1.
        self.wanted = 1
        self._settle = settle
        self._unstarted: deque[Any] = deque()
        self._settling: list[asyncio.Task[None]] = []

    async def run_round(self, events: list[Any], max_wanted: int, process: Callable[[Any], Awaitable[bool]]) -> None:
        """Processes events one after another, as long as they are quick and `process` returns True, and gives the rest back."""
        start = time.perf_counter()
        timer = asyncio.get_running_loop().call_later(_MAX_HOLD_SECONDS, self._give_up) if len(events) > 1 else None
        self._unstarted.extend(events)
        started = 0
        try:
            while self._unstarted:
                started += 1
                if not await process(self._unstarted.popleft()) or time.perf_counter() - start >= _MAX_HOLD_SECONDS:
                    break
        finally:
            if timer:
                timer.cancel()
        affordable = int(started * _ROUND_SECONDS / max(time.perf_counter() - start, 1e-9))
        self.wanted = max(1, min(affordable, 2 * started, max_wanted))
        if self._unstarted:
            self._give_up()
        await self._await_settled()

    async def release(self) -> None:
        """Acknowledges all held jobs, and waits for the earlier acknowledgements too."""
        self._give_up()
        await self._await_settled()

    def _give_up(self) -> None:
        if self.finished or self._unstarted:
            self._settling.append(asyncio.create_task(self._settle(self.finished, [event["lease"] for event in self._unstarted])))
            self.finished = []
            self._unstarted.clear()

    async def _await_settled(self) -> None:
        while self._settling:
            await self._settling.pop()
