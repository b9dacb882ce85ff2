"""Serialization of requests, and parsing of responses, which also keeps the source text of event values."""

import json
import re
from collections.abc import Callable, Mapping
from datetime import date, time
from decimal import Decimal
from typing import Any
from uuid import UUID

# Parses the member with a name at a position of the text into a dictionary, and returns the position after it.
_MemberParser = Callable[[dict[str, Any], str, str, int], int]


def _parse_integer(digits: str) -> int | Decimal:
    """Parses a JSON integer. `int` limits the number of digits, and one event must not make a whole response unreadable."""
    try:
        return int(digits)
    except ValueError:
        return Decimal(digits)


_DECODER = json.JSONDecoder(parse_int=_parse_integer)
# The API's field names need no escapes.
_MEMBER_NAME = re.compile(r'\s*[{,]\s*"(\w+)"\s*:\s*')
_NEXT_OBJECT = re.compile(r"\s*[\[,]\s*(?=\{)")
_END = re.compile(r"\[?\s*[\]}]")


def to_text(value: object) -> str:
    """Returns the text of a value. That of a date or time is ISO 8601."""
    return value.isoformat() if isinstance(value, (date, time)) else str(value)


def _to_json_string(value: object) -> str:
    """Converts the values for which JSON has no type. A `Decimal` is among them, because most parsers would round it as a number."""
    if not isinstance(value, (date, time, UUID, Decimal)):
        raise TypeError(f"A value of the type {type(value).__name__} cannot be converted to JSON.")
    # The missing time of pandas is a datetime that differs from itself.
    if (isinstance(value, Decimal) and not value.is_finite()) or value != value:
        raise ValueError(f"{value!r} cannot be converted to JSON.")
    return to_text(value)


_ENCODER = json.JSONEncoder(separators=(",", ":"), ensure_ascii=False, allow_nan=False, default=_to_json_string)


def to_json(value: object) -> bytes:
    """Raises `ValueError` for NaN and infinities, and `TypeError` for an unknown type."""
    return _ENCODER.encode(value).encode()


def with_fields(text: bytes, fields: Mapping[str, object]) -> bytes:
    """Adds fields to the text of a JSON object that is not empty."""
    return b"%b,%b" % (to_json(fields)[:-1], text[1:]) if fields else text


def parse_json(text: str) -> Any:
    return _DECODER.decode(text)


def parse_events(text: str) -> Any:
    """Like `parse_json`, for a response with `events`. Each event with a JSON value gets its text as `raw_value`."""
    return _parse_object(text, 0, _parse_response_member)[0]


def _parse_object(text: str, position: int, parse_member: _MemberParser) -> tuple[dict[str, Any], int]:
    members: dict[str, Any] = {}
    while name := _MEMBER_NAME.match(text, position):
        position = parse_member(members, name[1], text, name.end())
    return members, _skip_end(text, position)


def _parse_response_member(response: dict[str, Any], name: str, text: str, position: int) -> int:
    if name != "events":
        response[name], position = _DECODER.raw_decode(text, position)
        return position
    response[name] = []
    while separator := _NEXT_OBJECT.match(text, position):
        event, position = _parse_object(text, separator.end(), _parse_event_member)
        response[name].append(event)
    return _skip_end(text, position)


def _parse_event_member(event: dict[str, Any], name: str, text: str, position: int) -> int:
    event[name], end = _DECODER.raw_decode(text, position)
    if name == "value" and event[name] is not None:
        event["raw_value"] = text[position:end]
    return end


def _skip_end(text: str, position: int) -> int:
    if end := _END.match(text, position):
        return end.end()
    raise json.JSONDecodeError("Expecting a closing bracket", text, position)
