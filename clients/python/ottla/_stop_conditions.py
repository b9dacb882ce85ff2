"""When a worker ends by itself, as specified in docs/internals/workers.md."""

import asyncio
import math

_MAX_CONCURRENCY = 1000
_MAX_EVENTS_PER_TAKE = 1000


class StopConditions:
    """Decides when the loops of one worker end by themselves. Owned by the I/O loop.

    A loop is *searching* from `try_begin_search` until it gets a job. If the worker stops when idle, a loop whose poll was empty is
    *parked* while another one is searching.
    """

    def __init__(self, concurrency: int, max_jobs: int | None, stops_when_idle: bool) -> None:
        if not 1 <= concurrency <= _MAX_CONCURRENCY:
            raise ValueError(f"The concurrency must be from 1 to {_MAX_CONCURRENCY}, not {concurrency}.")
        if max_jobs is not None and not (isinstance(max_jobs, int) and max_jobs >= 1):
            raise ValueError(f"max_jobs must be a positive integer, not {max_jobs!r}.")
        #: The number of loops that have not ended.
        self.loops = concurrency
        self.stops_when_idle = stops_when_idle
        #: How many jobs a loop may take at once. With a limit on jobs, it reserves only one.
        self.max_jobs_per_round = 1 if max_jobs else _MAX_EVENTS_PER_TAKE // concurrency
        self._unreserved_jobs = max_jobs or math.inf
        self._searching = 0
        self._parked: list[asyncio.Event] = []

    def try_begin_search(self) -> bool:
        """Reserves one job for a loop. Returns False if none is left, so that the loop must end."""
        if not self._unreserved_jobs:
            return False
        self._unreserved_jobs -= 1
        self._searching += 1
        return True

    def should_check_idle(self) -> bool:
        """Returns whether all other loops are parked or have ended, so that an idle queue is final."""
        return self.stops_when_idle and self.loops - len(self._parked) == 1

    async def on_empty_poll(self) -> None:
        """Waits while the calling loop is parked."""
        if self.stops_when_idle and self._searching > 1:
            self._searching -= 1
            self._parked.append(resumed := asyncio.Event())
            await resumed.wait()

    def on_job(self) -> None:
        self._searching -= 1
        self._resume_parked()

    def on_loop_ended(self) -> None:
        self.loops -= 1
        self._resume_parked()

    def _resume_parked(self) -> None:
        self._searching += len(self._parked)
        while self._parked:
            self._parked.pop().set()
