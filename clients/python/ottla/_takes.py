"""The take requests of queue workers."""

import threading
import uuid
from collections import Counter
from collections.abc import Callable
from concurrent.futures import Future
from typing import Any

from ._lease import Lease, QueueClient
from ._transport import OttlaError, retry_delay

# Short, because a stop waits for the poll. Aborting it could discard a response with a lease, which would cost the event an attempt.
_POLL_WAIT_MS = 2000

# How long a finished event waits for the partition's other running handlers.
_LINGER_SECONDS = 0.002

Partition = tuple[str, int]


def partition_of(event: Any) -> Partition:
    return event["topic"], event["partition"]


class _Batch:
    """The loops that share a request. The first sends it, and the nth gets its nth event."""

    def __init__(self) -> None:
        self.finished: list[Lease] = []
        self.response: Future[Any] = Future()


class TakeCombiner:
    """Takes events for the loops of one worker. Thread-safe.

    Loops that finish events of the same partition at about the same time share a request, which the server applies as one Raft entry.
    """

    def __init__(self, queue: QueueClient, raw: bool, stop: threading.Event, is_stopping: Callable[[], bool]) -> None:
        self._queue = queue
        self._raw = raw
        # Keeps the server from giving an idle loop the event of another loop whose lease has expired in an outage.
        self._worker = str(uuid.uuid4())
        self._stop = stop
        self._is_stopping = is_stopping
        self._changed = threading.Condition()  # Guards the fields below, and is not held during a request.
        # The number of loops that have an event of a partition, and have not yet asked for the next.
        self._running: Counter[Partition] = Counter()
        self._open_batches: dict[Partition, _Batch] = {}

    def take(self, partition: Partition | None, finished: Lease | None) -> Any:
        """Polls once for a loop's next event. Returns a response with at most one, or None if the worker stops before there is one.

        Args:
            partition: The partition of the event that the loop's last poll returned, if any.
            finished: The lease of that event, if it is to be accepted.
        """
        if partition is None:
            return self._poll([])
        with self._changed:
            self._running[partition] -= 1
            if not self._running[partition]:
                del self._running[partition]
                self._changed.notify_all()
            if finished:
                batch = self._open_batches.setdefault(partition, _Batch())
                index = len(batch.finished)
                batch.finished.append(finished)
        if not finished:
            return self._poll([])
        if index == 0:
            self._send(partition, batch)
        response = batch.response.result()
        return response and response | {"events": response["events"][index : index + 1]}

    def _send(self, partition: Partition, batch: _Batch) -> None:
        try:
            with self._changed:
                self._changed.wait_for(lambda: partition not in self._running, _LINGER_SECONDS)
                del self._open_batches[partition]
            batch.response.set_result(self._poll(batch.finished))
        except BaseException as error:
            batch.response.set_exception(error)

    def _poll(self, finished: list[Lease]) -> Any:
        """Retries have the same id, so they get the events of a lost response."""
        request: dict[str, object] = {"id": str(uuid.uuid4()), "worker": self._worker, "wait_ms": _POLL_WAIT_MS}
        if self._raw:
            request["raw"] = True
        if finished:
            request["accept"] = [lease.token for lease in finished]
        if len(finished) > 1:
            request |= {"max_events": len(finished), "concurrent": True}
        failures = 0
        while not self._is_stopping():
            try:
                response = self._queue.post("take", request)
            except OttlaError as error:
                if not error.retriable:
                    raise
                failures += 1
                self._stop.wait(retry_delay(error, failures))
            else:
                for lease in finished:
                    if lease.token in response["lost"]:
                        lease.mark_lost()
                with self._changed:
                    self._running.update(partition_of(event) for event in response["events"])
                return response
        return None
