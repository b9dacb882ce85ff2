"""Publishing, with batching and retries."""

import math
import threading
import time
import uuid
from collections.abc import Mapping
from concurrent.futures import Future
from contextlib import suppress
from datetime import datetime
from typing import Self

from ._events import Headers, NewEvent, Receipt, event_fields, to_json
from ._lanes import Lane, Lanes, Route
from ._sequence import open_sequence
from ._transport import OttlaError, PartlyCommitted, Transport, retry_delay

_PARTITION_COUNT_MAX_AGE_SECONDS = 60


class PendingEvent:
    """A serialized event that is buffered or in flight."""

    def __init__(self, event: NewEvent, id: str | None, trace: Mapping[str, str]) -> None:
        self.json = to_json(event_fields(event, trace) | ({} if id is None else {"id": id}))
        self.size_bytes = len(self.json)  # Excludes a generated id.
        self.number = 0
        self.route = _route_of(event, id)
        self.has_id = id is not None
        self.chosen_partition: int | None = None
        self.queued_at = time.monotonic()
        self.may_be_appended = False
        self.future: Future[Receipt] = Future()
        self.future.set_running_or_notify_cancel()  # A queued event cannot be cancelled.

    def request_json(self) -> bytes:
        return self.json if self.chosen_partition is None else _with_fields(self.json, {"partition": self.chosen_partition})


def _route_of(event: NewEvent, id: str | None) -> Route:
    if isinstance(event.partition, int):
        return event.partition
    if event.key_schema_id is not None:
        return None
    key = id if event.key is None else event.key
    if key is None:
        return "any"
    return key if isinstance(key, bytes) else str(key).encode()


def _with_fields(json: bytes, fields: Mapping[str, object]) -> bytes:
    """Adds fields to the text of a JSON object that is not empty."""
    return b"%b,%b" % (to_json(fields)[:-1], json[1:]) if fields else json


def _is_sequence_refused(failed: Mapping[PendingEvent, OttlaError]) -> bool:
    """Returns whether the server has no space for the producer, and no attempt may have appended any of the failed events."""
    is_full = any(error.code == "too_many_producers" for error in failed.values())
    return is_full and not any(event.may_be_appended for event in failed)


