"""Events, and their representation in the HTTP API."""

from base64 import b64decode, b64encode
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

Headers = Mapping[str, str | bytes | None]


@dataclass(frozen=True)
class Event:
    """An event read from a topic. `value` is parsed JSON, or bytes if it is not JSON. For duplicate header names, the last one wins."""

    topic: str
    partition: int
    offset: int
    timestamp_ms: int
    id: str | None
    key: str | bytes | None
    value: Any
    headers: Headers
    #: An opaque identifier that every event has. It is the same on every read and after a restore, so it can be an idempotency key.
    uid: str

    @property
    def due_at_ms(self) -> int | None:
        """The time before which queues do not deliver the event, in milliseconds since the Unix epoch, if it has one."""
        due = self.headers.get("ottla-due")
        return None if due is None else int(due)


@dataclass(frozen=True)
class Receipt:
    """The position of a published event. `repeated` is true if it was a duplicate of an event that an earlier request appended."""

    partition: int
    offset: int
    repeated: bool


def encode(name: str, content: object) -> dict[str, object]:
    if isinstance(content, bytes):
        return {f"{name}_base64": b64encode(content).decode()}
    return {} if content is None else {name: content}


def _decode(name: str, fields: Any) -> Any:
    return b64decode(fields[f"{name}_base64"]) if f"{name}_base64" in fields else fields.get(name)


def parse_event(fields: Any) -> Event:
    headers = fields.get("headers") or {header["name"]: _decode("value", header) for header in fields.get("header_list", [])}
    event_id = headers.pop("ottla-id", None)
    return Event(
        topic=fields["topic"],
        partition=fields["partition"],
        offset=fields["offset"],
        timestamp_ms=fields["timestamp"],
        id=event_id,
        key=_decode("key", fields),
        value=_decode("value", fields),
        headers=headers,
        uid=fields["uid"],
    )
