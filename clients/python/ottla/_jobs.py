"""Inspection and changes of single jobs."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from functools import partial
from typing import Any, Literal, cast

from ._events import Event, encode, iso_time, parse_event, position_of, selector_fields
from ._json import parse_events
from ._transport import LOG, OttlaError, Transport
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


class Jobs:
    """Inspects and changes the jobs of queues and webhooks. Thread-safe. See docs/queues.md.

    The argument `job` is an event, a position, or an id, which selects all pending and dead jobs that were published with it. If nothing
    matches, the error is `job_not_found`. A change of a job in flight fails with `job_not_waiting`. Unless a method says otherwise, it
    retries for `retry_for`. Jobs whose events the server cannot read are skipped with a warning in the log.

    Stability: experimental.
    """

    def __init__(self, transport: Transport) -> None:
        self._transport = transport

    def list(self, queue: str, state: JobState) -> Iterator[JobDescription]:
        """Yields the jobs in a state, sorted by topic, partition and offset, and fetches pages as needed."""
        return self._jobs(queue, {"state": state})

    def describe(self, queue: str, job: str | Event | Position) -> Sequence[JobDescription]:
        """Returns the selected jobs, with their histories."""
        return [*self._jobs(queue, selector_fields(job))]

    def cancel(self, queue: str, job: str | Event | Position) -> Sequence[Position]:
        """Cancels waiting jobs, or discards dead letters. Returns their positions."""
        return self._change(queue, "cancel", selector_fields(job))

    def reschedule(
        self, queue: str, job: str | Event | Position, *, delay: float | None = None, due_at: datetime | None = None
    ) -> Sequence[Position]:
        """Makes waiting jobs due either after `delay` seconds or at `due_at`, up to 30 days ahead. Returns their positions."""
        due = encode("delay_ms", None if delay is None else round(delay * 1000)) | encode("due_at", iso_time(due_at))
        return self._change(queue, "reschedule", selector_fields(job) | due)

    def run_now(self, queue: str, job: str | Event | Position) -> Sequence[Position]:
        """Makes waiting jobs due immediately. Returns their positions."""
        return self.reschedule(queue, job, delay=0)

    def redrive(self, queue: str, dead_letters: Iterable[Event | Position]) -> int:
        """Requeues the given dead letters, without retries. Returns their number."""
        positions = [position_of(event) for event in dead_letters]
        return self._redrive(queue, {"events": positions}) if positions else 0

    def redrive_all(self, queue: str) -> int:
        """Requeues all dead letters, without retries. Returns their number."""
        return self._redrive(queue, {"all": True})

    def clear_key(self, queue: str, key: str | bytes, *, topic: str | None = None) -> ClearedKey:
        """Dead-letters the unfinished jobs of a key, except one in flight, without retries. The queue must be ordered by key."""
        fields = encode("key", key) | encode("topic", topic)
        return cast(ClearedKey, self._transport.request("POST", self._transport.path("queue", queue, "clear-key"), fields))

    def backfill(self, queue: str) -> int:
        """Delivers the events that match the queue's filter, and that its earlier filters have skipped. Returns their number."""
        total = 0
        while True:
            result = self._transport.retry(partial(self._backfill_page, queue))
            total += result["count"]
            if result["complete"]:
                return total

    def _backfill_page(self, queue: str) -> Any:
        try:
            return self._transport.request("POST", self._transport.path("queue", queue, "backfill"))
        except OttlaError as error:
            # Space becomes free as the earlier pages are delivered.
            if error.code == "too_many_queues":
                error.retriable = True
            raise

    def _redrive(self, queue: str, selection: Mapping[str, object]) -> int:
        return int(self._transport.request("POST", self._transport.path("queue", queue, "redrive"), selection)["count"])

    def _jobs(self, queue: str, conditions: Mapping[str, object]) -> Iterator[JobDescription]:
        cursor = None
        while True:
            path = self._transport.path("queue", queue, "jobs", **conditions, cursor=cursor)
            page = self._transport.retry(partial(self._transport.request, "GET", path, parse=parse_events))
            _warn_of_skipped(queue, page)
            yield from map(_parse_job, page["events"])
            if not (cursor := page["next_cursor"]):
                return

    def _change(self, queue: str, action: str, fields: Mapping[str, object]) -> Sequence[Position]:
        response = self._transport.send_idempotent("POST", self._transport.path("queue", queue, action), fields)
        _warn_of_skipped(queue, response)
        return cast(Sequence[Position], response["jobs"])


def _warn_of_skipped(queue: str, response: Any) -> None:
    for jobs in response.get("unreadable", []):
        offsets = f"offsets {jobs['first_offset']} to {jobs['last_offset']} of {jobs['topic']}-{jobs['partition']}"
        LOG.warning("skipped %s unreadable jobs of queue %s at %s", jobs["count"], queue, offsets)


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
