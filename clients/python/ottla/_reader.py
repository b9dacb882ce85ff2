"""Reading a topic without a consumer group."""

import threading
from collections.abc import Generator
from dataclasses import dataclass
from typing import Any

from ._events import Event, parse_event
from ._json import parse_events
from ._transport import LOG, OttlaError, Transport, retry_delay

POLL_WAIT_MS = 1000  # Kept short because `stop` is only checked between polls.
_MAX_QUERY_CURSOR_CHARS = 2000


@dataclass(frozen=True)
class Page:
    """The events of one response, in order within each partition. Stability: stable."""

    #: The cluster that was read.
    cluster: str
    events: list[Event]
    #: The position after this page. It can be stored, and works on any node.
    cursor: str
    #: Whether a filtered read ended early. More events may then match, even if this page is empty.
    scan_limit_reached: bool
    #: The number of events that were skipped because the filter could not evaluate them, for example for a missing field.
    filter_errors: int
    #: The offset ranges that were deleted before they were read, each with `topic`, `partition`, `from` and `to`.
    skipped: list[dict[str, Any]]


def fetch_page(transport: Transport, **query: object) -> Page:
    """Sends one `GET /events`."""
    # Some proxies reject a GET with a body, so it is used only for a cursor that may exceed the length limit of a URL.
    body = {"cursor": query.pop("cursor")} if len(str(query["cursor"])) > _MAX_QUERY_CURSOR_CHARS else None
    page = transport.request("GET", transport.path("events", **query), body, parse=parse_events)
    return Page(
        cluster=page["cluster"],
        events=[parse_event(event) for event in page["events"]],
        cursor=page["cursor"],
        scan_limit_reached=page.get("scan_limit_reached", False),
        filter_errors=page.get("filter_errors", 0),
        skipped=page.get("skipped", []),
    )


class SkipLog:
    """Warns about events that a reader has skipped unexpectedly. Not thread-safe."""

    def __init__(self) -> None:
        self._has_reported_filter = False

    def report(self, page: Page) -> None:
        if page.skipped:
            LOG.warning("Events were deleted before they were read: %s", page.skipped)
        if page.filter_errors and not self._has_reported_filter:
            self._has_reported_filter = True
            LOG.warning("Skipping events that the filter cannot evaluate. Test for optional fields with has().")


class TopicReader:
    """Reads all partitions of a topic. Thread-safe."""

    def __init__(self, transport: Transport, topic: str, start: str, filter: str | None, raw: bool) -> None:
        self._transport = transport
        self._query = {"topic": topic, "partition": "all", "from": start, "filter": filter, "raw": "true" if raw else None}

    def read(self, cursor: str | None, wait_ms: int, max_events: int | None = None) -> Page:
        return fetch_page(self._transport, **self._query, cursor=cursor, wait_ms=wait_ms, max_events=max_events)

    def pages(self, cursor: str | None, stop: threading.Event) -> Generator[Page, None, None]:
        """Polls until `stop` is set, and retries indefinitely."""
        skips = SkipLog()
        failures = 0
        while not stop.is_set():
            try:
                page = self.read(cursor, POLL_WAIT_MS)
            except OttlaError as error:
                if not error.retriable:
                    raise
                failures += 1
                stop.wait(retry_delay(error, failures))
            else:
                cursor = page.cursor
                failures = 0
                skips.report(page)
                yield page
