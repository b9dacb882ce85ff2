"""A temporary server, events and jobs for an application's tests. See docs/applications/testing.md."""

import os
import re
import subprocess
import threading
import time
import uuid
from collections import deque
from collections.abc import Coroutine, Iterable
from pathlib import Path
from typing import Any, Self

from ._client import Ottla
from ._events import Event, NewEvent
from ._job import AsyncJob, Job
from ._json import parse_json, to_json
from ._lease import require_acceptable
from ._transaction import serialize_events

__all__ = ["TemporaryServer", "accepted_with", "create_async_job", "create_event", "create_job"]

_READY_LINE = re.compile(r"Ottla is ready at (\S+)(?:.*Kafka.*?([^\s,;()]+:\d+))?")
# Includes the time that the launcher may need for a build or a start-up cache.
_START_TIMEOUT = 600
_STOP_TIMEOUT = 30
_MAX_LOG_LINES = 200


def create_event(value: object = None, **fields: Any) -> Event:
    """Creates an event for a unit test of a handler. Its value is what a reader would get if `value` were published.

    Stability: experimental.

    Args:
        fields: Other fields of `Event`. By default, it is at offset 0 of partition 0 of the topic `test`, and has a new `uid`.
    """
    text = None if value is None or isinstance(value, bytes) else to_json(value).decode()
    defaults: dict[str, Any] = {
        "topic": "test",
        "partition": 0,
        "offset": 0,
        "timestamp_ms": round(time.time() * 1000),
        "id": None,
        "key": None,
        "value": value if text is None else parse_json(text),
        "headers": {},
        "uid": str(uuid.uuid4()),
        "raw_value": text,
    }
    return Event(**defaults | fields)


def create_job(value: object = None, *, delivery: int = 1, **fields: Any) -> Job:
    """Creates a job that belongs to no queue, as `create_event` does. Set its `lease_lost` to simulate a loss. Stability: experimental."""
    return Job(**vars(create_event(value, **fields)), delivery=delivery, _lease=_TestLease())


def create_async_job(value: object = None, *, delivery: int = 1, **fields: Any) -> AsyncJob:
    """Like `create_job`, for a handler of `AsyncOttla`. Stability: experimental."""
    return AsyncJob(**vars(create_event(value, **fields)), delivery=delivery, _lease=_TestLease())


def accepted_with(job: Job | AsyncJob) -> list[NewEvent] | None:
    """Returns the events that a handler has passed to `accept_with` of a job from this module, or None. Stability: experimental."""
    if not isinstance(job._lease, _TestLease):
        raise TypeError("The job must come from create_job or create_async_job.")
    return job._lease.events


class _TestLease:
    def __init__(self) -> None:
        self.lost = threading.Event()
        self.events: list[NewEvent] | None = None

    def accept_with(self, events: Iterable[NewEvent]) -> Coroutine[Any, Any, None]:
        listed = list(events)
        serialize_events(listed)  # Rejects what a real job would.
        return self._record(listed)

    async def _record(self, events: list[NewEvent]) -> None:
        require_acceptable(self.events is not None, self.lost)
        self.events = events


class TemporaryServer:
    """An empty server in development mode, running as a child process on free ports. Thread-safe.

    The constructor blocks until the server is ready. The server stops and deletes its data when it is closed, or when this process ends in
    any way. The program is `ottla` on the PATH, unless the environment variable OTTLA_COMMAND has its path.

    Stability: experimental.

    Args:
        arguments: Additional options of `ottla serve`.

    Attributes:
        url: The URL of the HTTP API.
        bootstrap_servers: The address for Kafka clients; empty if the Kafka port is off.
        client: A client for this server.

    Raises:
        RuntimeError: If Ottla is not installed, or the server exits or is not ready within ten minutes. The message includes its log.
    """

    def __init__(self, *arguments: str) -> None:
        self.url = ""
        self.bootstrap_servers = ""
        self._log_lines: deque[str] = deque(maxlen=_MAX_LOG_LINES)
        self._ready_or_exited = threading.Event()
        self._process = _launch(arguments)
        threading.Thread(target=self._read_output, name="ottla-server-output", daemon=True).start()
        try:
            self._ready_or_exited.wait(_START_TIMEOUT)
            if not self.url:
                raise RuntimeError(f"Ottla did not start. Its log:\n{self.log}")
        except BaseException:
            self.close()
            raise
        self.client = Ottla(self.url)

    @property
    def log(self) -> str:
        """The last 200 lines of the server's log."""
        return "".join(self._log_lines.copy())

    def apply(self, manifest: str | os.PathLike[str]) -> None:
        """Creates or updates the topics, queues and webhooks of a YAML file, like `ottla apply`.

        Raises:
            OttlaError: If the manifest is invalid.
        """
        self.client.apply(Path(manifest).read_text(encoding="utf-8"))

    def close(self) -> None:
        """Stops the server, and blocks until it has deleted its data. Kills it after 30 seconds. Idempotent."""
        assert self._process.stdin
        self._process.stdin.close()
        # Closing the pipe is not enough while a forked child holds a copy of it.
        self._process.terminate()
        try:
            self._process.wait(_STOP_TIMEOUT)
        except subprocess.TimeoutExpired:
            self._process.kill()
            self._process.wait()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def _read_output(self) -> None:
        assert self._process.stdout
        with self._process.stdout as output:
            for line in output:
                self._log_lines.append(line)
                if ready := _READY_LINE.match(line):
                    self.url, self.bootstrap_servers = ready.groups("")
                    self._ready_or_exited.set()
        self._ready_or_exited.set()


def _launch(arguments: tuple[str, ...]) -> subprocess.Popen[str]:
    program = os.environ.get("OTTLA_COMMAND") or "ottla"
    # Settings in the environment are meant for another server. The defaults are passed as variables, so that arguments can override them.
    inherited = {name: value for name, value in os.environ.items() if not name.startswith("OTTLA_") or name == "OTTLA_JAVA_OPTS"}
    try:
        return subprocess.Popen(
            [program, "serve", "--temporary", *arguments],
            env=inherited | {"OTTLA_DEV": "true", "OTTLA_PORT": "0", "OTTLA_KAFKA_PORT": "0"},
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            encoding="utf-8",
            errors="replace",
            # Lets the server clean up if the tests' process group is killed.
            start_new_session=True,
        )
    except OSError as error:
        raise RuntimeError(f"Cannot run {program}. Install Ottla, or set OTTLA_COMMAND to its path.") from error
