"""Inspection and changes of jobs. The coroutines run on any event loop. `_blocking.py` has the class for `Ottla`."""

from collections import Counter
from collections.abc import AsyncIterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Any, Literal, cast

from ._events import Event, Receipt, encode, iso_time, key_field, milliseconds, parse_event_as, position_of, selector_fields
from ._log import warn
from ._raw_values import parse_events
from ._resend import range_fields, resend
from ._transport import Request, Transport, has
from .models import ChangedJobs, ClearedKey, HistoryEntry, JobConditions, JobState, Position, ResentEvents

_Selector = str | Event | Receipt | Position | JobConditions
_Selection = _Selector | Sequence[Event | Receipt | Position]


@dataclass(frozen=True)
class JobDescription(Event):
    """An event with its state in one queue. Stability: experimental."""

    state: JobState | Literal["cancelled", "finished"] | str
    #: How a finished or cancelled job has left the queue.
    outcome: Literal["succeeded", "cancelled", "discarded", "filtered", "unknown"] | str | None
    #: The number of attempts so far. None if the queue has not recorded it for a finished job.
    delivery: int | None
    #: The current due time of a waiting job. The header `ottla-due` has the original due time.
    due_at: datetime | None
    lease_expires_at: datetime | None
    last_error: str | None
    #: Oldest first. Empty in a listing.
    history: list[HistoryEntry]


class AsyncJobs:
    """Inspects and changes the jobs of queues and webhooks. Thread-safe. See docs/jobs/managing-jobs.md.

    The argument `jobs` is an id, which selects all pending and dead jobs with that id, an event, a position, or
    `JobConditions`. A change also takes a list of events or positions, and with `dry_run` only counts the jobs.

    An id or position that matches nothing fails with `job_not_found`, and its change in flight with `job_not_waiting`. A change by
    conditions may take several requests, so it can fail after it has changed some jobs, and its counts omit those of a lost response.
    Unless a method says otherwise, it retries until the client's timeout. Jobs whose events the server cannot read are skipped with a
    warning in the log.

    Stability: experimental.
    """

    def __init__(self, transport: Transport) -> None:
        self._transport = transport

    async def list(self, queue: str, jobs: _Selector) -> AsyncIterator[JobDescription]:
        """Yields the selected jobs, sorted by topic, partition and offset, and fetches pages as needed."""
        async for page in self._pages(queue, _selector_fields(jobs)):
            for fields in page["events"]:
                yield _parse_job(fields)

    async def describe(self, queue: str, jobs: _Selector) -> Sequence[JobDescription]:
        """Returns the selected jobs. They have their histories and outcomes if they are selected by id or position."""
        return [each async for each in self.list(queue, jobs)]

    async def count_by_error(self, queue: str, jobs: JobConditions) -> Mapping[str, int]:
        """Returns the number of jobs for each last error, the most frequent first. Jobs without one are counted under the empty string."""
        counts: Counter[str] = Counter()
        async for page in self._pages(queue, _selector_fields(jobs) | {"view": "summary"}):
            for group in page["errors"]:
                counts[group["error"] or ""] += group["count"]
        return dict(counts.most_common())

    async def cancel(self, queue: str, jobs: _Selection, *, dry_run: bool = False) -> ChangedJobs:
        """Cancels waiting jobs, or discards dead letters."""
        return await self._change(queue, "cancel", jobs, {"dry_run": dry_run})

    async def reschedule(
        self, queue: str, jobs: _Selection, *, delay: float | None = None, due_at: datetime | None = None, dry_run: bool = False
    ) -> ChangedJobs:
        """Makes waiting jobs due either after `delay` seconds or at `due_at`, up to 30 days ahead."""
        due = encode("delay_ms", None if delay is None else milliseconds("delay", delay)) | encode("due_at", iso_time(due_at))
        return await self._change(queue, "reschedule", jobs, due | {"dry_run": dry_run})

    async def run_now(self, queue: str, jobs: _Selection, *, dry_run: bool = False) -> ChangedJobs:
        """Makes waiting jobs due immediately."""
        return await self.reschedule(queue, jobs, delay=0, dry_run=dry_run)

    async def redrive(self, queue: str, jobs: _Selection, *, dry_run: bool = False) -> ChangedJobs:
        """Requeues dead letters, without retries."""
        return await self._change(queue, "redrive", jobs, {"dry_run": dry_run})

    async def discard(self, queue: str, jobs: _Selection, *, dry_run: bool = False) -> ChangedJobs:
        """Discards dead letters, or an event that blocks an ordered queue, without retries. They remain in their topics."""
        return await self._change(queue, "discard", jobs, {"dry_run": dry_run})

    async def clear_key(self, queue: str, key: str | bytes, *, topic: str | None = None) -> ClearedKey:
        """Dead-letters the unfinished jobs of a key, except one in flight, without retries. The queue must be ordered by key."""
        fields = encode("key", key) | encode("topic", topic)
        request = Request("POST", self._transport.path("queue", queue, "clear-key"), has("dead"), fields)
        return cast(ClearedKey, await self._transport.call_once(request))

    async def resend(self, queue: str, event: Event | Receipt | Position, *, dry_run: bool = False) -> ResentEvents:
        """Delivers one event again, even if its job was cancelled. It must match the queue's filter."""
        return await resend(self._transport, self._transport.path("queue", queue, "resend"), position_of(event), dry_run=dry_run)

    async def resend_range(
        self,
        queue: str,
        since: datetime,
        until: datetime | None = None,
        *,
        topic: str | None = None,
        filter: str | None = None,
        except_filter: str | None = None,
        force: bool = False,
        dry_run: bool = False,
    ) -> ResentEvents:
        """Delivers the matching events again whose timestamps are from `since` (inclusive) to `until` (exclusive).

        This may repeat a finished job, never doubles an unfinished one, and leaves out cancelled ones.

        Args:
            filter: Selects only the events that also match this filter.
            except_filter: Selects only the events that this earlier filter of the queue has skipped.
            force: Includes the events that would be counted as `maybe_cancelled`.
        """
        fields = range_fields(since, until, topic=topic, filter=filter, except_filter=except_filter, force=force)
        return await resend(self._transport, self._transport.path("queue", queue, "resend"), fields, dry_run=dry_run)

    async def _pages(self, queue: str, fields: Mapping[str, object]) -> AsyncIterator[Any]:
        query = {name: "true" if value is True else value for name, value in fields.items()}
        cursor = None
        while True:
            path = self._transport.path("queue", queue, "jobs", **query, cursor=cursor)
            page = await self._transport.call(Request("GET", path, has("events"), parse=parse_events))
            _warn_of_skipped(queue, page)
            yield page
            if not (cursor := page["next_cursor"]):
                return

    async def _change(self, queue: str, action: str, jobs: _Selection, settings: Mapping[str, object]) -> ChangedJobs:
        total = ChangedJobs(count=0, skipped=0, jobs=[])
        if isinstance(jobs, (str, Event, Receipt, Mapping)):
            selector = _selector_fields(jobs)
        elif not isinstance(jobs, Sequence):
            # An iterator may block, as that of `Jobs.list` does, so the I/O loop must not evaluate it.
            raise TypeError(f"Select jobs by an id, a position, a list of positions or conditions, not by {type(jobs).__name__}.")
        elif not jobs:
            return total
        else:
            selector = {"events": [selector_fields(job) for job in jobs]}
        # A repeated redrive or discard could affect a job that has failed again since the first attempt.
        send = self._transport.call_once if action in ("redrive", "discard") else self._transport.call
        cursor = None
        while True:
            fields = {**selector, **settings, **encode("cursor", cursor)}
            page = await send(Request("POST", self._transport.path("queue", queue, action), has("count"), fields))
            _warn_of_skipped(queue, page)
            total["count"] += page["count"]
            total["skipped"] += page["skipped"]
            total["jobs"] += page.get("jobs", [])
            if not (cursor := page["next_cursor"]):
                return total


