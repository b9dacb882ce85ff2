"""Running a worker's handlers outside the I/O loop: on the calling thread, on threads of their own, or as tasks of the caller's loop.

If a handler forks, an exception in the child, such as `SystemExit`, propagates without any cleanup. The worker belongs to the parent.
"""

import asyncio
import contextvars
import queue
from collections.abc import Awaitable, Callable
from functools import partial
from typing import TypeVar

from ._events import parse_event_as
from ._handler import await_handler, run_handler
from ._job import AsyncJob, Job
from ._lease import Lease, QueueClient
from ._loop import IoTask, call_soon_if_open, run_async
from ._process import current_process
from ._stop_conditions import StopConditions
from ._threads import hand_over, start_thread
from ._worker import Attempt, Worker

_J = TypeVar("_J", Job, AsyncJob)


def _parse_job(kind: type[_J], lease: Lease) -> _J:
    return parse_event_as(kind, lease.event, delivery=lease.event["delivery"], _lease=lease)


def _call(handle: Callable[[Job], object], attempt: Attempt) -> BaseException | None:
    owner = current_process()
    try:
        if attempt.begin():
            job = _parse_job(Job, attempt.lease)
            run_handler(handle, job, job.headers)
    except BaseException as error:
        if current_process() != owner:
            raise
        return error
    return None


class _HandlerThreads:
    """The threads of a concurrent worker. They are reused, so that handlers can keep thread-local resources such as connections.

    Python cannot abort a thread, so one whose handler exceeds its time limit stays busy, and another is started. None keeps the process
    alive.
    """

    def __init__(self, handle: Callable[[Job], object]) -> None:
        self._handle = handle
        self._context = contextvars.copy_context()
        # A thread is represented by the queue of its attempts, in which None ends it.
        self._all: list[queue.SimpleQueue[Attempt | None]] = []
        self._idle: list[queue.SimpleQueue[Attempt | None]] = []

    def start(self, attempt: Attempt) -> None:
        """Runs on the I/O loop."""
        if self._idle:
            attempts = self._idle.pop()
        else:
            attempts = queue.SimpleQueue()
            start_thread("ottla-handler", partial(self._run, attempts))
            self._all.append(attempts)
        hand_over(attempts, attempt)

    def close(self) -> None:
        """Ends each thread after its handler. Does not block."""
        for attempts in self._all:
            hand_over(attempts, None)

    def _run(self, attempts: "queue.SimpleQueue[Attempt | None]") -> None:
        while attempt := attempts.get():
            error = self._context.copy().run(_call, self._handle, attempt)
            self._idle.append(attempts)
            attempt.end(error)


def work_blocking(
    client: QueueClient, handle: Callable[[Job], object], conditions: StopConditions, raw: bool, is_stopped: Callable[[], bool]
) -> None:
    """See `Ottla.work`."""
    # The attempts for the calling thread, and finally the worker's task.
    inbox: queue.SimpleQueue[Attempt | asyncio.Task[None]] = queue.SimpleQueue()
    threads = _HandlerThreads(handle)
    if conditions.loops == 1:
        worker = Worker(client, partial(hand_over, inbox), conditions, raw, is_stopped, has_fixed_thread=True)
    else:
        worker = Worker(client, threads.start, conditions, raw, is_stopped)
    ended: list[asyncio.Task[None]] = []

    def on_done(task: asyncio.Task[None]) -> None:
        threads.close()
        ended.append(task)
        hand_over(inbox, task)

    owner = current_process()
    IoTask(worker.run(), on_done).start()
    try:
        while isinstance(attempt := inbox.get(), Attempt):
            attempt.end(_call(handle, attempt))
    except BaseException:
        if current_process() == owner:
            worker.abort(wait_for_handlers=False)
            while not ended:
                inbox.get()
        raise
    ended[0].result()
    if worker.error:
        raise worker.error


async def work_async(
    client: QueueClient,
    handle: Callable[[AsyncJob], Awaitable[object]],
    conditions: StopConditions,
    raw: bool,
    is_stopped: Callable[[], bool],
) -> None:
    """See `AsyncOttla.work`."""
    owner = current_process()
    loop = asyncio.get_running_loop()
    tasks: dict[Attempt, asyncio.Task[BaseException | None]] = {}

    async def call(attempt: Attempt) -> BaseException | None:
        try:
            if attempt.begin():
                job = _parse_job(AsyncJob, attempt.lease)
                await await_handler(handle, job, job.headers)
        except BaseException as error:
            if current_process() != owner:
                raise
            return error
        return None

    def create_task(attempt: Attempt) -> None:
        tasks[attempt] = loop.create_task(call(attempt))
        tasks[attempt].add_done_callback(partial(report, attempt))

    def report(attempt: Attempt, task: asyncio.Task[BaseException | None]) -> None:
        del tasks[attempt]
        if current_process() == owner:
            attempt.end(asyncio.CancelledError() if task.cancelled() else task.result())

    def cancel(attempt: Attempt) -> None:
        # The end of `asyncio.run` cancels all tasks, and a second cancellation would interrupt a handler's cleanup.
        if attempt in tasks and not (worker.exiting and tasks[attempt].cancelling()):
            tasks[attempt].cancel()

    def start(attempt: Attempt) -> None:
        attempt.lease.on_lost = partial(call_soon_if_open, loop, partial(cancel, attempt))
        loop.call_soon_threadsafe(create_task, attempt)

    worker = Worker(client, start, conditions, raw, is_stopped)
    ended = run_async(worker.run())
    try:
        await asyncio.wait([ended])
    except asyncio.CancelledError:
        if current_process() == owner:
            worker.abort(wait_for_handlers=True)
            await asyncio.wait([ended])
        raise
    ended.result()
    if worker.error:
        raise worker.error
