"""The division of a producer's events among concurrent requests."""

import math
import struct
from collections import deque
from typing import Generic, Literal, Protocol, TypeVar

_MAX_LANES = 5

# The backlog that is worth several requests.
_SPLIT_BYTES = 64 << 10


#: What determines an event's partition: its number, or the key or id that the server hashes. It is "any" for an event that has none of
#: them, and None if the server encodes the key.
Route = int | bytes | Literal["any"] | None


class Routed(Protocol):
    size_bytes: int
    #: The position among the producer's events, in the order of their sends.
    number: int
    route: Route
    #: The partition of an event with the route "any", once it has been in a split lane. Later events may have overtaken it in the others.
    chosen_partition: int | None
    #: The partition by which the event has got its lane. None while the lanes are not split.
    assumed_partition: int | None


_E = TypeVar("_E", bound=Routed)


class Lane(Generic[_E]):
    """The events of some partitions."""

    def __init__(self) -> None:
        self.waiting: deque[_E] = deque()
        self.in_flight: list[_E] = []


class Lanes(Generic[_E]):
    """The incomplete events of a producer, in FIFO queues called lanes. Not thread-safe.

    Invariant: a lane has at most one batch in flight, and all events of a partition are in the same lane. Requests may therefore be lost,
    retried and reordered without changing the order within a partition. Events change lanes only while nothing is in flight. One lane
    holds all events unless there is a backlog, so that a low rate needs few requests. It also does once an event's partition was unknown.
    """

    def __init__(self) -> None:
        self._lanes: list[Lane[_E]] = [Lane() for _ in range(_MAX_LANES)]
        self._split_count = 1  # The partition count by which events are assigned to lanes; 1 puts all into the first.
        self._has_had_unknown_route = False
        self.waiting_bytes = 0

    def has_backlog(self) -> bool:
        return self.waiting_bytes >= _SPLIT_BYTES

    def active(self) -> list[Lane[_E]]:
        """Returns the lanes with incomplete events."""
        return [lane for lane in self._lanes if lane.in_flight or lane.waiting]

    def first_incomplete(self) -> float:
        """Returns the number of the oldest incomplete event, or infinity."""
        return min((lane.in_flight[0].number if lane.in_flight else lane.waiting[0].number for lane in self.active()), default=math.inf)

    def add(self, event: _E) -> None:
        self.waiting_bytes += event.size_bytes
        self._has_had_unknown_route |= event.route is None
        self._assign_lane(event).waiting.append(event)

    def _assign_lane(self, event: _E) -> Lane[_E]:
        if self._split_count == 1:
            event.assumed_partition = None
            return self._lanes[0]
        if isinstance(event.route, str):
            if event.chosen_partition is None:
                event.chosen_partition = event.number % self._split_count
            event.assumed_partition = event.chosen_partition
        else:
            event.assumed_partition = _partition_of(event.route, self._split_count)
        return self._lanes[event.assumed_partition % _MAX_LANES]

    def next(self, partition_count: int) -> Lane[_E] | None:
        """Returns the lane with the oldest event that may be sent now.

        If nothing is in flight, first splits or merges the lanes to suit the backlog. Otherwise, no lane may send while they are based on
        an outdated count. `partition_count` is 1 if the count is unknown.
        """
        max_split_count = 1 if self._has_had_unknown_route else partition_count
        if not any(lane.in_flight for lane in self._lanes):
            self._reroute(max_split_count if self.has_backlog() else 1)
        elif self._split_count != max_split_count:
            return None
        ready = [lane for lane in self.active() if not lane.in_flight]
        return min(ready, key=lambda lane: lane.waiting[0].number) if ready else None

    def _reroute(self, split_count: int) -> None:
        if split_count != self._split_count:
            events = sorted((event for lane in self._lanes for event in lane.waiting), key=lambda event: event.number)
            self._split_count = split_count
            for lane in self._lanes:
                lane.waiting.clear()
            for event in events:
                self._assign_lane(event).waiting.append(event)

    def begin_batch(self, lane: Lane[_E], max_bytes: float) -> None:
        """Puts a lane's next batch in flight. It has at least one event."""
        size_bytes = 0
        while lane.waiting:
            event = lane.waiting[0]
            if lane.in_flight and size_bytes + event.size_bytes > max_bytes:
                break
            lane.in_flight.append(lane.waiting.popleft())
            size_bytes += event.size_bytes
        self.waiting_bytes -= size_bytes


def _partition_of(route: int | bytes | None, partition_count: int) -> int:
    return (_murmur2(route) & 0x7FFFFFFF) % partition_count if isinstance(route, bytes) else route or 0


def _murmur2(data: bytes) -> int:
    """Computes Austin Appleby's 32-bit MurmurHash2, with the seed of Kafka's clients."""
    m, mask = 0x5BD1E995, 0xFFFFFFFF
    words, tail_bytes = divmod(len(data), 4)
    result = 0x9747B28C ^ len(data)
    for word in struct.unpack_from(f"<{words}I", data):
        k = word * m & mask
        result = (result * m ^ (k ^ k >> 24) * m) & mask
    if tail_bytes:
        result = (result ^ int.from_bytes(data[-tail_bytes:], "little")) * m & mask
    result = (result ^ result >> 13) * m & mask
    return result ^ result >> 15
