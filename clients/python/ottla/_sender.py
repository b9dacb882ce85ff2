"""Publishing a batch, with retries."""

import asyncio
import itertools
import math
import time
import uuid
from collections.abc import Callable, Mapping, Sequence
from typing import Any

from ._errors import OttlaError, PartlyCommitted
from ._events import create_receipt
from ._json import with_fields
from ._pending import PendingEvent, expand, split
from ._sequence import open_sequence
from ._transport import Call, Request, Transport, has


def _is_sequence_refused(failed: Mapping[PendingEvent, OttlaError]) -> bool:
    """Returns whether the server has no space for the producer, and no attempt may have appended any of the failed events."""
    is_full = any(error.code == "too_many_producers" for error in failed.values())
    return is_full and not any(event.may_be_appended for event in failed)


def _can_drop_cancelled(failed: Mapping[PendingEvent, OttlaError], *, has_sequence: bool) -> bool:
    """Returns whether a retry can leave out cancelled events. If a request with a sequence may be appended, the others need all of it."""
    cancelled = [event.is_cancelled for event in failed]
    must_repeat_request = has_sequence and any(event.may_be_appended for event in failed)
    return all(cancelled) if must_repeat_request else any(cancelled)


class Sender:
    """Sends batches to one topic. Owned by the I/O loop.

    Buffered events are those of a producer, and keep their order. The others belong to independent calls of `publish`.
    """

    def __init__(self, transport: Transport, topic: str, *, is_buffered: bool, mixes_callers: bool = False) -> None:
        self._transport = transport
        self._is_buffered = is_buffered
        self._topic = topic
        # The events of several callers must not get the trace headers that instrumentation adds to the request.
        self._path = transport.path("events", topic=topic, trace="false" if mixes_callers else None)
        #: Half the size of the smallest batch that was rejected as too large.
        self.max_batch_bytes = math.inf

    async def deliver(self, batch: Sequence[PendingEvent], deadline: float, on_retry: Callable[[], object] = lambda: None) -> None:
        """Sends a batch with retries until a `time.monotonic` value, and sets the result of each event.

        A request has either a sequence or an id for every event. Invariant: an event gets a generated id only if no attempt may have
        appended it, and keeps that id.

        Args:
            on_retry: Is called before each wait, when some events may already have a result.
        """
        batch = [event for event in batch if not event.is_cancelled]
        if not batch:
            return
        call = Call(self._transport, deadline - time.monotonic())
        if any(event.has_id for event in batch):
            failed = await self._post_with_ids(batch, call, on_retry)
        else:
            with open_sequence(self._topic) as sequence:
                failed = await self._post_with_retries(batch, sequence, call, on_retry)
        events = list(failed)
        # Under a new sequence, the server would not recognize what an earlier attempt has appended.
        may_change_request = all(event.has_id or not event.may_be_appended for event in events)
        rejection = next((error for error in failed.values() if not error.retriable), None) if may_change_request else None
        if rejection and rejection.code == "partition_out_of_range" and any(event.chosen_partition is not None for event in events):
            # The topic may have been re-created with fewer partitions.
            for event in events:
                event.chosen_partition = None
            await self.deliver(events, call.deadline, on_retry)
        elif rejection and len(events) > 1 and (rejection.status in (400, 413, 422) or not self._is_buffered):
            if rejection.status == 413 and rejection.code != "record_too_large":
                self.max_batch_bytes = min(self.max_batch_bytes, sum(event.size_bytes for event in events) / 2)
            # One invalid event also fails the valid events of its batch. Bisecting isolates it while preserving order.
            await self._deliver_halves(events, call.deadline, on_retry)
        else:
            for event, last in failed.items():
                event.result = OttlaError(detail=str(last), **vars(last))
                event.result.may_be_appended = event.may_be_appended

    async def _deliver_halves(self, batch: Sequence[PendingEvent], deadline: float, on_retry: Callable[[], object]) -> None:
        async def deliver_and_report(half: Sequence[PendingEvent]) -> None:
            await self.deliver(half, deadline, on_retry)
            on_retry()

        halves = batch[: len(batch) // 2], batch[len(batch) // 2 :]
        if self._is_buffered:
            for half in halves:
                await self.deliver(half, deadline, on_retry)
        else:
            await asyncio.gather(*map(deliver_and_report, halves))

    async def _post_with_ids(
        self, batch: Sequence[PendingEvent], call: Call, on_retry: Callable[[], object]
    ) -> dict[PendingEvent, OttlaError]:
        """By its unchanged timestamp, the server tells a retry from a publish that replaces a cancelled job."""
        timestamp_ms = time.time_ns() // 1_000_000
        batch = split(batch)
        for event in batch:
            if not event.has_timestamp:
                event.json = with_fields(event.json, {"timestamp": timestamp_ms})
                event.has_timestamp = True
            if not event.has_id:
                event.json = with_fields(event.json, {"id": str(uuid.uuid4())})
                event.has_id = True
        return await self._post_with_retries(batch, {}, call, on_retry)

    async def _post_with_retries(
        self, batch: Sequence[PendingEvent], sequence: Mapping[str, object], call: Call, on_retry: Callable[[], object]
    ) -> dict[PendingEvent, OttlaError]:
        """Repeats a request while an event has a retriable error. With a sequence, it is unchanged; with ids, it has the failed events."""
        while True:
            failed = await self._post(batch, sequence, call)
            if sequence and _is_sequence_refused(failed):
                return await self._post_with_ids(list(failed), call, on_retry)
            error = next((each for each in failed.values() if each.retriable), None)
            if not error:
                return failed
            error.may_be_appended = any(event.may_be_appended for event in failed)
            on_retry()
            if not await call.back_off(error):
                return failed
            if _can_drop_cancelled(failed, has_sequence=bool(sequence)):
                await self.deliver(list(failed), call.deadline, on_retry)
                return {}
            if not sequence:
                batch = list(failed)

    async def _post(self, batch: Sequence[PendingEvent], sequence: Mapping[str, object], call: Call) -> dict[PendingEvent, OttlaError]:
        """Makes one attempt to send a batch. Gives the committed events their receipts, and returns the other ones in order."""
        batch = expand(batch)
        count = sum(event.count for event in batch)

        def has_results(response: Any) -> bool:
            return has("cluster")(response) and len(response.get("events", ())) == count

        try:
            body = with_fields(b'{"events":[%b]}' % b",".join([event.request_json() for event in batch]), sequence)
            try:
                response = await call.send(Request("POST", self._path, has_results, body))
            except PartlyCommitted as error:
                batch, response = split(batch), error.response
            failed = self._take_results(batch, response)
        except OttlaError as error:
            failed = {event: error for event in split(batch) if not event.result}
        for event, failure in failed.items():
            event.may_be_appended = event.may_be_appended or (failure.may_be_appended and failure.status != 413)
        return failed

    def _take_results(self, batch: Sequence[PendingEvent], response: Any) -> dict[PendingEvent, OttlaError]:
        failed = {}
        cluster, topic, results = response["cluster"], self._topic, iter(response["events"])
        for event in batch:
            if event.count > 1:
                event.result = [create_receipt(cluster, topic, result) for result in itertools.islice(results, event.count)]
                continue
            result = next(results)
            if event.result:
                continue
            if "error" in result:
                failed[event] = OttlaError(**result["error"])
            else:
                event.result = create_receipt(cluster, topic, result)
        return failed
