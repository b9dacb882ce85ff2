"""Queue workers, as specified in docs/internals/workers.md."""

import asyncio
import math
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from typing import Any

from ._errors import OttlaError
from ._handler import UnusableHandler, reason_of
from ._held_jobs import HeldJobs
from ._job import Postpone, Rejected, RetryLater
from ._lease import Lease, QueueClient, mark_lost
from ._log import warn
from ._loop import STOP_SECONDS, io_loop, until_stopped
from ._stop_conditions import StopConditions
from ._takes import Partition, TakeCombiner, partition_of
from ._transport import Call

# How soon a loop notices that a renewal has shortened the time limit.
_DEADLINE_CHECK_SECONDS = 1
# A handler that ends within this time needs no task for renewals.
_QUICK_HANDLER_SECONDS = 0.02
_MAX_HOLD_MS = 86_400_000


class Attempt:
    """One call of the handler, which happens outside the I/O loop. Thread-safe."""

    def __init__(self, lease: Lease, is_stopping: Callable[[], bool]) -> None:
        self.lease = lease
        self._is_stopping = is_stopping
        self._loop = asyncio.get_running_loop()
        #: The handler's exception, or None. It is passed as a value, because raising a `SystemExit` would end the I/O loop.
        self.outcome: asyncio.Future[BaseException | None] = self._loop.create_future()

    def begin(self) -> bool:
        """Returns whether the handler may be called now. Otherwise, its event goes back to the queue after `end`."""
        if self._is_stopping():
            self.lease.lost.set()
        return not self.lease.lost.is_set()

    def end(self, error: BaseException | None) -> None:
        """Reports that the handler has ended. Only the first report counts."""
        self._loop.call_soon_threadsafe(lambda: None if self.outcome.done() else self.outcome.set_result(error))


class Worker:
    """Runs one loop per concurrent job, once. An error of one loop stops the others. Owned by the I/O loop.

    Args:
        start: Starts an attempt without blocking.
        has_fixed_thread: Whether all handlers run on one thread, so that no other can start while one exceeds its time limit.
    """

    def __init__(
        self,
        queue: QueueClient,
        start: Callable[[Attempt], None],
        conditions: StopConditions,
        raw: bool,
        is_stopped: Callable[[], bool],
        has_fixed_thread: bool = False,
    ) -> None:
        self.queue = queue
        self.start = start
        self.conditions = conditions
        self.takes = TakeCombiner(queue, conditions, raw, self.is_stopping)
        self.is_stopped = is_stopped
        self.has_fixed_thread = has_fixed_thread
        #: Whether `run` is about to end. The application's `stop` cannot record that, because other workers may share it.
        self.exiting = False
        #: The first error that has stopped the worker. The caller of `run` raises it.
        self.error: BaseException | None = None
        self._attempts: set[Attempt] = set()
        self._loops = [_WorkerLoop(self) for _ in range(conditions.loops)]

    def is_stopping(self) -> bool:
        """Thread-safe."""
        return self.exiting or self.is_stopped()

    @contextmanager
    def waiting_for(self, attempt: Attempt) -> Iterator[None]:
        self._attempts.add(attempt)
        try:
            yield
        finally:
            self._attempts.remove(attempt)

    def fail(self, error: BaseException) -> None:
        self.exiting = True
        self.error = self.error or error

    def abort(self, *, wait_for_handlers: bool) -> None:
        """Stops the worker, notifies the running handlers, and gives their events back. Thread-safe."""

        def abandon_attempts() -> None:
            for attempt in self._attempts:
                attempt.lease.abandon()
                if not wait_for_handlers:
                    attempt.end(None)

        self.exiting = True
        io_loop().call_soon_threadsafe(abandon_attempts)

    async def run(self) -> None:
        """See `Ottla.work`."""
        if not await until_stopped(self._run_loops(), lambda: self.is_stopping() and not self._attempts, STOP_SECONDS):
            warn("Stopped without a response from the server, events may be redelivered: queue=%s", self.queue.name)

    async def _run_loops(self) -> bool:
        end_polls = asyncio.create_task(self.takes.end_polls_after_stop())
        try:
            await asyncio.gather(*(loop.run() for loop in self._loops))
        finally:
            end_polls.cancel()
        return True


