"""Queue workers, as specified in docs/workers.md."""

import math
import threading
import time
import uuid
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, field
from typing import Any, Literal
from urllib.parse import quote

from ._events import Event, parse_event
from ._handler import UnusableHandler, run_handler
from ._transport import LOG, OttlaError, Transport, back_off

# Short, because a stop waits for the poll. Aborting it could discard a response with a lease, which would cost the event an attempt.
_POLL_WAIT_MS = 2000
# How long a stopping worker retries an acknowledgement.
_FINAL_ACK_SECONDS = 10
_MAX_REASON_CHARS = 200


@dataclass(frozen=True)
class Job(Event):
    """An event that a queue has leased to this worker."""

    #: The attempt number, starting at 1.
    delivery: int
    #: Set when the lease is lost. Another worker may then have the event, and this handler's result is ignored.
    lease_lost: threading.Event = field(compare=False, repr=False)


class Rejected(Exception):
    """Raised by a queue handler to dead-letter its event without further retries."""


class RetryLater(Exception):
    """Raised by a queue handler to retry its event after `delay` seconds, up to 30 days, instead of the queue's backoff.

    This uses an attempt. A delay that is negative or not finite raises `ValueError`.
    """

    def __init__(self, delay: float, reason: str = "") -> None:
        if not 0 <= delay < math.inf:
            raise ValueError(f"Invalid retry delay: {delay}")
        super().__init__(reason)
        self.delay_ms = math.ceil(delay * 1000)


class _QueueClient:
    """Sends the requests of one queue. Thread-safe."""

    def __init__(self, transport: Transport, name: str) -> None:
        self._transport = transport
        self.name = name

    def post(self, action: Literal["take", "ack"], fields: Mapping[str, object], timeout: float = math.inf) -> Any:
        body = {**self._transport.cluster_field, **fields}
        return self._transport.request("POST", f"/queue/{quote(self.name, safe='')}/{action}", body, timeout)


class _Lease:
    """The lease on one event. It is lost if the server says so, or if renewals fail until it has expired."""

    def __init__(self, queue: _QueueClient, event: Any, duration: float) -> None:
        self.token: str = event["lease"]
        #: Identifies the event in log messages.
        self.label = f"queue={queue.name} " + "topic={topic} partition={partition} offset={offset} delivery={delivery}".format_map(event)
        self.lost = threading.Event()
        self._queue = queue
        self._duration = duration
        self._renewed_at = time.monotonic()

    @contextmanager
    def renewing(self) -> Iterator[None]:
        """Renews the lease on another thread until the block ends."""
        done = threading.Event()
        try:
            threading.Thread(target=self._renew_until, args=[done], name="ottla-lease", daemon=True).start()
            yield
        finally:
            done.set()
        # Code that holds the interpreter lock prevents renewals, and an accept does not reveal that another worker has finished the event.
        if not self.lost.is_set() and self._has_expired() and self._renew() == "lost":
            self.mark_lost()

    def mark_lost(self) -> None:
        if not self.lost.is_set():
            LOG.warning("Lease lost, the event may be processed twice: %s", self.label)
            self.lost.set()

    def _renew_until(self, done: threading.Event) -> None:
        while not self.lost.is_set() and not done.wait(self._duration / 3):
            result = self._renew()
            if not done.is_set() and (result == "lost" or (result == "failed" and self._has_expired())):
                self.mark_lost()

    def _has_expired(self) -> bool:
        return time.monotonic() - self._renewed_at >= self._duration

    def _renew(self) -> Literal["renewed", "lost", "failed"]:
        sent_at = time.monotonic()
        try:
            response = self._send_renewal()
        except OttlaError as error:
            LOG.warning("Lease renewal failed: %s: %s", self.label, error)
            return "failed"
        if response["lost"]:
            return "lost"
        self._renewed_at = sent_at
        self._duration = response["lease_ms"] / 1000
        return "renewed"

    def _send_renewal(self) -> Any:
        """Tries twice. The first timeout is short, so that an unresponsive node or connection does not use up the lease."""
        first_timeout = self._duration / 3
        try:
            return self._queue.post("ack", {"renew": self.token}, timeout=first_timeout)
        except OttlaError:
            return self._queue.post("ack", {"renew": self.token}, timeout=2 * first_timeout)


