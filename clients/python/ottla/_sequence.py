"""The producer sequences by which the server recognizes retries."""

import itertools
import os
import threading
import uuid
from collections.abc import Iterator, Mapping
from contextlib import contextmanager

#: Stands for the topic of a transaction. It is not the name of any topic.
TRANSACTIONS = ""

# How many of a producer's latest sequences the server guarantees to remember.
_WINDOW = 16


class _Source:
    def __init__(self) -> None:
        self.uuid = str(uuid.uuid4())
        self.numbers = itertools.count()  # Atomic, so that a signal handler cannot get the number of the code that it interrupts.
        self.last_number = -1
        self.open_numbers: set[int] = set()  # Those of the requests that may still be retried.

    def has_space(self) -> bool:
        return not self.open_numbers or self.last_number + 1 - min(self.open_numbers) < _WINDOW


class _Sources:
    """The sources of one process. All clients share them, so that short-lived clients add no state to the server."""

    def __init__(self) -> None:
        self.pid = os.getpid()
        self.lock = threading.RLock()  # Guards the field below, and its sources. Reentrant, because a signal handler may publish.
        self.by_topic: dict[str, list[_Source]] = {}


_sources = _Sources()


def _discard_sources() -> None:
    global _sources
    _sources = _Sources()


# A child can have the process id of an ancestor, so comparing the ids is not enough.
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_discard_sources)


@contextmanager
def open_sequence(topic: str) -> Iterator[Mapping[str, object]]:
    """Yields the request fields of a new sequence, which is open until the block ends. Thread-safe.

    Invariants: no two requests get the same UUID and number for the same topic, even after a fork. While a sequence is open, its UUID gets
    fewer than `_WINDOW` higher ones, so the server still remembers it. Further requests use another UUID.
    """
    if _sources.pid != os.getpid():  # A server such as uWSGI forks without running Python's hooks.
        _discard_sources()
    sources = _sources
    with sources.lock:
        candidates = sources.by_topic.setdefault(topic, [])
        source = next((each for each in candidates if each.has_space()), None)
        if source is None:
            source = _Source()
            candidates.append(source)
        number = source.last_number = next(source.numbers)
        source.open_numbers.add(number)
    try:
        yield {"producer_uuid": source.uuid, "sequence": number}
    finally:
        with sources.lock:
            source.open_numbers.remove(number)
