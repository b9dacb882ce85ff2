"""The producer sequences by which the server recognizes retries."""

import uuid
from collections.abc import Iterator, Mapping
from contextlib import contextmanager

from ._process import ProcessLocal

#: Stands for the topic of a transaction. It is not the name of any topic.
TRANSACTIONS = ""

# How many of a producer's latest sequences the server guarantees to remember.
_WINDOW = 16


class _Source:
    def __init__(self) -> None:
        self.uuid = str(uuid.uuid4())
        self.next_number = 0
        self.open_numbers: set[int] = set()  # Those of the requests that may still be retried.

    def has_space(self) -> bool:
        return not self.open_numbers or self.next_number - min(self.open_numbers) < _WINDOW


# All clients share the sources, so that short-lived clients add no state to the server.
_SOURCES_BY_TOPIC: ProcessLocal[dict[str, list[_Source]]] = ProcessLocal(dict)


@contextmanager
def open_sequence(topic: str) -> Iterator[Mapping[str, object]]:
    """Yields the request fields of a new sequence, which is open until the block ends. Runs on the I/O loop.

    Invariants: no two requests get the same UUID and number for the same topic, even after a fork. While a sequence is open, its UUID gets
    fewer than `_WINDOW` higher ones, so the server still remembers it. Further requests use another UUID.
    """
    candidates = _SOURCES_BY_TOPIC.get().setdefault(topic, [])
    source = next((each for each in candidates if each.has_space()), None)
    if source is None:
        source = _Source()
        candidates.append(source)
    number = source.next_number
    source.next_number += 1
    source.open_numbers.add(number)
    try:
        yield {"producer_uuid": source.uuid, "sequence": number}
    finally:
        source.open_numbers.remove(number)
