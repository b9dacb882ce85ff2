"""Consuming and transforming a topic as a member of a group.

The caller's thread or task asks for a page, and handles its events while `may_handle` allows. The I/O loop does everything else.
"""

import asyncio
import time
from abc import ABC, abstractmethod
from collections.abc import Awaitable, Callable, Iterable, Iterator
from contextlib import contextmanager

from ._errors import OttlaError
from ._events import Event, NewEvent, encode, position_of
from ._handler import UnusableHandler, reason_of
from ._log import warn
from ._loop import STOP_SECONDS, until_stopped
from ._member import GroupOptions, Member
from ._reader import Page
from ._transaction import commit_transaction, serialize_events
from ._transport import Call, Request, Transport, has

_COMMIT_INTERVAL_SECONDS = 5
_COMMIT_TIMEOUT = 30
# The errors after which a new member can continue at the committed offsets.
_REJOIN_CODES = "stale_cursor", "not_assigned", "consumer_not_found"


class GroupReader(ABC):
    """Delivers pages, and commits them. It runs once. The coroutines run on the I/O loop, and the other methods on the caller's thread.

    Invariant: a poll continues at a page's cursor only if all its events were handled. Otherwise it repeats the previous
    cursor, or has none and so starts at the committed offsets. No event is skipped.
    """

    def __init__(self, transport: Transport, topic: str, group: str, options: GroupOptions, is_stopped: Callable[[], bool]) -> None:
        self._transport = transport
        self._topic = topic
        self._member = Member(transport, topic, group, options)
        self._is_stopped = is_stopped
        # The page that is not committed yet, and how many of its events have been handled.
        self._page: Page | None = None
        self._handled_count = 0
        self._cursor: str | None = None
        self._failure: dict[str, object] | None = None
        self._rejoins = Call(transport)

    async def next_page(self) -> Page | None:
        """Commits what was handled, and polls. Returns None after a stop."""
        return None if self._is_stopped() else await until_stopped(self._advance(), self._is_stopped)

    def may_handle(self) -> bool:
        """Returns whether the handler may start for the next event of the page. Otherwise, the caller asks for another page."""
        return not self._is_stopped() and self._member.may_handle()

    @contextmanager
    def recording_failure(self, page: Page, event: Event) -> Iterator[None]:
        """Records a handler's exception for `close`, unless the event may not be its cause."""
        try:
            yield
        except Exception as error:
            if not self._is_stopped() and not isinstance(error, UnusableHandler):
                cursor = page.cursor if self._may_commit_up_to(page, event) else None
                self._failure = position_of(event) | {"error": reason_of(error)} | encode("cursor", cursor)
            raise

    async def close(self) -> None:
        """Commits what was handled, reports a failure, and leaves the group."""
        deadline = time.monotonic() + STOP_SECONDS
        try:
            await self._run_until(deadline, self._finish_page())
            if self._failure:
                await self._run_until(deadline, self._member.report_failure(self._failure))
        finally:
            await self._run_until(deadline, self._member.leave())

    async def _run_until(self, deadline: float, step: Awaitable[None]) -> None:
        try:
            async with asyncio.timeout_at(deadline):
                await step
        except TimeoutError:
            warn("Stopped without a response from the server, events may be redelivered: topic=%s", self._topic)

    async def _advance(self) -> Page:
        while True:
            try:
                await self._finish_page()
                page = await self._member.poll(self._cursor)
            except OttlaError as error:
                if self._member.id is None or error.code not in _REJOIN_CODES:
                    raise
                await self._rejoin(error)
            else:
                self._page, self._handled_count = page, 0
                return page

    async def _rejoin(self, error: OttlaError) -> None:
        """Makes the next poll join as a new member, so that no page is committed after a failed one."""
        self._page = self._cursor = None
        await self._member.leave()
        await self._rejoins.back_off(error)

    async def _finish_page(self) -> None:
        if page := self._page:
            try:
                self._cursor = await self._commit(page, self._handled_count == len(page.events))
            except OttlaError:
                self._page = None
                raise
            self._page = None

    @abstractmethod
    def _may_commit_up_to(self, page: Page, event: Event) -> bool:
        """Returns whether the earlier events of a failed event's partition are finished."""

    @abstractmethod
    async def _commit(self, page: Page, is_complete: bool) -> str | None:
        """Commits the handled events of a page, and returns the cursor for the next poll. A stop can abort and repeat the call."""


