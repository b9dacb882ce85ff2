"""Events, and their representation in the HTTP API."""

import json
import math
from base64 import b64decode, b64encode
from collections.abc import Mapping
from dataclasses import KW_ONLY, dataclass, field
from datetime import UTC, datetime, timedelta
from typing import Any, TypeVar

from ._json import to_json
from ._raw_values import SOURCE, find_raw_value
from ._trace import trace_context_of

_T = TypeVar("_T")
_E = TypeVar("_E", bound="Event")

_EPOCH = datetime.fromtimestamp(0, UTC)
_MILLISECOND = timedelta(milliseconds=1)

#: Stability: stable.
Headers = Mapping[str, str | bytes | None]


@dataclass(frozen=True)
class Event:
    """An event read from a topic. `value` is parsed JSON, or bytes if it is not JSON. For duplicate header names, the last one wins.

    Stability: stable.
    """

    topic: str
    partition: int
    offset: int
    timestamp_ms: int
    id: str | None
    #: Text, bytes if it is not UTF-8, or parsed JSON if `key_schema_id` is set.
    key: Any
    value: Any
    headers: Headers
    #: An opaque identifier that every event has. It is the same on every read and after a restore, so it can be an idempotency key.
    uid: str
    #: The JSON text of `value` as stored or decoded, without rounded numbers. None for tombstones and non-JSON values.
    raw_value: str | None = field(default=None, kw_only=True, repr=False)
    #: The schema with which the server decoded `value`, if it did. See docs/events/schemas.md.
    schema_id: int | None = field(default=None, kw_only=True, repr=False)
    #: The schema with which the server decoded `key`, if it did.
    key_schema_id: int | None = field(default=None, kw_only=True, repr=False)
    #: Why a key or value that starts with a schema id was not decoded.
    decode_error: str | None = field(default=None, kw_only=True, repr=False)
    #: The position after this event, at which `read` or `stream` can continue. None for an event of a consumer or a queue.
    cursor: str | None = field(default=None, kw_only=True, repr=False, compare=False)

    @property
    def timestamp(self) -> datetime:
        """`timestamp_ms` in UTC, as `publish` takes it. Raises `OverflowError` after the year 9999."""
        return _EPOCH + self.timestamp_ms * _MILLISECOND

    @property
    def trace_context(self) -> dict[str, str]:
        """The W3C headers `traceparent` and `tracestate`, which can be used as HTTP headers. Empty if the event has none."""
        return trace_context_of(self.headers)

    def __getstate__(self) -> dict[str, object]:
        """Gives copies and pickles exactly the fields."""
        return {name: value for name, value in vars(self).items() if name != SOURCE} | {"raw_value": self.raw_value}


class _LazyRawValue:
    """Finds the `raw_value` of a parsed event at its first use. It has no `__set__`, so the instance's own attribute hides it."""

    def __get__(self, event: Event | None, owner: type) -> str | None:
        if event is None:
            return None
        source = vars(event)[SOURCE]
        raw_value = vars(event)["raw_value"] = source and find_raw_value(source)
        return raw_value


# Set afterwards, because `dataclass` would take it for the default of the field.
Event.raw_value = _LazyRawValue()  # type: ignore[assignment]


@dataclass(frozen=True)
class NewEvent:
    """An event to publish in a transaction. See `Ottla.publish` for the fields. Stability: stable."""

    topic: str
    value: object
    _: KW_ONLY
    key: object = None
    headers: Headers | None = None
    partition: int | None = None
    timestamp: datetime | None = None
    delay: float = 0
    due_at: datetime | None = None
    schema_id: int | None = None
    key_schema_id: int | None = None


@dataclass(frozen=True)
class Receipt:
    """The position of a published event. `repeated` is true if an earlier request had appended an event with its id.

    Stability: stable.
    """

    cluster: str
    topic: str
    partition: int
    offset: int
    repeated: bool


def encode(name: str, content: object) -> dict[str, object]:
    if isinstance(content, bytes):
        return {f"{name}_base64": b64encode(content).decode()}
    return {} if content is None else {name: content}


def key_field(key: object) -> dict[str, object]:
    """Returns the field that selects the events that were published with a key. Like a publish, it turns a `UUID` or date into text."""
    stored = key if isinstance(key, bytes) else json.loads(to_json(key))
    if not isinstance(stored, (str, bytes)):
        raise TypeError(f"A key must be text or bytes, not {type(key).__name__}. Pass a key with a schema as its stored bytes.")
    return encode("key", stored)


