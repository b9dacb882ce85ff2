"""Warnings to the logger `ottla`."""

import contextvars
import logging
from concurrent.futures import Future, ThreadPoolExecutor

from ._process import ProcessLocal
from ._threads import hidden_event_loop, run_on_new_thread

_LOG = logging.getLogger("ottla")
_THREAD = ProcessLocal(lambda: ThreadPoolExecutor(1, "ottla-log"))


def warn(message: str, *arguments: object, error: BaseException | None = None) -> Future[None]:
    """Logs in order on another thread, because a log handler may block, or publish events. The process waits for that before it exits."""
    context = contextvars.copy_context()

    def log() -> None:
        context.run(_LOG.warning, message, *arguments, exc_info=error)

    try:
        with hidden_event_loop():
            return _THREAD.get().submit(log)
    except RuntimeError:  # The main thread has ended, and with it the executor.
        pass
    try:
        return run_on_new_thread("ottla-log", log, daemon=False)
    except RuntimeError:  # Python 3.12 starts no thread in an `atexit` function.
        log()
        logged: Future[None] = Future()
        logged.set_result(None)
        return logged
