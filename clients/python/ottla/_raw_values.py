"""Parsing of responses with events, and the search for the source text of their values.

A response is parsed by one call of the standard decoder, and split at the separator that the server writes between events. Each event
keeps only its own text, in which `find_raw_value` searches on demand.
"""

from typing import Any

from ._json import parse_json, parse_json_at

#: The field of an event with a JSON value that has its text, followed by the names of its members. If the response has the server's
#: separators, the text begins after `_EVENT_START`, and lacks the closing brace.
SOURCE = "_source"

_EVENT_START = '{"topic":'
_HEADERS_START = ',"headers":{'
# The members that follow an event's timestamp, without and with a schema.
_PLAIN_MEMBERS = "key", "value", "headers"
_DECODED_MEMBERS = "key", "value", "schema_id", "headers"


def parse_events(text: str) -> Any:
    """Like `parse_json`, for a response with `events`. Each event with a JSON value gets the field `SOURCE`."""
    response = parse_json(text)
    events = response.get("events", []) if isinstance(response, dict) else []
    if not isinstance(events, list) or {*map(type, events)} - {dict}:
        raise ValueError("The events are not a list of objects.")
    if events:
        for event, event_text in zip(events, _split_events(text, len(events)), strict=True):
            if event.get("value") is not None:
                event[SOURCE] = event_text, *event
    return response


def find_raw_value(source: tuple[str, ...]) -> str:
    """Returns the text of the value in an event's `SOURCE`. A key or header without a schema has no bare quotes, so it matches no name."""
    text = source[0]
    if source[5:8] == _PLAIN_MEMBERS:
        end = text.rfind(_HEADERS_START)
    elif source[5:9] == _DECODED_MEMBERS:
        end = text.rfind(',"schema_id":', 0, text.rfind(_HEADERS_START))
    else:
        end = -1
    if end >= 0 and text.startswith('"'):
        return text[text.index(',"value":') + len(',"value":') : end].strip()
    text = text if text.startswith("{") else _EVENT_START + text
    start = _find_member(text, "value")
    return text[start : parse_json_at(text, start)[1]]


def _split_events(text: str, count: int) -> list[str]:
    start = _find_member(text, "events") + 1
    pieces = text[start + len(_EVENT_START) :].split("}," + _EVENT_START)
    # If a value contains the separator, there are too many pieces.
    if not text.startswith(_EVENT_START, start) or len(pieces) != count:
        return _cut_objects(text, start, count)
    # The last piece includes the rest of the response.
    end = parse_json_at(text, len(text) - len(pieces[-1]) - len(_EVENT_START))[1]
    pieces[-1] = text[-len(pieces[-1]) : end - 1]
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
        position = text.index(":", position) + 1
        while text[position].isspace():
            position += 1
        if found == name:
            return position
        position = parse_json_at(text, position)[1]
