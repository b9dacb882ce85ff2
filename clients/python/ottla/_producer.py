"""Publishing, with batching and retries."""

import threading
import time
import uuid
from collections import deque
from collections.abc import Mapping
from concurrent.futures import Future
from datetime import datetime
from typing import Literal, Self

from ._events import Headers, NewEvent, Receipt, event_fields, to_json
from ._transport import OttlaError, Transport, retry_delay


class PendingEvent:
    """A serialized event that is buffered or in flight."""

    def __init__(self, event: NewEvent, id: str | None, trace: Mapping[str, str]) -> None:
        self.json = to_json(event_fields(event, trace) | {"id": str(uuid.uuid4()) if id is None else id})
        self.queued_at = time.monotonic()
        self.appended: Literal[False, "unknown"] = False
        self.future: Future[Receipt] = Future()
        self.future.set_running_or_notify_cancel()  # A queued event cannot be cancelled.


class Sender:
    """Sends batches to one topic. Thread-safe."""

    def __init__(self, transport: Transport, topic: str) -> None:
        self._transport = transport
        self._path = transport.path("events", topic=topic)

    def deliver(self, batch: list[PendingEvent]) -> None:
        """Sends a batch with retries, and completes the future of each event."""
        deadline = batch[-1].queued_at + self._transport.retry_for
        failures = 0
        while failed := self._post(batch):
            batch = list(failed)
            error = min(failed.values(), key=lambda each: each.retriable)
            if error.retriable and time.monotonic() < deadline:
                failures += 1
                time.sleep(retry_delay(error, failures))
            elif not error.retriable and len(batch) > 1 and error.status in (207, 400, 413, 422):
                # One invalid event also fails the valid events of its batch. Bisecting isolates it while preserving order.
                self.deliver(batch[: len(batch) // 2])
                batch = batch[len(batch) // 2 :]
            else:
                for event, last in failed.items():
                    failure = OttlaError(detail=str(last), **vars(last))
                    failure.appended = event.appended
                    event.future.set_exception(failure)
                return

    def _post(self, batch: list[PendingEvent]) -> dict[PendingEvent, OttlaError]:
        """Makes one attempt to send a batch. Completes the committed events, and returns the failed ones in order."""
        failed = {}
        try:
            body = b'{"events":[%b]}' % b",".join(event.json for event in batch)
            response = self._transport.request("POST", self._path, body)
            for event, result in zip(batch, response["events"], strict=True):
                if "error" in result:
                    failed[event] = OttlaError(**result["error"] | {"status": 207})
                else:
                    event.future.set_result(Receipt(result["partition"], result["offset"], result.get("repeated", False)))
        except OttlaError as error:
            failed = dict.fromkeys(batch, error)
        for event, failure in failed.items():
            event.appended = event.appended or failure.appended
        return failed


class Producer:
    """Publishes events in batches. Created by `Ottla.producer`. Thread-safe. Leaving a `with` block flushes it.

    Only one request is in flight at a time, which preserves the `send` order within each partition. The sender thread keeps the process
    alive while events are buffered. Future callbacks run on that thread, and must not call `send` or `flush`.
    """

    def __init__(self, transport: Transport, topic: str, linger: float, batch_bytes: int, buffer_bytes: int) -> None:
        self._transport = transport
        self._topic = topic
        self._sender = Sender(transport, topic)
        self._linger = linger
        self._batch_bytes = batch_bytes
        self._buffer_bytes = buffer_bytes
        self._changed = threading.Condition()  # Guards all fields below.
        self._queue: deque[PendingEvent] = deque()
        # Cumulative byte counts: events queued, events completed, and events to send without lingering.
        self._queued_bytes = self._done_bytes = self._flush_bytes = 0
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
            while (buffered := self._queued_bytes - self._done_bytes) and buffered + len(event.json) > self._buffer_bytes:
                self._await_done(self._done_bytes + 1)
            if not buffered:
                threading.Thread(target=self._run, name="ottla-producer", daemon=False).start()
            event.queued_at = time.monotonic()
            self._queue.append(event)
            self._queued_bytes += len(event.json)
            if self._is_due():
                self._changed.notify_all()
        return event.future

    def flush(self) -> None:
        """Sends the buffered events immediately, and waits for their results. Raises the first error since the last flush."""
        with self._changed:
            self._await_done(self._queued_bytes)
            failure, self._failure = self._failure, None
        if failure:
            raise failure

    def _await_done(self, total_bytes: int) -> None:
        self._flush_bytes = max(self._flush_bytes, total_bytes)
        self._changed.notify_all()
        self._changed.wait_for(lambda: self._done_bytes >= total_bytes)

    def _is_due(self) -> bool:
        return self._flush_bytes > self._done_bytes or self._queued_bytes - self._done_bytes >= self._batch_bytes

    def _run(self) -> None:
        while True:
            with self._changed:
                self._changed.wait_for(self._is_due, self._queue[0].queued_at + self._linger - time.monotonic())
                batch, size_bytes = [], 0
                while self._queue and (size_bytes == 0 or size_bytes + len(self._queue[0].json) <= self._batch_bytes):
                    batch.append(self._queue.popleft())
                    size_bytes += len(batch[-1].json)
            try:
                self._sender.deliver(batch)
            except Exception as unexpected:  # Complete every future, so that no caller blocks forever.
                for future in (event.future for event in batch if not event.future.done()):
                    future.set_exception(unexpected)
            with self._changed:
                for event in batch:
                    self._failure = self._failure or event.future.exception()
                self._done_bytes += size_bytes
                self._changed.notify_all()
                if not self._queue:
                    return