class Worker:
    """Takes and processes one event at a time. It runs once, on one thread."""

    def __init__(self, transport: Transport, queue: str, handle: Callable[[Job], object], stop: threading.Event) -> None:
        self._queue = _QueueClient(transport, queue)
        self._handle = handle
        self._stop = stop
        # Whether `run` is about to end. `stop` cannot record that, because other workers may share it.
        self._exiting = False
        # The lease of a finished event. It is accepted with the next take, which saves a request.
        self._finished: _Lease | None = None

    def run(self) -> None:
        """See `Ottla.work`."""
        try:
            while response := self._take():
                for event in response["events"]:
                    self._process(event, _Lease(self._queue, event, response["lease_ms"] / 1000))
        finally:
            self._exiting = True
            if self._finished:
                self._acknowledge(self._finished, "accept")

    def _take(self) -> Any:
        """Polls once, or returns None if the worker is stopped. Retries have the same id, so they get the event of a lost response."""
        request = {"id": str(uuid.uuid4()), "wait_ms": _POLL_WAIT_MS}
        if self._finished:
            request["accept"] = self._finished.token
        failures = 0
        while not self._stop.is_set():
            try:
                response = self._queue.post("take", request)
            except OttlaError as error:
                failures += 1
                self._stop.wait(back_off(error, failures))
            else:
                if self._finished and response["lost"]:
                    self._finished.mark_lost()
                self._finished = None
                return response
        return None

    def _process(self, event: Any, lease: _Lease) -> None:
        if self._stop.is_set():
            self._acknowledge(lease, "return")
            return
        try:
            with lease.renewing():
                run_handler(self._handle, Job(**vars(parse_event(event)), delivery=event["delivery"], lease_lost=lease.lost))
        except (UnusableHandler, KeyboardInterrupt, SystemExit) as error:
            self._exiting = True
            # An event that makes its handler exit with an error must use attempts, or it would stop every worker forever.
            if isinstance(error, SystemExit) and error.code:
                self._fail(lease, error)
            else:
                self._acknowledge(lease, "return")
            raise
        except BaseException as error:
            self._fail(lease, error)
        else:
            # A handler that was notified of a lost lease may have returned without finishing.
            if lease.lost.is_set():
                self._acknowledge(lease, "return")
            else:
                self._finished = lease

    def _fail(self, lease: _Lease, error: BaseException) -> None:
        LOG.warning("Handler failed: %s", lease.label, exc_info=error)
        if lease.lost.is_set():
            self._acknowledge(lease, "return")
        elif isinstance(error, Rejected):
            self._acknowledge(lease, "reject", reason=_reason(error))
        elif isinstance(error, RetryLater):
            self._acknowledge(lease, "release", reason=_reason(error), delay_ms=error.delay_ms)
        elif self._stop.is_set():
            self._acknowledge(lease, "return")
        else:
            self._acknowledge(lease, "release", reason=_reason(error))

    def _acknowledge(self, lease: _Lease, ack_type: str, **fields: object) -> None:
        """Sends an acknowledgement with retries. If that fails, the event is redelivered when its lease expires."""
        deadline = time.monotonic() + _FINAL_ACK_SECONDS
        failures = 0
        while True:
            try:
                response = self._queue.post("ack", {ack_type: lease.token, **fields})
                # After a retry, the lease may have been ended by the first attempt.
                if response["lost"] and failures == 0:
                    lease.mark_lost()
                return
            except OttlaError as error:
                stopping = self._exiting or self._stop.is_set()
                if not error.retriable and "delay_ms" in fields:
                    LOG.warning("Retry delay rejected, using the queue's backoff: %s: %s", lease.label, error)
                    del fields["delay_ms"]
                elif not error.retriable or (stopping and time.monotonic() > deadline):
                    LOG.warning("Acknowledgement failed, the event may be redelivered: %s: %s", lease.label, error)
                    return
                else:
                    failures += 1
                    time.sleep(back_off(error, failures))


def _reason(error: BaseException) -> str:
    """Describes any exception in text that the server accepts: short, and without unpaired surrogates."""
    try:
        text = f"{type(error).__name__}: {error}"
    except Exception:
        text = type(error).__name__
    return text[:_MAX_REASON_CHARS].encode(errors="replace").decode()
