"""The commits of a consumer, which run in the background."""

import asyncio
import math
import time
from collections import deque
from collections.abc import Callable

from ._errors import OttlaError
from ._log import warn
from ._loop import STOP_SECONDS
from ._member import Member
from ._reader import Page
from ._transport import Call, Request, Transport, has

_COMMIT_TIMEOUT = 30
# Handlers wait for a commit that has taken this long, because a crash would repeat all that they do meanwhile.
_OVERDUE_SECONDS = 1
_LOST_CODES = "not_assigned", "consumer_not_found"


class Commits:
    """Commits the handled events of a member, in order, with one request at a time. Owned by the I/O loop.

    Invariant: at most two commits wait behind the running one, of a whole page and of a part of the next. A page's cursor covers all
    earlier pages, but the offsets of a part cover only their own partitions.
    """

    def __init__(self, transport: Transport, topic: str, member: Member, is_stopped: Callable[[], bool]) -> None:
        self._transport = transport
        self._topic = topic
        self._member = member
        self._is_stopped = is_stopped
        # Pages with their numbers of handled events. The first is being committed.
        self._pending: deque[tuple[Page, int]] = deque()
        self._task: asyncio.Task[None] | None = None
        self._started_at = math.inf
        # The cursor and the number of events of the last commit that need not be repeated. The number is None for a whole page.
        self._settled: tuple[str, int | None] | None = None
        self._error: OttlaError | None = None

    def submit(self, page: Page, count: int) -> None:
        """Schedules the commit of a page's first events."""
        is_whole = count == len(page.events)
        while len(self._pending) > 1 and (is_whole or self._pending[-1][0] is page):
            self._pending.pop()
        self._pending.append((page, count))
        self._start()

    def is_overdue(self) -> bool:
        return time.monotonic() - self._started_at > _OVERDUE_SECONDS

    async def flush(self) -> None:
        """Waits for the submitted commits. Raises a permanent error once."""
        self._start()
        if task := self._task:
            await asyncio.wait([task])
            task.result()
        error, self._error = self._error, None
        if error:
            raise error

    def abort(self) -> None:
        """Aborts the running request. A later flush repeats it."""
        if self._task:
            self._task.cancel()
        self._task = None

    def _start(self) -> None:
        if self._pending and (not self._task or self._task.done()):
            self._task = asyncio.create_task(self._run())

    async def _run(self) -> None:
        try:
            while self._pending:
                self._started_at = time.monotonic()
                await self._commit(*self._pending[0])
                self._pending.popleft()
        except OttlaError as error:
            self._pending.clear()
            self._error = error
            self._member.invalidate()
        self._started_at = math.inf

    async def _commit(self, page: Page, count: int) -> None:
        # The cursor of an empty page matters too: it moves the group past aborted records.
        if count == len(page.events) and await self._post(page, None):
            return
        if count:
            await self._post(page, count)

    async def _post(self, page: Page, count: int | None) -> bool:
        """Returns False if the member has lost one of the partitions. After an outage, the next commit also covers this one.

        Because of the cursor, a request that arrives late is harmless.
        """
        if (page.cursor, count) == self._settled:
            return True
        fields: dict[str, object] = {"consumer_id": self._member.id, "cursor": page.cursor}
        if count is not None:
            offsets = {event.partition: event.offset + 1 for event in page.events[:count]}
            fields["offsets"] = [{"topic": self._topic, "partition": partition, "offset": offset} for partition, offset in offsets.items()]
        try:
            call = Call(self._transport, STOP_SECONDS if self._is_stopped() else _COMMIT_TIMEOUT)
            await call.send_with_retries(Request("POST", "/offset", has("committed"), fields))
            self._settled = page.cursor, count
        except OttlaError as error:
            if not error.retriable and error.code not in _LOST_CODES:
                raise
            warn("Commit failed, events may be redelivered: topic=%s: %s", self._topic, error)
            if not error.retriable:
                self._settled = page.cursor, count
                self._member.invalidate()
                return False
        return True