class Sender:
    """Sends batches to one topic. Thread-safe."""

    def __init__(self, transport: Transport, topic: str) -> None:
        self._transport = transport
        self._topic = topic
        self._path = transport.path("events", topic=topic)

    def deliver(self, batch: list[PendingEvent]) -> None:
        """Sends a batch with retries, and completes the future of each event.

        A request has either a sequence or an id for every event. Invariant: an event gets a generated id only if no attempt may have
        appended it, and keeps that id.
        """
        if any(event.has_id for event in batch):
            failed = self._post_with_ids(batch)
        else:
            with open_sequence(self._topic) as sequence:
                failed = self._post_with_retries(batch, sequence)
        events = list(failed)
        # Under a new sequence, the server would not recognize what an earlier attempt has appended.
        may_change_request = all(event.has_id or not event.may_be_appended for event in events)
        rejection = next((error for error in failed.values() if not error.retriable), None) if may_change_request else None
        if rejection and rejection.code == "partition_out_of_range" and any(event.chosen_partition is not None for event in events):
            # The topic may have been re-created with fewer partitions.
            for event in events:
                event.chosen_partition = None
            self.deliver(events)
        elif rejection and rejection.status in (400, 413, 422) and len(events) > 1:
            # One invalid event also fails the valid events of its batch. Bisecting isolates it while preserving order.
            self.deliver(events[: len(events) // 2])
            self.deliver(events[len(events) // 2 :])
        else:
            for event, last in failed.items():
                failure = OttlaError(detail=str(last), **vars(last))
                failure.may_be_appended = event.may_be_appended
                event.future.set_exception(failure)

    def _post_with_ids(self, batch: list[PendingEvent]) -> dict[PendingEvent, OttlaError]:
        for event in batch:
            if not event.has_id:
                event.json = _with_fields(event.json, {"id": str(uuid.uuid4())})
                event.has_id = True
        return self._post_with_retries(batch, {})

    def _post_with_retries(self, batch: list[PendingEvent], sequence: Mapping[str, object]) -> dict[PendingEvent, OttlaError]:
        """Repeats a request while an event has a retriable error. With a sequence, it is unchanged; with ids, it has the failed events."""
        deadline = batch[-1].queued_at + self._transport.retry_for
        failures = 0
        while True:
            failed = self._post(batch, sequence)
            if sequence and _is_sequence_refused(failed):
                return self._post_with_ids(list(failed))
            error = next((each for each in failed.values() if each.retriable), None)
            if not error or time.monotonic() >= deadline:
                return failed
            if not sequence:
                batch = list(failed)
            failures += 1
            time.sleep(retry_delay(error, failures))

    def _post(self, batch: list[PendingEvent], sequence: Mapping[str, object]) -> dict[PendingEvent, OttlaError]:
        """Makes one attempt to send a batch. Completes the committed events, and returns the other ones in order."""
        failed = {}
        try:
            body = _with_fields(b'{"events":[%b]}' % b",".join(event.request_json() for event in batch), sequence)
            try:
                response = self._transport.request("POST", self._path, body)
            except PartlyCommitted as error:
                response = error.response
            for event, result in zip(batch, response["events"], strict=True):
                if event.future.done():
                    continue
                if "error" in result:
                    failed[event] = OttlaError(**result["error"])
                else:
                    receipt = Receipt(response["cluster"], result["partition"], result["offset"], result.get("repeated", False))
                    event.future.set_result(receipt)
        except OttlaError as error:
            failed = {event: error for event in batch if not event.future.done()}
        for event, failure in failed.items():
            # A gateway's 413 does not say so, but the server has not received the request.
            event.may_be_appended = event.may_be_appended or (failure.may_be_appended and failure.status != 413)
        return failed


class Producer:
    """Publishes events in batches. Created by `Ottla.producer`. Thread-safe. Leaving a `with` block flushes it.

    It preserves the `send` order within each partition. With a backlog, up to five requests are in flight. The sender threads keep the
    process alive while events are buffered. Future callbacks run on those threads, and must not call `send` or `flush`.

    Stability: stable.
    """

    def __init__(self, transport: Transport, topic: str, linger: float, batch_bytes: int, buffer_bytes: int) -> None:
        """Stability: internal."""
        self._transport = transport
        self._topic = topic
        self._sender = Sender(transport, topic)
        self._linger = linger
        self._batch_bytes = batch_bytes
        self._buffer_bytes = buffer_bytes
        self._changed = threading.Condition()  # Guards all fields below.
        self._lanes: Lanes[PendingEvent] = Lanes()
        self._sender_count = self._buffered_bytes = 0
        # Cumulative event counts: events queued, and events to send without lingering.
        self._queued_count = self._flush_count = 0
        self._partition_count = 1
        self._partition_count_expires_at = -math.inf
        self._failure: BaseException | None = None

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *raised: object) -> None:
        self.flush()

    def send(
        self,
        value: object,
        *,
        id: str | None = None,
        key: object = None,
        headers: Headers | None = None,
        partition: int | None = None,
        delay: float = 0,
        due_at: datetime | None = None,
        schema_id: int | None = None,
        key_schema_id: int | None = None,
    ) -> Future[Receipt]:
        """Buffers an event, blocking while the buffer is full. See `Ottla.publish` for the arguments and the future's errors."""
        content = NewEvent(
            self._topic,
            value,
            key=key,
            headers=headers,
            partition=partition,
            delay=delay,
            due_at=due_at,
            schema_id=schema_id,
            key_schema_id=key_schema_id,
        )
        event = PendingEvent(content, id, self._transport.trace_context())
        with self._changed:
            while self._buffered_bytes and self._buffered_bytes + event.size_bytes > self._buffer_bytes:
                self._end_linger(int(self._lanes.first_incomplete()) + 1)
                self._changed.wait()
            if not self._sender_count:
                self._start_sender()
            event.queued_at = time.monotonic()
            event.number = self._queued_count
            self._queued_count += 1
            self._buffered_bytes += event.size_bytes
            if self._lanes.add(event):
                self._start_senders_for_lanes()
            if self._lanes.waiting_bytes >= self._batch_bytes:
                self._changed.notify_all()
        return event.future

    def flush(self) -> None:
        """Sends the buffered events immediately, and waits for their results. Raises the first error since the last flush."""
        with self._changed:
            count = self._queued_count
            self._end_linger(count)
            self._changed.wait_for(lambda: self._lanes.first_incomplete() >= count)
            failure, self._failure = self._failure, None
        if failure:
            raise failure

    def _end_linger(self, count: int) -> None:
        if count > self._flush_count:
            self._flush_count = count
            self._changed.notify_all()

    def _start_sender(self) -> None:
        threading.Thread(target=self._run, name="ottla-producer", daemon=False).start()
        self._sender_count += 1

    def _start_senders_for_lanes(self) -> None:
        with suppress(RuntimeError):  # No thread can start while the interpreter exits, but any sender serves any lane.
            while self._sender_count < len(self._lanes.active()):
                self._start_sender()

    def _run(self) -> None:
        while lane := self._await_batch():
            try:
                self._sender.deliver(lane.in_flight)
            except Exception as unexpected:  # Complete every future, so that no caller blocks forever.
                for future in (event.future for event in lane.in_flight if not event.future.done()):
                    future.set_exception(unexpected)
            self._update_partition_count(lane.in_flight)
            with self._changed:
                for event in lane.in_flight:
                    self._failure = self._failure or event.future.exception()
                    self._buffered_bytes -= event.size_bytes
                lane.in_flight = []
                self._changed.notify_all()

    def _await_batch(self) -> Lane[PendingEvent] | None:
        """Waits out the linger time, and then puts a batch in flight. Returns None if this sender must end."""
        with self._changed:
            while lane := self._lanes.next(self._partition_count if self._has_partition_count() else 1):
                first = lane.waiting[0]
                linger = first.queued_at + self._linger - time.monotonic()
                if linger <= 0 or first.number < self._flush_count or self._lanes.waiting_bytes >= self._batch_bytes:
                    self._lanes.begin_batch(lane, self._batch_bytes)
                    self._start_senders_for_lanes()
                    return lane
                self._changed.wait(linger)
            self._sender_count -= 1
            return None

    def _has_partition_count(self) -> bool:
        return time.monotonic() < self._partition_count_expires_at

    def _update_partition_count(self, batch: list[PendingEvent]) -> None:
        """Fetches the count if a backlog needs it. A failure only limits the producer to one request in flight, until the count expires."""
        receipts = [(event, event.future.result()) for event in batch if not event.future.exception()]
        with self._changed:
            if any(not receipt.repeated and self._lanes.is_misrouted(event, receipt.partition) for event, receipt in receipts):
                self._partition_count_expires_at = -math.inf
            if self._has_partition_count() or not self._lanes.has_backlog():
                return
        count = 1
        with suppress(Exception):
            topic = self._transport.request("GET", self._transport.path("topic", self._topic))
            # The server may encode the keys of a framed topic, so their partitions cannot be predicted.
            count = 1 if topic.get("schema_validation") == "framed" else topic["partitions"]
        with self._changed:
            self._partition_count = count
            self._partition_count_expires_at = time.monotonic() + _PARTITION_COUNT_MAX_AGE_SECONDS
