"""Runs processes, and turns their progress into rates and CPU times."""

import contextlib
import math
import os
import select
import signal
import subprocess
import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import IO

Command = Sequence[object]

TIMEOUT_SECONDS = 150


class LoadFailed(Exception):
    pass


@dataclass(frozen=True, order=True)
class Result:
    """Operations per second, and the CPU time of one in microseconds."""

    rate: float
    server_us: float
    client_us: float

    def __str__(self) -> str:
        speed = f"{self.rate:>12,.0f}/s" if self.rate >= 1000 else f"{self.rate:>6,.1f}/s {1000 / self.rate:>6.1f} ms"
        return f"{speed:>19}  server {self.server_us:>9.2f} µs  client {self.client_us:>10.2f} µs"


@dataclass(frozen=True)
class Sample:
    """Cumulative figures at one moment. The times are in seconds."""

    time: float
    count: int
    server_cpu: float
    client_cpu: float

    def since(self, first: "Sample") -> Result:
        count = self.count - first.count
        if count <= 0:
            raise LoadFailed("no progress")
        us_per_operation = 1e6 / count
        return Result(
            count / (self.time - first.time),
            (self.server_cpu - first.server_cpu) * us_per_operation,
            (self.client_cpu - first.client_cpu) * us_per_operation,
        )


def cpu_seconds(pid: int | None) -> float:
    """Returns the CPU time of a process and its descendants. See proc(5)."""
    try:
        fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
        children = Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
    except (FileNotFoundError, ProcessLookupError):
        return 0
    return sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK") + sum(cpu_seconds(int(child)) for child in children)


@contextlib.contextmanager
def running(
    command: Command, output: int | IO[bytes] = subprocess.DEVNULL, stop: signal.Signals = signal.SIGKILL
) -> Iterator[subprocess.Popen[bytes]]:
    """Runs a process, and ends it with all its children."""
    errors = None if isinstance(output, int) else output
    child = subprocess.Popen(list(map(str, command)), stdout=output, stderr=errors, bufsize=0, start_new_session=True)
    try:
        yield child
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(child.pid, stop)
        child.wait()


def shell(script: str) -> str:
    run = subprocess.run(["timeout", str(TIMEOUT_SECONDS), "bash", "-c", script], capture_output=True, text=True, check=False)
    if run.returncode:
        raise LoadFailed(f"{script}: exit code {run.returncode}: {run.stderr[-300:]}")
    return run.stdout


def read_line(child: subprocess.Popen[bytes], timeout_seconds: float = 60) -> bytes:
    """Returns the next line of a process's output, or nothing at its end or after the timeout."""
    assert child.stdout
    return child.stdout.readline() if select.select([child.stdout], [], [], timeout_seconds)[0] else b""


@dataclass(frozen=True)
class Meter:
    """Measures loads on one server. The times are in seconds."""

    server_pid: int
    warm_up: float
    seconds: float

    def whole(self, action: str | Callable[[], object], count: int) -> Result:
        """Times a shell script or a function from its start to its end."""
        first = Sample(time.monotonic(), 0, cpu_seconds(self.server_pid), sum(os.times()[:4]))
        if isinstance(action, str):
            shell(action)
        else:
            action()
        return Sample(time.monotonic(), count, cpu_seconds(self.server_pid), sum(os.times()[:4])).since(first)

    def polled(self, counter: Callable[[], int], client: Command | None = None, total: float = math.inf) -> Result:
        """Measures the growth of one of the server's counters, while a client runs. It ends early at the total."""
        initial, deadline = counter(), time.monotonic() + 60
        with running(client) if client else contextlib.nullcontext() as child:
            while counter() == initial:
                if time.monotonic() > deadline or (child and child.poll() is not None):
                    raise LoadFailed("the load has not started")
                time.sleep(0.1)
            samples = [self.sample(counter(), child)]
            while samples[-1].time < samples[0].time + self.warm_up + self.seconds:
                time.sleep(0.25)
                if child and child.poll() is not None:
                    raise LoadFailed("the client has ended early")
                if (count := counter()) >= total:
                    break
                samples.append(self.sample(count, child))
        return self._result_of(samples)

    def reported(self, client: Command, total: int | None = None) -> Result:
        """Measures a client that prints its count ten times a second. It ends early at the total."""
        samples: list[Sample] = []
        with running(client, subprocess.PIPE) as child:
            deadline = time.monotonic() + 60
            while time.monotonic() < deadline and (line := read_line(child)) and int(line) != total:
                if int(line) > (samples[-1].count if samples else 0):
                    samples.append(self.sample(int(line), child))
                    deadline = samples[0].time + self.warm_up + self.seconds
        return self._result_of(samples)

    def _result_of(self, samples: list[Sample]) -> Result:
        """Leaves out the warm-up, or the first third of a load that has ended early."""
        if len(samples) < 3:
            raise LoadFailed("too few samples; raise --scale")
        if samples[-1].time < samples[0].time + self.warm_up + self.seconds * 2 / 3:
            return samples[-1].since(samples[len(samples) // 3])
        return samples[-1].since(next(each for each in samples if each.time >= samples[0].time + self.warm_up))

    def sample(self, count: int, client: subprocess.Popen[bytes] | None) -> Sample:
        return Sample(time.monotonic(), count, cpu_seconds(self.server_pid), cpu_seconds(client.pid) if client else 0)
