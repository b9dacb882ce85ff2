"""Atomic writes to several topics."""

import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from functools import partial

from ._events import NewEvent, event_fields, to_json
from ._transport import Transport


@dataclass(frozen=True)
class TransactionReceipt:
    """The result of a transaction. `repeated` is true if an earlier request had committed it. Stability: stable."""

    repeated: bool


def transaction_events(events: Iterable[NewEvent], trace: Mapping[str, str] | None = None) -> list[dict[str, object]]:
    return [{"topic": event.topic, **event_fields(event, trace or {})} for event in events]


def commit_transaction(transport: Transport, fields: Mapping[str, object], id: str | None = None) -> TransactionReceipt:
    """Commits a transaction, with retries.

    Args:
        fields: The events and, unless there is an `id`, the sequence, lease or cursor that identifies a retry.
        id: The idempotency key.
    """
    # In request headers, the trace context may differ between attempts with the same id.
    headers = dict(transport.trace_context())
    if id is not None:
        if not re.fullmatch("[ -~]{1,256}", id):
            raise ValueError("The id must have 1 to 256 printable ASCII characters.")
        headers["Idempotency-Key"] = id
    body = to_json(fields)
    response = transport.retry(partial(transport.request, "POST", transport.path("transaction"), body, headers=headers))
    return TransactionReceipt(response.get("repeated", False))
