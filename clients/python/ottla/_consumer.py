"""Reading a topic as a member of a consumer group."""

import threading
from collections.abc import Callable, Generator, Mapping
from contextlib import closing
from typing import Any

from ._events import Event, parse_event
from ._handler import run_handler
from ._transport import LOG, OttlaError, Transport, back_off

_POLL_WAIT_MS = 1000  # Kept short because `stop` is only checked between polls.


class Consumer:
    """One member of a group. It runs once, on one thread, and sends heartbeats from another."""

    def __init__(self, transport: Transport, subscription: Mapping[str, object], session_timeout: float, stop: threading.Event) -> None:
        self._transport = transport
        self._subscription: dict[str, object] = {
            **subscription,
            **transport.cluster_field,
            "session_timeout_ms": round(session_timeout * 1000),
        }
        self._heartbeat_interval = session_timeout / 3
        self._stop = stop
        self._id: int | None = None
        self._committed_cursor: str | None = None

    def consume(self, handle: Callable[[Event], object]) -> None:
        """See `Ottla.consume`."""
        with closing(self._pages()) as pages:
            for page in pages:
                self._process(page, handle)

    def stream(self) -> Generator[Event, None, None]:
        """See `Ottla.stream`."""
        with closing(self._pages()) as pages:
            for page in pages:
                for fields in page["events"]:
                    if self._stop.is_set():
                        return
                    yield parse_event(fields)

    def _process(self, page: Any, handle: Callable[[Event], object]) -> None:
        """Handles a page and commits it. After a stop or a failure, commits only the events whose handler has finished."""
        handled = {}
        try:
            for event in map(parse_event, page["events"]):
                if self._stop.is_set():
                    return
                run_handler(handle, event)
                handled[event.partition] = {"topic": event.topic, "partition": event.partition, "offset": event.offset + 1}
            handled.clear()
            # The cursor of an empty page matters too: it moves the group past aborted records.
            self._commit(page["cursor"])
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

    def _pages(self) -> Generator[Any, None, None]:
        """Joins the group, polls, and leaves on exit. Each poll sends the last cursor, so a lost response is fetched again."""
        cursor = None
        failures = 0
        done = threading.Event()
        threading.Thread(target=self._send_heartbeats, args=[done], name="ottla-heartbeat", daemon=True).start()
        try:
            while not self._stop.is_set():
                try:
                    page = self._poll(cursor)
                except OttlaError as error:
                    failures += 1
                    self._stop.wait(back_off(error, failures))
                    # Without a cursor, this consumer would skip the events of the lost response. A new one starts at the committed offsets.
                    if cursor is None:
                        self._leave()
                else:
                    cursor = page["cursor"]
                    failures = 0
                    yield page
        finally:
            done.set()
            self._leave()

    def _poll(self, cursor: str | None) -> Any:
        if self._id is None:
            self._id = self._transport.request("POST", "/consumer", self._subscription)["consumer_id"]
        resume = "" if cursor is None else f"&cursor={cursor}&wait_ms={_POLL_WAIT_MS}"
        page = self._transport.request("GET", f"/events?consumer_id={self._id}{resume}")
        if page.get("skipped"):
            LOG.warning("Events were deleted before they were read: %s", page["skipped"])
        return page

    def _send_heartbeats(self, done: threading.Event) -> None:
        while not done.wait(self._heartbeat_interval):
            if consumer_id := self._id:
                self._transport.try_request("POST", f"/consumer/{consumer_id}/heartbeat")

    def _leave(self) -> None:
        if consumer_id := self._id:
            self._id = None
            self._transport.try_request("DELETE", f"/consumer/{consumer_id}")