class _WorkerLoop:
    """Takes events and processes one at a time. It runs once."""

    def __init__(self, worker: Worker) -> None:
        self._worker = worker
        self._queue = worker.queue
        self._held = HeldJobs(self._settle)

    async def run(self) -> None:
        conditions = self._worker.conditions
        try:
            previous: Partition | None = None
            while conditions.try_begin_search() and (response := await self._await_job(previous)):
                conditions.on_job()
                previous = partition_of(response["events"][0])
                max_wanted = conditions.max_jobs_per_round if response.get("take_ahead") else 1
                await self._held.run_round(response["events"], max_wanted, partial(self._process, response))
        except Exception as error:
            self._worker.fail(error)
        await self._held.release()
        conditions.on_loop_ended()

    async def _await_job(self, previous: Partition | None) -> Any:
        """Polls until a response has an event. Returns None if the worker stops first."""
        while response := await self._worker.takes.take(previous, self._held.finished, self._held.wanted):
            previous = None
            self._held.finished = []
            if response["events"]:
                return response
            if response.get("idle"):
                self._worker.exiting = True
            else:
                await self._worker.conditions.on_empty_poll()
        return None

    async def _process(self, response: Any, event: Any) -> bool:
        """Returns whether the loop may start the events that it has taken ahead."""
        lease = Lease(self._queue, event, response["lease_ms"] / 1000)
        lease.update_time_limit(response)
        if self._worker.is_stopping():
            await self._acknowledge(lease, "postpone")
            return False
        attempt = Attempt(lease, self._worker.is_stopping)
        with self._worker.waiting_for(attempt):
            await self._run_handler(attempt)
        if lease.timed_out:
            await self._release_timed_out(attempt)
        else:
            await self._finish(lease, attempt.outcome.result())
        error = attempt.outcome.result() if attempt.outcome.done() else None
        return not self._worker.is_stopping() and not (isinstance(error, Postpone) and error.hold_queue)

    async def _run_handler(self, attempt: Attempt) -> None:
        """Renews the lease until the handler ends, or exceeds its time limit."""
        lease = attempt.lease
        self._worker.start(attempt)
        await asyncio.wait([attempt.outcome], timeout=_QUICK_HANDLER_SECONDS)
        if attempt.outcome.done():
            return
        renewals = asyncio.create_task(lease.keep_renewing())
        try:
            while not attempt.outcome.done() and (remaining := lease.deadline - time.monotonic()) > 0:
                await asyncio.wait([attempt.outcome], timeout=min(remaining, _DEADLINE_CHECK_SECONDS))
        finally:
            renewals.cancel()
        if not attempt.outcome.done():
            lease.mark_timed_out()

    async def _release_timed_out(self, attempt: Attempt) -> None:
        await self._acknowledge(attempt.lease, "release", reason="it exceeded its time limit")
        if self._worker.has_fixed_thread:
            with self._worker.waiting_for(attempt):
                error = await attempt.outcome
            if isinstance(error, (KeyboardInterrupt, SystemExit)):
                self._worker.fail(error)

    async def _finish(self, lease: Lease, error: BaseException | None) -> None:
        if isinstance(error, (UnusableHandler, KeyboardInterrupt, SystemExit)):
            self._worker.fail(error)
            # An event that makes its handler exit with an error must use attempts, or it would stop every worker forever.
            if isinstance(error, SystemExit) and error.code:
                await self._fail(lease, error)
            else:
                await self._acknowledge(lease, "postpone")
        elif error is not None:
            await self._fail(lease, error)
        else:
            await lease.verify_if_expired()
            if lease.lost.is_set():
                # A handler that was notified of a lost lease may have returned without finishing.
                await self._acknowledge(lease, "postpone")
            elif not lease.accepted:
                self._held.finished.append(lease)

    async def _fail(self, lease: Lease, error: BaseException) -> None:
        if not isinstance(error, Postpone):
            # Waiting keeps a slow log from falling ever further behind.
            await asyncio.wait([asyncio.wrap_future(warn("Handler failed: %s", lease.label, error=error))])
        if lease.lost.is_set():
            await self._acknowledge(lease, "postpone")
        elif isinstance(error, Rejected):
            await self._acknowledge(lease, "reject", reason=reason_of(error))
        elif isinstance(error, Postpone):
            hold = {"hold_ms": min(error.delay_ms, _MAX_HOLD_MS)} if error.hold_queue and error.delay_ms else {}
            await self._acknowledge(lease, "postpone", reason=reason_of(error), delay_ms=error.delay_ms, **hold)
        elif isinstance(error, RetryLater):
            await self._acknowledge(lease, "release", reason=reason_of(error), delay_ms=error.delay_ms)
        elif self._worker.is_stopped() or (self._worker.exiting and not isinstance(error, SystemExit)):
            await self._acknowledge(lease, "postpone")
        else:
            await self._acknowledge(lease, "release", reason=reason_of(error))

    async def _acknowledge(self, lease: Lease, ack_type: str, **fields: object) -> None:
        if not lease.accepted:
            await self._send_acknowledgement([lease], ack_type, fields)

    async def _settle(self, finished: list[Lease], unstarted_tokens: list[str]) -> None:
        await self._send_acknowledgement(finished, "accept", {"postpone": unstarted_tokens} if unstarted_tokens else {})

    async def _send_acknowledgement(self, leases: list[Lease], ack_type: str, fields: dict[str, object]) -> None:
        """Retries. If that fails, the events are redelivered when their leases expire."""
        tokens = {ack_type: [lease.token for lease in leases]} if leases else {}
        label = leases[0].label if leases else f"queue={self._queue.name}"
        # After a stop, a timeout also gives each node a share of the remaining time.
        call = Call(self._queue.transport, STOP_SECONDS if self._worker.is_stopping() else math.inf)
        try:
            response = await call.send_with_retries(self._queue.request("ack", {**tokens, **fields}))
        except OttlaError as error:
            if not error.retriable and "delay_ms" in fields:
                warn("Retry delay rejected, using the queue's backoff: %s: %s", label, error)
                await self._send_acknowledgement(leases, "release", {"reason": fields["reason"]})
            else:
                warn("Acknowledgement failed, the event may be redelivered: %s: %s", label, error)
            return
        # A retry lists a lease that the first attempt has ended, unless that made a dead letter.
        if not call.failures or ack_type == "reject":
            mark_lost(leases, response)