def iso_time(time: datetime | None) -> str | None:
    return None if time is None else time.astimezone(UTC).isoformat(timespec="milliseconds")


def milliseconds(name: str, seconds: float) -> int:
    if not math.isfinite(seconds):
        raise ValueError(f"{name} must be a finite number of seconds, not {seconds}.")
    return round(seconds * 1000)


def option_fields(
    trace: Mapping[str, str],
    headers: Headers | None,
    partition: int | None,
    timestamp: datetime | None,
    delay: float,
    due_at: datetime | None,
    schema_id: int | None,
    key_schema_id: int | None,
) -> dict[str, object]:
    """Returns the fields for the options of `Ottla.publish`. An event gets the trace context, unless it has its own."""
    fields: dict[str, object] = {}
    if partition is not None:
        fields["partition"] = partition
    if timestamp is not None:
        if not isinstance(timestamp, datetime):
            raise TypeError(f"timestamp must be a datetime, not {type(timestamp).__name__}.")
        fields["timestamp"] = (timestamp.astimezone(UTC) - _EPOCH) // _MILLISECOND
    if delay != 0 and (delay_ms := milliseconds("delay", delay)):
        fields["delay_ms"] = delay_ms
    if due_at is not None:
        fields["due_at"] = iso_time(due_at)
    if schema_id is not None:
        fields["schema_id"] = schema_id
    if key_schema_id is not None:
        fields["key_schema_id"] = key_schema_id
    if headers or trace:
        headers = dict(headers or {})
        if "traceparent" not in headers:
            headers.update(trace)
        fields["header_list"] = [encode("name", name) | encode("value", content) for name, content in headers.items()]
    return fields


def event_fields(value: object, key: object, id: str | None, options: Mapping[str, object]) -> dict[str, object]:
    """Returns the fields of an event, except its topic. `options` is a result of `option_fields`."""
    fields = encode("value", value) if isinstance(value, bytes) else {"value": value}
    if key is not None:
        fields |= encode("key", key)
    if id is not None:
        fields["id"] = id
    if options:
        fields.update(options)
    return fields


def position_of(event: Event | Receipt | Mapping[str, object]) -> dict[str, object]:
    fields = vars(event) if isinstance(event, (Event, Receipt)) else event
    return {name: fields[name] for name in ("topic", "partition", "offset")}


def selector_fields(event: str | Event | Receipt | Mapping[str, object]) -> dict[str, object]:
    """Returns the request fields that select an event by its id or position."""
    return {"id": event} if isinstance(event, str) else position_of(event)


def _decode(name: str, fields: Any) -> Any:
    return b64decode(fields[f"{name}_base64"]) if f"{name}_base64" in fields else fields.get(name)


def _create(kind: type[_T], fields: dict[str, object]) -> _T:
    """Creates an instance of a frozen dataclass from all its fields. Its constructor would make a call for each of them."""
    instance = object.__new__(kind)
    object.__setattr__(instance, "__dict__", fields)
    return instance


def parse_event_as(kind: type[_E], fields: Any, **added: object) -> _E:
    """Like `parse_event`, for a subclass. Takes all fields that the subclass adds."""
    return _create(kind, vars(parse_event(fields)) | added)


def parse_event(fields: Any) -> Event:
    get = fields.get
    if "header_list" in fields:
        headers = {header["name"]: _decode("value", header) for header in fields["header_list"]}
    else:
        headers = get("headers") or {}
    attributes = {
        "topic": fields["topic"],
        "partition": fields["partition"],
        "offset": fields["offset"],
        "timestamp_ms": fields["timestamp"],
        "id": headers.pop("ottla-id", None),
        "key": fields["key"] if "key" in fields else _decode("key", fields),
        "value": fields["value"] if "value" in fields else _decode("value", fields),
        "headers": headers,
        "uid": fields["uid"],
        SOURCE: get(SOURCE),
        "schema_id": get("schema_id"),
        "key_schema_id": get("key_schema_id"),
        "decode_error": get("decode_error"),
        "cursor": get("cursor"),
    }
    return _create(Event, attributes)


def create_receipt(cluster: str, topic: str, result: Any) -> Receipt:
    """Returns the receipt for an event's entry in the response to a publish."""
    partition, offset, repeated = result["partition"], result["offset"], result.get("repeated", False)
    return _create(Receipt, {"cluster": cluster, "topic": topic, "partition": partition, "offset": offset, "repeated": repeated})
