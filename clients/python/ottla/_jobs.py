"""Inspection and changes of single jobs. The coroutines run on any event loop. `_blocking.py` has the class for `Ottla`."""

from collections.abc import AsyncIterator, Iterable, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Any, Literal, cast

from ._events import Event, encode, iso_time, milliseconds, parse_event, position_of, selector_fields
from ._json import parse_events
from ._log import warn
from ._transport import Request, Transport, has
from .models import ClearedKey, HistoryEntry, JobState, Position


@dataclass(frozen=True)
class JobDescription(Event):
    """An event as one queue sees it. Stability: experimental."""

    state: JobState | Literal["cancelled", "finished"] | str
    #: The number of attempts so far.
    delivery: int
    #: The current due time of a waiting job. The header `ottla-due` has the one that it was published with.
    due_at: datetime | None
    lease_expires_at: datetime | None
    last_error: str | None
    #: Oldest first. Empty in a listing.
    history: list[HistoryEntry]


class AsyncJobs:
    """Inspects and changes the jobs of queues and webhooks. Thread-safe. See docs/queues.md.

    The argument `job` is an event, a position, or an id, which selects all pending and dead jobs that were published with it. If nothing
    matches, the error is `job_not_found`. A change of a job in flight fails with `job_not_waiting`. Unless a method says otherwise, it
    retries until the client's timeout. Jobs whose events the server cannot read are skipped with a warning in the log.

    Stability: experimental.
    """

    def __init__(self, transport: Transport) -> None:
        self._transport = transport

    def list(self, queue: str, state: JobState) -> AsyncIterator[JobDescription]:
        """Yields the jobs in a state, sorted by topic, partition and offset, and fetches pages as needed."""
        return self._jobs(queue, {"state": state})

    async def describe(self, queue: str, job: str | Event | Position) -> Sequence[JobDescription]:
        """Returns the selected jobs, with their histories."""
        return [each async for each in self._jobs(queue, selector_fields(job))]

    async def cancel(self, queue: str, job: str | Event | Position) -> Sequence[Position]:
        """Cancels waiting jobs, or discards dead letters. Returns their positions."""
        return await self._change(queue, "cancel", selector_fields(job))

    async def reschedule(
        self, queue: str, job: str | Event | Position, *, delay: float | None = None, due_at: datetime | None = None
    ) -> Sequence[Position]:
        """Makes waiting jobs due either after `delay` seconds or at `due_at`, up to 30 days ahead. Returns their positions."""
        due = encode("delay_ms", None if delay is None else milliseconds("delay", delay)) | encode("due_at", iso_time(due_at))
        return await self._change(queue, "reschedule", selector_fields(job) | due)

    async def run_now(self, queue: str, job: str | Event | Position) -> Sequence[Position]:
        """Makes waiting jobs due immediately. Returns their positions."""
        return await self.reschedule(queue, job, delay=0)

    async def redrive(self, queue: str, dead_letters: Iterable[Event | Position]) -> int:
        """Requeues the given dead letters, without retries. Returns their number."""
        positions = [position_of(event) for event in dead_letters]
        return await self._redrive(queue, {"events": positions}) if positions else 0

    async def redrive_all(self, queue: str) -> int:
        """Requeues all dead letters, without retries. Returns their number."""
        return await self._redrive(queue, {"all": True})

    async def clear_key(self, queue: str, key: str | bytes, *, topic: str | None = None) -> ClearedKey:
        """Dead-letters the unfinished jobs of a key, except one in flight, without retries. The queue must be ordered by key."""
        fields = encode("key", key) | encode("topic", topic)
        request = Request("POST", self._transport.path("queue", queue, "clear-key"), has("dead"), fields)
        return cast(ClearedKey, await self._transport.call_once(request))

    async def backfill(self, queue: str) -> int:
        """Delivers the events that match the queue's filter, and that its earlier filters have skipped. Returns their number."""
        # Space becomes free as the earlier pages are delivered.
        request = Request("POST", self._transport.path("queue", queue, "backfill"), has("count"), retried_code="too_many_queues")
        total = 0
        while True:
            result = await self._transport.call(request)
            total += result["count"]
            if result["complete"]:
                return total

    async def _redrive(self, queue: str, selection: Mapping[str, object]) -> int:
        request = Request("POST", self._transport.path("queue", queue, "redrive"), has("count"), selection)
        return int((await self._transport.call_once(request))["count"])

    async def _jobs(self, queue: str, conditions: Mapping[str, object]) -> AsyncIterator[JobDescription]:
        cursor = None
        while True:
            path = self._transport.path("queue", queue, "jobs", **conditions, cursor=cursor)
            page = await self._transport.call(Request("GET", path, has("events"), parse=parse_events))
            _warn_of_skipped(queue, page)
            for fields in page["events"]:
                yield _parse_job(fields)
            if not (cursor := page["next_cursor"]):
                return

    async def _change(self, queue: str, action: str, fields: Mapping[str, object]) -> Sequence[Position]:
        response = await self._transport.call(Request("POST", self._transport.path("queue", queue, action), has("jobs"), fields))
        _warn_of_skipped(queue, response)
        return cast(Sequence[Position], response["jobs"])


def _warn_of_skipped(queue: str, response: Any) -> None:
    for jobs in response.get("unreadable", []):
        offsets = f"offsets {jobs['first_offset']} to {jobs['last_offset']} of {jobs['topic']}-{jobs['partition']}"
        warn("skipped %s unreadable jobs of queue %s at %s", jobs["count"], queue, offsets)


def _parse_job(fields: Any) -> JobDescription:
    return JobDescription(
        **vars(parse_event(fields)),
        state=fields["state"],
        delivery=fields["delivery"],
        due_at=_parse_time(fields.get("due_at")),
        lease_expires_at=_parse_time(fields.get("lease_expires_at")),
        last_error=fields.get("last_error"),
        history=fields.get("history", []),
    )


def _parse_time(text: str | None) -> datetime | None:
    return datetime.fromisoformat(text) if text else None
