"""Reading a topic as a member of a consumer group."""

import threading
from collections.abc import Callable, Generator, Iterable
from contextlib import closing
from itertools import count
from typing import TypedDict

from ._events import Event, NewEvent, encode
from ._handler import run_handler
from ._reader import POLL_WAIT_MS, Page, SkipLog, fetch_page
from ._trace import use_trace_context
from ._transaction import commit_transaction, transaction_events
from ._transport import OttlaError, Transport, retry_delay

# The errors of a transaction after which a new member can continue at the committed offsets.
_REJOIN_CODES = "stale_cursor", "not_assigned", "consumer_not_found"


class GroupOptions(TypedDict, total=False):
    """See `Ottla.consume`. Stability: stable."""

    start: str
    filter: str | None
    raw: bool
    max_events: int
    client_id: str | None
    session_timeout: float


class Consumer:
    """One member of a group. It runs once, on one thread, and sends heartbeats from another."""

    def __init__(self, transport: Transport, topic: str, group: str, options: GroupOptions, stop: threading.Event) -> None:
        if unknown := options.keys() - GroupOptions.__annotations__.keys():
            raise TypeError(f"Unexpected keyword arguments: {sorted(unknown)}")
        session_timeout = options.get("session_timeout", 45)
        self._transport = transport
        self._subscription: dict[str, object] = {
            "topics": [topic],
            "group": group,
            "from": options.get("start", "earliest"),
            "auto_commit": False,
            "session_timeout_ms": round(session_timeout * 1000),
            **encode("filter", options.get("filter")),
            **encode("client_id", options.get("client_id")),
        }
        self._max_events = options.get("max_events")
        self._raw = "true" if options.get("raw") else None
        self._heartbeat_interval = session_timeout / 3
        self._skips = SkipLog()
        self._stop = stop
        self._id: int | None = None
        self._committed_cursor: str | None = None

    def consume(self, handle: Callable[[Event], object]) -> None:
        """See `Ottla.consume`."""
        with closing(self._pages()) as pages:
            for page in pages:
                self._process(page, handle)

    def transform(self, convert: Callable[[Event], Iterable[NewEvent]]) -> None:
        """See `Ottla.transform`."""
        for failures in count(1):
            with closing(self._pages()) as pages:
                error = self._transform_as_one_member(pages, convert)
            if error is None:
                return
            self._stop.wait(retry_delay(error, failures))

    def _transform_as_one_member(self, pages: Iterable[Page], convert: Callable[[Event], Iterable[NewEvent]]) -> OttlaError | None:
        """Transforms until it is stopped, or returns the error that requires a new member. No page is committed after a failed one."""
        previous_cursor = None
        for page in pages:
            if page.cursor == previous_cursor:
                continue
            previous_cursor = page.cursor
            results = []
            for event in page.events:
                if self._stop.is_set():
                    return None
                with use_trace_context(event.headers):
                    results += transaction_events(convert(event), event.trace_context)
            try:
                commit_transaction(self._transport, {"consumer_id": self._id, "cursor": page.cursor, "events": results})
            except OttlaError as error:
                if not error.retriable and error.code not in _REJOIN_CODES:
                    raise
                # An empty page is committed only to move past skipped events, and the server rejects it if there were none.
                if page.events:
                    return error
        return None

    def _process(self, page: Page, handle: Callable[[Event], object]) -> None:
        """Handles a page and commits it. After a stop or a failure, commits only the events whose handler has finished."""
        handled = {}
        try:
            for event in page.events:
                if self._stop.is_set():
                    return
                run_handler(handle, event)
                handled[event.partition] = {"topic": event.topic, "partition": event.partition, "offset": event.offset + 1}
            handled.clear()
            # The cursor of an empty page matters too: it moves the group past aborted records.
            self._commit(page.cursor)
        finally:
            if handled:
                self._transport.try_request("POST", "/offset", {"consumer_id": self._id, "offsets": list(handled.values())})

    def _commit(self, cursor: str) -> None:
        """Commits without retries. Cursors are cumulative, so the next commit also covers a failed one."""
        if cursor == self._committed_cursor:
            return
        error = self._transport.try_request("POST", "/offset", {"consumer_id": self._id, "cursor": cursor})
        if error is None:
            self._committed_cursor = cursor
        elif not error.retriable and error.code != "not_assigned":
            raise error

    def _pages(self) -> Generator[Page, None, None]:
        """Joins the group, polls, and leaves on exit."""
        cursor = None
        failures = 0
        done = threading.Event()
        threading.Thread(target=self._send_heartbeats, args=[done], name="ottla-heartbeat", daemon=True).start()
        try:
            while not self._stop.is_set():
                try:
                    page = self._poll(cursor)
                except OttlaError as error:
                    if not error.retriable:
                        raise
                    failures += 1
                    self._stop.wait(retry_delay(error, failures))
                else:
                    cursor = page.cursor
                    failures = 0
                    yield page
        finally:
            done.set()
            self._leave()

    def _poll(self, cursor: str | None) -> Page:
        if self._id is None:
            self._id = self._transport.request("POST", self._transport.path("consumer"), self._subscription)["consumer_id"]
        page = fetch_page(
            self._transport, consumer_id=self._id, cursor=cursor, wait_ms=POLL_WAIT_MS, max_events=self._max_events, raw=self._raw
        )
        self._skips.report(page)
        return page

    def _send_heartbeats(self, done: threading.Event) -> None:
        while not done.wait(self._heartbeat_interval):
            if consumer_id := self._id:
                self._transport.try_request("POST", f"/consumer/{consumer_id}/heartbeat")

    def _leave(self) -> None:
        if consumer_id := self._id:
            self._id = None
            self._transport.try_request("DELETE", f"/consumer/{consumer_id}")
