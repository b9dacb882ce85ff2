"""State that a forked process must not share with its parent."""

import os
from collections.abc import Callable
from typing import Generic, TypeVar

_T = TypeVar("_T")

_fork_count = 0


def _count_fork() -> None:
    global _fork_count
    _fork_count += 1


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_count_fork)


def current_process() -> tuple[int, int]:
    """Identifies this process. A child can have the id of an ancestor, and a server such as uWSGI forks without running Python's hooks."""
    return os.getpid(), _fork_count


class ProcessLocal(Generic[_T]):
    """A value of which each process has its own, created at its first use. Thread-safe without a lock, which a fork could copy while held.

    Invariant: all threads, locks, sockets, buffers and sequences of this library are reached through such a value, or belong to one call.
    A child therefore starts like a new process. It keeps its parent's values unused, because their finalizers would close shared sockets.
    """

    def __init__(self, create: Callable[[], _T]) -> None:
        """`create` must have no effects, because threads may call it concurrently, and only one result is kept."""
        self._create = create
        self._values: dict[tuple[int, int], _T] = {}

    def get(self) -> _T:
        process = current_process()
        if process in self._values:
            return self._values[process]
        return self._values.setdefault(process, self._create())
