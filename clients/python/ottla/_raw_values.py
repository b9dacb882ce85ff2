"""Parsing of responses with events, and the search for the source text of their values.

A response is parsed by one call of the standard decoder, and split at the separator that the server writes between events. Each event
keeps only its own text, in which `find_raw_value` searches on demand.
"""

from typing import Any

from ._json import parse_json, parse_json_at

#: The field with the text of an event that has a JSON value. The text may lack `_EVENT_START` and the closing brace.
SOURCE = "_source"

_EVENT_START = '{"topic":'
_VALUE_START = ',"value":'


def parse_events(text: str) -> Any:
    """Like `parse_json`, for a response with `events`. Each event with a JSON value gets the field `SOURCE`."""
    response = parse_json(text)
    events = response.get("events", []) if isinstance(response, dict) else []
    if not isinstance(events, list) or {*map(type, events)} - {dict}:
        raise ValueError("The events are not a list of objects.")
    if events:
        for event, source in zip(events, _split_events(text, len(events)), strict=True):
            if event.get("value") is not None:
                event[SOURCE] = source
    return response


def find_raw_value(source: str) -> str:
    """Returns the text of the value in an event's `SOURCE`."""
    start = source.find(_VALUE_START)
    # A string has no bare quotes, so the match is the event's own member unless it is in an object, such as a key with a schema.
    if start >= 0 and source.find("{", 1, start) < 0:
        start = _skip_space(source, start + len(_VALUE_START))
    else:
        source = source if source.startswith("{") else _EVENT_START + source
        start = _find_member(source, "value")
    return source[start : parse_json_at(source, start)[1]]


def _split_events(text: str, count: int) -> list[str]:
    start = _find_member(text, "events") + 1
    pieces = text[start + len(_EVENT_START) :].split("}," + _EVENT_START)
    # If a value contains the separator, there are too many pieces.
    if not text.startswith(_EVENT_START, start) or len(pieces) != count:
        return _cut_objects(text, start, count)
    # The last piece includes the rest of the response.
    pieces[-1:] = _cut_objects(text, len(text) - len(pieces[-1]) - len(_EVENT_START), 1)
    return pieces


def _cut_objects(text: str, position: int, count: int) -> list[str]:
    """Returns the texts of consecutive objects with any layout, by parsing them again."""
    objects = []
    for _ in range(count):
        start = text.index("{", position)
        position = parse_json_at(text, start)[1]
        objects.append(text[start:position])
    return objects


def _find_member(text: str, name: str) -> int:
    """Returns the position of a member's value in the text of an object that has this member."""
    position = 0
    while True:
        found, position = parse_json_at(text, text.index('"', position))
        position = _skip_space(text, text.index(":", position) + 1)
        if found == name:
            return position
        position = parse_json_at(text, position)[1]


def _skip_space(text: str, position: int) -> int:
    while text[position].isspace():
        position += 1
    return position
