"""Parsing of responses with events, which also keeps the source text of their values.

A response is parsed by one call of the standard decoder. The texts are then cut out at the separators that the server writes, which costs a
fraction of that. They are not cut on demand, because `raw_value` is a field, which `vars` and `pickle` read without asking the class.
"""

from typing import Any

from ._json import parse_json, parse_json_at

_EVENT_START = '{"topic":'
# The members that follow an event's timestamp, without and with a schema.
_PLAIN_MEMBERS = ["key", "value", "headers"]
_DECODED_MEMBERS = ["key", "value", "schema_id", "headers"]


def parse_events(text: str) -> Any:
    """Like `parse_json`, for a response with `events`. Each event with a JSON value gets its text as `raw_value`."""
    response = parse_json(text)
    events = response.get("events", []) if isinstance(response, dict) else []
    if not isinstance(events, list) or {*map(type, events)} - {dict}:
        raise ValueError("The events are not a list of objects.")
    if events:
        start = _find_member(text, "events") + 1
        pieces = text[start + len(_EVENT_START) :].split("}," + _EVENT_START)
        # If a value contains the separator, there are too many pieces.
        if text.startswith(_EVENT_START, start) and len(pieces) == len(events):
            _cut_values(events, pieces)
        else:
            _find_values(events, text, start)
    return response


def _cut_values(events: list[dict[str, Any]], pieces: list[str]) -> None:
    """Takes each event's text after `_EVENT_START`. A key or header without a schema has no bare quotes, so it contains no separator."""
    for event, piece in zip(events, pieces, strict=True):
        if event.get("value") is None:
            continue
        names = [*event]
        if names[4:7] == _PLAIN_MEMBERS:
            end = piece.rindex(',"headers":{')
        elif names[4:8] == _DECODED_MEMBERS:
            end = piece.rindex(f',"schema_id":{event["schema_id"]},"headers":{{')
        else:
            event["raw_value"] = _find_value(_EVENT_START + piece)
            continue
        event["raw_value"] = piece[:end].partition(',"value":')[2].strip()


def _find_values(events: list[dict[str, Any]], text: str, position: int) -> None:
    for event in events:
        start = text.index("{", position)
        position = parse_json_at(text, start)[1]
        if event.get("value") is not None:
            event["raw_value"] = _find_value(text[start:position])


def _find_value(text: str) -> str:
    """Returns the value in the text of an event with any layout, by parsing it again."""
    start = _find_member(text, "value")
    return text[start : parse_json_at(text, start)[1]]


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
