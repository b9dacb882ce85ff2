"""The take requests of queue workers."""

import asyncio
import math
import uuid
from collections import Counter
from collections.abc import Callable
from contextlib import suppress
from typing import Any

from ._errors import OttlaError
from ._lease import Lease, QueueClient, mark_lost
from ._stop_conditions import StopConditions
from ._transport import Call

# Short, because the response reports lost leases, and other loops may be waiting for it.
_ACCEPTING_POLL_SECONDS = 2

# Below the deadline of a stop, so that only an unanswered poll is aborted.
_IDLE_POLL_SECONDS = 7

# For a worker that stops when idle. It ends within two such polls.
_SHORT_POLL_SECONDS = 0.5

# The request that ends the polls is repeated, because it may overtake one.
_END_POLLS_INTERVAL_SECONDS = 0.25

# How long a finished event waits for the partition's other running handlers.
_LINGER_SECONDS = 0.002

Partition = tuple[str, int]


def partition_of(event: Any) -> Partition:
    return event["topic"], event["partition"]


class _Batch:
    """The loops that share a request. Each gets an equal part of its events."""

    response: asyncio.Task[Any]

    def __init__(self) -> None:
        self.finished: list[Lease] = []
        #: The number of events that each loop asks for.
        self.wanted: list[int] = []
        #: Set when no other loop has an event of the partition.
        self.is_complete = asyncio.Event()


class TakeCombiner:
    """Takes events for the loops of one worker. Owned by the I/O loop.

    Loops that finish events of the same partition at about the same time share a request, which the server applies as one Raft entry.
    """

    def __init__(self, queue: QueueClient, conditions: StopConditions, raw: bool, is_stopping: Callable[[], bool]) -> None:
        self._queue = queue
        self._conditions = conditions
        self._raw = raw
        # Keeps the server from giving an idle loop the event of another loop whose lease has expired in an outage.
        self._worker = str(uuid.uuid4())
        self._is_stopping = is_stopping
        # The number of loops that have an event of a partition, and have not yet asked for the next.
        self._running: Counter[Partition] = Counter()
        self._open_batches: dict[Partition, _Batch] = {}
        self._running_polls = 0

    async def take(self, partition: Partition | None, finished: list[Lease], wanted: int) -> Any:
        """Polls once for a loop's next events. Returns a response, or None if the worker stops before there is one.

        Args:
            partition: The partition of the events that the loop's last poll returned, if any.
            finished: The leases to accept.
            wanted: The maximum number of events. Without a lease to accept, it is 1.
        """
        if partition is None:
            return await self._poll([], [1])
        self._running[partition] -= 1
        if not self._running[partition]:
            del self._running[partition]
            if partition in self._open_batches:
                self._open_batches[partition].is_complete.set()
        if not finished:
            return await self._poll([], [1])
        if partition not in self._open_batches:
            self._open_batches[partition] = _Batch()
            self._open_batches[partition].response = asyncio.create_task(self._send(partition))
        batch = self._open_batches[partition]
        index = len(batch.wanted)
        batch.wanted.append(wanted)
        batch.finished += finished
        if not (response := await batch.response):
            return None
        first, end = (math.ceil(member * len(response["events"]) / len(batch.wanted)) for member in (index, index + 1))
        return response | {"events": response["events"][first:end]}

    async def end_polls_after_stop(self) -> None:
        """Asks the server to answer the running polls once the worker stops. Runs until it is cancelled.

        Aborting a poll could discard a response with a lease, which would cost the event an attempt.
        """
        while True:
            await asyncio.sleep(_END_POLLS_INTERVAL_SECONDS)
            if self._running_polls and self._is_stopping():
                # After a failure, the polls end by themselves, or at the deadline of the stop.
                with suppress(OttlaError):
                    await Call(self._queue.transport).send(self._queue.request("ack", {"end_polls": self._worker}))

    async def _send(self, partition: Partition) -> Any:
        if partition in self._running:
            with suppress(TimeoutError):
                async with asyncio.timeout(_LINGER_SECONDS):
                    await self._open_batches[partition].is_complete.wait()
        batch = self._open_batches.pop(partition)
        return await self._poll(batch.finished, batch.wanted)

    async def _poll(self, finished: list[Lease], wanted: list[int]) -> Any:
        """Retries have the same id, so they get the events of a lost response."""
        if self._is_stopping():
            return None
        long_poll = _ACCEPTING_POLL_SECONDS if finished else _IDLE_POLL_SECONDS
        wait = _SHORT_POLL_SECONDS if self._conditions.stops_when_idle else long_poll
        fields: dict[str, object] = {"id": str(uuid.uuid4()), "worker": self._worker, "wait_ms": round(wait * 1000)}
        if self._conditions.should_check_idle():
            fields["check_idle"] = True
        if self._raw:
            fields["raw"] = True
        if finished:
            fields["accept"] = [lease.token for lease in finished]
        if (max_events := len(wanted) * min(wanted)) > 1:
            fields |= {"max_events": max_events, "concurrent": True}
        first = self._queue.request("take", fields | {"first_attempt": True}, wait)
        retry = self._queue.request("take", fields, wait)
        self._running_polls += 1
        try:
            response = await Call(self._queue.transport).send_with_retries(first, self._is_stopping, retry)
        except OttlaError as error:
            if error.retriable:
                return None
            raise
        finally:
            self._running_polls -= 1
        mark_lost(finished, response)
        self._running.update(partition_of(event) for event in response["events"][: len(wanted)])
        return response
