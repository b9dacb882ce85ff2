"""The requests that resend events, which queues and webhooks share."""

from collections.abc import Mapping
from datetime import datetime

from ._events import encode, iso_time
from ._transport import Request, Transport, has
from .models import ResentEvents

_PAGE_SIZE = 1000


def range_fields(
    since: datetime, until: datetime | None, *, topic: str | None, filter: str | None, except_filter: str | None, force: bool
) -> dict[str, object]:
    fields = encode("since", iso_time(since)) | encode("until", iso_time(until)) | encode("topic", topic) | {"limit": _PAGE_SIZE}
    return fields | encode("filter", filter) | encode("except_filter", except_filter) | encode("force", force or None)


async def resend(transport: Transport, path: str, selection: Mapping[str, object], *, dry_run: bool) -> ResentEvents:
    """Resends all pages of a selection, and returns the totals."""
    total = ResentEvents(count=0, pending=0, cancelled=0, maybe_cancelled=0)
    cursor = None
    while True:
        body = {**selection, **encode("dry_run", dry_run or None), **encode("cursor", cursor)}
        # Space becomes free as the earlier pages are delivered. Starting again would repeat them.
        retried_code = "too_many_queues" if cursor else None
        page = await transport.call(Request("POST", path, has("count"), body, retried_code=retried_code))
        total["count"] += page["count"]
        total["pending"] += page["pending"]
        total["cancelled"] += page.get("cancelled", 0)
        total["maybe_cancelled"] += page.get("maybe_cancelled", 0)
        if not (cursor := page.get("next_cursor")):
            return total
