"""Parsing of responses, which also keeps the source text of event values."""

import json
import re
from collections.abc import Callable
from decimal import Decimal
from typing import Any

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