class Consumer(GroupReader):
    """See `Ottla.consume`."""

    def __init__(self, transport: Transport, topic: str, group: str, options: GroupOptions, is_stopped: Callable[[], bool]) -> None:
        super().__init__(transport, topic, group, options, is_stopped)
        self._committed_cursor: str | None = None
        self._periodic_commits: asyncio.Task[None] | None = None

    def mark_handled(self) -> None:
        self._handled_count += 1

    def _may_commit_up_to(self, page: Page, event: Event) -> bool:
        return True

    async def _advance(self) -> Page:
        page = await super()._advance()
        self._periodic_commits = asyncio.create_task(self._commit_periodically(page))
        return page

    async def _commit(self, page: Page, is_complete: bool) -> str | None:
        assert self._periodic_commits
        self._periodic_commits.cancel()
        # The cursor of an empty page matters too: it moves the group past aborted records.
        if not is_complete or not await self._commit_cursor(page.cursor):
            await self._commit_part(page, self._handled_count)
        if is_complete:
            return page.cursor
        return None if self._handled_count else self._cursor

    async def _commit_periodically(self, page: Page) -> None:
        committed_count = 0
        while True:
            await asyncio.sleep(_COMMIT_INTERVAL_SECONDS)
            count = self._handled_count
            if count > committed_count and await self._commit_part(page, count):
                committed_count = count

    async def _commit_cursor(self, cursor: str) -> bool:
        """Returns False if the member has lost one of the cursor's partitions. After an outage, the next commit also covers this one."""
        if cursor != self._committed_cursor:
            try:
                await self._post({"cursor": cursor})
                self._committed_cursor = cursor
            except OttlaError as error:
                if not error.retriable and error.code not in ("not_assigned", "consumer_not_found"):
                    raise
                warn("Commit failed, events may be redelivered: topic=%s: %s", self._topic, error)
                return error.retriable
        return True

    async def _commit_part(self, page: Page, count: int) -> bool:
        """Commits the first events of a page, and returns whether it has succeeded. Because of the cursor, a late commit is harmless."""
        offsets = {event.partition: event.offset + 1 for event in page.events[:count]}
        positions = [{"topic": self._topic, "partition": partition, "offset": offset} for partition, offset in offsets.items()]
        try:
            if positions:
                await self._post({"cursor": page.cursor, "offsets": positions})
            return True
        except OttlaError as error:
            warn("Commit failed, events may be redelivered: topic=%s: %s", self._topic, error)
            return False

    async def _post(self, fields: dict[str, object]) -> None:
        request = Request("POST", "/offset", has("committed"), {"consumer_id": self._member.id, **fields})
        await Call(self._transport, STOP_SECONDS if self._is_stopped() else _COMMIT_TIMEOUT).send_with_retries(request)


class Transformer(GroupReader):
    """See `Ottla.transform`. Only a whole page has a cursor, so the results of an incomplete one are discarded."""

    def __init__(self, transport: Transport, topic: str, group: str, options: GroupOptions, is_stopped: Callable[[], bool]) -> None:
        super().__init__(transport, topic, group, options, is_stopped)
        self._results: list[bytes] = []

    def add_results(self, event: Event, results: Iterable[NewEvent]) -> None:
        self._results += serialize_events(results, event.trace_context or self._transport.trace_context())
        self._handled_count += 1

    def _may_commit_up_to(self, page: Page, event: Event) -> bool:
        return all(earlier.partition != event.partition for earlier in page.events[: self._handled_count])

    async def _advance(self) -> Page:
        page = await super()._advance()
        self._results = []
        return page

    async def _commit(self, page: Page, is_complete: bool) -> str | None:
        if not is_complete or page.cursor == self._cursor:
            return self._cursor
        try:
            await commit_transaction(self._transport, self._results, {"consumer_id": self._member.id, "cursor": page.cursor}, {})
        except OttlaError as error:
            if not error.retriable and error.code not in _REJOIN_CODES:
                raise
            # An empty page is committed only to move past skipped events, and the server rejects it if there were none.
            if page.events:
                await self._rejoin(error)
                return None
        return page.cursor