def _selector_fields(jobs: str | Event | Receipt | Mapping[str, object]) -> dict[str, object]:
    if isinstance(jobs, (str, Event, Receipt)) or "offset" in jobs:
        return selector_fields(jobs)
    fields: dict[str, object] = {}
    for name, value in jobs.items():
        if value is None:
            # Omitting the condition would select more jobs.
            raise TypeError(f"The condition {name!r} is None.")
        fields |= key_field(value) if name == "key" else {name: value}
    return fields


def _warn_of_skipped(queue: str, response: Any) -> None:
    for jobs in response.get("unreadable", []):
        offsets = f"offsets {jobs['first_offset']} to {jobs['last_offset']} of {jobs['topic']}-{jobs['partition']}"
        warn("skipped %s unreadable jobs of queue %s at %s", jobs["count"], queue, offsets)


def _parse_job(fields: Any) -> JobDescription:
    return parse_event_as(
        JobDescription,
        fields,
        state=fields["state"],
        outcome=fields.get("outcome"),
        delivery=fields.get("delivery"),
        due_at=_parse_time(fields.get("due_at")),
        lease_expires_at=_parse_time(fields.get("lease_expires_at")),
        last_error=fields.get("last_error"),
        history=fields.get("history", []),
    )


def _parse_time(text: str | None) -> datetime | None:
    return datetime.fromisoformat(text) if text else None
