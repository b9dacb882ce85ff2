"""Queue workers, as specified in docs/internals/workers.md."""

import math
import threading
import time
from collections.abc import Callable
from concurrent.futures import FIRST_COMPLETED, Future, wait

from ._events import parse_event
from ._handler import UnusableHandler, run_handler
from ._job import Job, Postpone, Rejected, RetryLater
from ._lease import Lease, QueueClient
from ._takes import Partition, TakeCombiner, partition_of
from ._threads import DaemonExecutor, run_on_new_thread
from ._transport import LOG, OttlaError, retry_delay

# How long a stopping worker retries an acknowledgement.
_FINAL_ACK_SECONDS = 10
# How soon a loop notices that a renewal has shortened the time limit.
_DEADLINE_CHECK_SECONDS = 1
_MAX_REASON_CHARS = 200
_MAX_CONCURRENCY = 1000


class Worker:
    """Runs one loop per concurrent job, once. An error of one loop stops the others, and is raised when their handlers have ended."""

    def __init__(self, queue: QueueClient, handle: Callable[[Job], object], concurrency: int, raw: bool, stop: threading.Event) -> None:
        if not 1 <= concurrency <= _MAX_CONCURRENCY:
            raise ValueError(f"The concurrency must be from 1 to {_MAX_CONCURRENCY}, not {concurrency}.")
        self.queue = queue
        self.handle = handle
        self.concurrency = concurrency
        self.takes = TakeCombiner(queue, raw, stop, self.is_stopping)
        self.stop = stop
        #: Whether `run` is about to end. `stop` cannot record that, because other workers may share it.
        self.exiting = False
        #: Completes if `run` is interrupted, after which the loops no longer wait for their handlers.
        self.interrupted: Future[None] = Future()

    def is_stopping(self) -> bool:
        return self.exiting or self.stop.is_set()

    def run(self) -> None:
        """See `Ottla.work`."""
        if self.concurrency == 1:
            _WorkerLoop(self).run()
            return
        loops = []
        try:
            for _ in range(self.concurrency):
                loops.append(run_on_new_thread("ottla-worker", _WorkerLoop(self).run))
            wait(loops)
        except BaseException:
            self.exiting = True
            self.interrupted.set_result(None)
            wait(loops)
            raise
        for loop in loops:
            loop.result()


class _WorkerLoop:
    """Takes and processes one event at a time. It runs once, on one thread."""

    def __init__(self, worker: Worker) -> None:
        self._worker = worker
        self._queue = worker.queue
        # Reused, so that handlers can keep thread-local resources such as database connections.
        self._handler_thread: DaemonExecutor | None = None
        # The lease of a finished event. It is accepted with the next take, which saves a request.
        self._finished: Lease | None = None

    def run(self) -> None:
        try:
            previous: Partition | None = None
            while response := self._worker.takes.take(previous, self._finished):
                previous = self._finished = None
                for event in response["events"]:
                    previous = partition_of(event)
                    lease = Lease(self._queue, event, response["lease_ms"] / 1000)
                    lease.update_time_limit(response)
                    self._process(Job(**vars(parse_event(event)), delivery=event["delivery"], _lease=lease), lease)
        finally:
            self._worker.exiting = True
            self._release_handler_thread()
            if self._finished:
                self._acknowledge(self._finished, "accept")

    def _process(self, job: Job, lease: Lease) -> None:
        if self._worker.is_stopping():
            self._acknowledge(lease, "postpone")
            return
        try:
            with lease.renewing():
                self._run_handler(job, lease)
        except (UnusableHandler, KeyboardInterrupt, SystemExit) as error:
            self._worker.exiting = True
            # An event that makes its handler exit with an error must use attempts, or it would stop every worker forever.
            if isinstance(error, SystemExit) and error.code:
                self._fail(lease, error)
            else:
                self._acknowledge(lease, "postpone")
            raise
        except BaseException as error:
            self._fail(lease, error)
        else:
            if lease.timed_out:
                self._acknowledge(lease, "release", reason="it exceeded its time limit")
            elif lease.lost.is_set():
                # A handler that was notified of a lost lease may have returned without finishing.
                self._acknowledge(lease, "postpone")
            elif not lease.accepted:
                self._finished = lease

    def _run_handler(self, job: Job, lease: Lease) -> None:
        """Python cannot abort a thread, so a handler that this loop may have to abandon runs on another one."""
        if lease.deadline == math.inf and self._worker.concurrency == 1:
            run_handler(self._worker.handle, job)
            return
        self._handler_thread = self._handler_thread or DaemonExecutor("ottla-handler")
        handled = self._handler_thread.submit(lambda: run_handler(self._worker.handle, job))
        done: set[Future[None]] = set()
        try:
            while not done and (remaining := lease.deadline - time.monotonic()) > 0:
                done, _ = wait([handled, self._worker.interrupted], min(remaining, _DEADLINE_CHECK_SECONDS), FIRST_COMPLETED)
        except BaseException:
            lease.abandon()
            raise
        if handled in done:
            handled.result()
        elif done:
            lease.abandon()
        else:
            lease.mark_timed_out()
            self._release_handler_thread()

    def _release_handler_thread(self) -> None:
        if self._handler_thread:
            self._handler_thread.close()
            self._handler_thread = None

    def _fail(self, lease: Lease, error: BaseException) -> None:
        if not isinstance(error, Postpone):
            LOG.warning("Handler failed: %s", lease.label, exc_info=error)
        if lease.lost.is_set():
            self._acknowledge(lease, "postpone")
        elif isinstance(error, Rejected):
            self._acknowledge(lease, "reject", reason=_reason(error))
        elif isinstance(error, Postpone):
            self._acknowledge(lease, "postpone", reason=_reason(error), delay_ms=error.delay_ms)
        elif isinstance(error, RetryLater):
            self._acknowledge(lease, "release", reason=_reason(error), delay_ms=error.delay_ms)
        elif self._worker.stop.is_set() or (self._worker.exiting and not isinstance(error, SystemExit)):
            self._acknowledge(lease, "postpone")
        else:
            self._acknowledge(lease, "release", reason=_reason(error))

    def _acknowledge(self, lease: Lease, ack_type: str, **fields: object) -> None:
        """Sends an acknowledgement with retries. If that fails, the event is redelivered when its lease expires."""
        deadline = time.monotonic() + _FINAL_ACK_SECONDS
        failures = 0
        while not lease.accepted:
            try:
                response = self._queue.post("ack", {ack_type: lease.token, **fields})
                # After a retry, the lease may have been ended by the first attempt.
                if response["lost"] and failures == 0:
                    lease.mark_lost()
                return
            except OttlaError as error:
                stopping = self._worker.is_stopping()
                if not error.retriable and "delay_ms" in fields:
                    LOG.warning("Retry delay rejected, using the queue's backoff: %s: %s", lease.label, error)
                    ack_type = "release"
                    del fields["delay_ms"]
                elif not error.retriable or (stopping and time.monotonic() > deadline):
                    LOG.warning("Acknowledgement failed, the event may be redelivered: %s: %s", lease.label, error)
                    return
                else:
                    failures += 1
                    time.sleep(retry_delay(error, failures))


def _reason(error: BaseException) -> str:
    """Describes any exception in text that the server accepts: short, and without unpaired surrogates."""
    try:
        text = f"{type(error).__name__}: {error}"
    except Exception:
        text = type(error).__name__
    return text[:_MAX_REASON_CHARS].encode(errors="replace").decode()
