"""Management of topics, queues and webhooks."""

from collections.abc import Iterator, Mapping, Sequence
from datetime import datetime
from functools import partial
from typing import Any, ClassVar, Generic, Literal, TypeVar, Unpack, cast

from . import models
from ._events import Event, encode, iso_time, position_of, selector_fields
from ._transport import OttlaError, Transport

_D = TypeVar("_D")


class _Resources(Generic[_D]):
    """Manages the resources of one kind. Thread-safe. Unless a method says otherwise, it retries for `retry_for`.

    With `exist_ok`, `create` returns an existing resource unchanged, even if its settings differ. Only then does it retry, because a retry
    cannot tell who created the resource.
    """

    _KIND: ClassVar[str]
    _EXISTS_CODE: ClassVar[str]

    def __init__(self, transport: Transport) -> None:
        self._transport = transport

    def describe(self, name: str) -> _D:
        """Returns the settings and state of a resource."""
        return cast(_D, self._transport.send_idempotent("GET", self._path(name)))

    def delete(self, name: str, *, force: bool = False) -> None:
        """Deletes a resource, without retries.

        Fails with `data_loss_not_allowed` if that would remove unfinished jobs or dead letters, unless `force` is set. Incoming webhooks
        have no jobs, and reject `force`.
        """
        self._transport.request("DELETE", self._path(name, force="true" if force else None))

    def _create(self, name: str, exist_ok: bool, settings: Mapping[str, object]) -> _D:
        body = dict(settings, name=name)
        if not exist_ok:
            return cast(_D, self._transport.request("POST", self._path(), body))
        try:
            return cast(_D, self._transport.send_idempotent("POST", self._path(), body))
        except OttlaError as error:
            if error.code != self._EXISTS_CODE:
                raise
        return self.describe(name)

    def _alter(self, name: str, changes: Mapping[str, object], force: bool = False) -> _D:
        return cast(_D, self._transport.send_idempotent("PATCH", self._path(name, force="true" if force else None), changes))

    def _items(self, field: str, *segments: str, **conditions: object) -> Iterator[Any]:
        cursor = None
        while True:
            page = self._transport.send_idempotent("GET", self._path(*segments, **conditions, cursor=cursor))
            yield from page[field]
            if not (cursor := page.get("next_cursor")):
                return

    def _path(self, *segments: str, **query: object) -> str:
        return self._transport.path(self._KIND, *segments, **query)


class Topics(_Resources[models.Topic]):
    """Manages topics. Stability: experimental."""

    _KIND = "topic"
    _EXISTS_CODE = "topic_exists"

    def create(self, name: str, *, exist_ok: bool = False, **settings: Unpack[models.TopicSettings]) -> models.Topic:
        """Creates a topic, and waits until it is writable. With `exist_ok`, an existing one is returned unchanged."""
        return self._create(name, exist_ok, settings)

    def alter(self, name: str, *, force: bool = False, **changes: Unpack[models.TopicSettings]) -> models.Topic:
        """Changes the given settings, and keeps the others. See `delete` for `force`."""
        return self._alter(name, changes, force)

    def list(self) -> Iterator[models.Topic]:
        """Yields the topics, including internal ones."""
        return self._items("topics")


class Queues(_Resources[models.Queue]):
    """Manages queues. See docs/queues.md. Stability: experimental."""

    _KIND = "queue"
    _EXISTS_CODE = "queue_exists"

    def create(
        self,
        name: str,
        topics: Sequence[str],
        *,
        start: str | None = None,
        exist_ok: bool = False,
        **settings: Unpack[models.QueueSettings],
    ) -> models.Queue:
        """Creates a queue. `start` is `earliest`, `latest`, or an ISO 8601 time. With `exist_ok`, an existing one is returned unchanged."""
        return self._create(name, exist_ok, dict(settings, topics=topics) | encode("from", start))

    def alter(self, name: str, *, force: bool = False, **changes: Unpack[models.QueueChanges]) -> models.Queue:
        """Changes the given settings, and keeps the others. See `delete` for `force`."""
        return self._alter(name, changes, force)

    def list(self) -> Iterator[models.Queue]:
        """Yields the queues, including webhooks."""
        return self._items("queues")


class Webhooks(_Resources[models.Webhook]):
    """Manages outgoing webhooks. See docs/webhooks.md. Stability: experimental."""

    _KIND = "webhook"
    _EXISTS_CODE = "queue_exists"

    def create(
        self,
        name: str,
        topics: Sequence[str],
        url: str,
        *,
        start: str | None = None,
        exist_ok: bool = False,
        **settings: Unpack[models.WebhookSettings],
    ) -> models.Webhook:
        """Creates a webhook, and returns it with its signing secret. See `Queues.create` for `start` and `exist_ok`."""
        return self._create(name, exist_ok, dict(settings, topics=topics, url=url) | encode("from", start))

    def alter(self, name: str, *, force: bool = False, **changes: Unpack[models.WebhookChanges]) -> models.Webhook:
        """Changes the given settings, and keeps the others. See `delete` for `force`."""
        return self._alter(name, changes, force)

    def list(
        self, *, search: str | None = None, state: models.WebhookState | None = None, topic: str | None = None
    ) -> Iterator[models.Webhook]:
        """Yields the webhooks by name, and fetches pages as needed. `search` is a part of the name or URL."""
        return self._items("webhooks", search=search, state=state, topic=topic)

    def attempts(
        self, name: str, *, outcome: Literal["succeeded", "failed"] | None = None, event: str | Event | models.Position | None = None
    ) -> Iterator[models.DeliveryAttempt]:
        """Yields the logged attempts, newest first. `event` selects one by its position, or by the id that it was published with."""
        return self._items("attempts", name, "attempts", outcome=outcome, **({} if event is None else selector_fields(event)))

    def test(self, name: str) -> models.DeliveryAttempt:
        """Sends a test message, without retries. Returns the attempt even if the endpoint fails."""
        return cast(models.DeliveryAttempt, self._transport.request("POST", self._path(name, "test")))

    def resend(self, name: str, event: Event | models.Position | models.DeliveryAttempt) -> models.ResentEvents:
        """Sends one event again, with the same `webhook-id`."""
        return self._resend(name, position_of(event))

    def resend_range(self, name: str, since: datetime, until: datetime | None = None, *, topic: str | None = None) -> models.ResentEvents:
        """Sends the matching events again whose timestamps are from `since` (inclusive) to `until` (exclusive)."""
        times = encode("since", iso_time(since)) | encode("until", iso_time(until))
        return self._resend(name, times | encode("topic", topic) | {"limit": 1000})

    def _resend(self, name: str, selection: dict[str, object]) -> models.ResentEvents:
        total = models.ResentEvents(count=0, pending=0)
        cursor = None
        while True:
            result = self._transport.retry(partial(self._resend_page, name, selection, cursor))
            total["count"] += result["count"]
            total["pending"] += result["pending"]
            if not (cursor := result.get("next_cursor")):
                return total

    def _resend_page(self, name: str, selection: dict[str, object], cursor: str | None) -> Any:
        try:
            return self._transport.request("POST", self._path(name, "resend"), selection | encode("cursor", cursor))
        except OttlaError as error:
            # Space becomes free as the earlier pages are delivered. Starting again would repeat them.
            if cursor and error.code == "too_many_queues":
                error.retriable = True
            raise


class IncomingWebhooks(_Resources[models.IncomingWebhook]):
    """Manages the endpoints at which providers post into topics. See docs/incoming-webhooks.md. Stability: experimental."""

    _KIND = "incoming-webhook"
    _EXISTS_CODE = "incoming_webhook_exists"

    def create(
        self,
        name: str,
        topic: str,
        *,
        verification: models.Verification,
        secret: str,
        exist_ok: bool = False,
        **settings: Unpack[models.IncomingWebhookSettings],
    ) -> models.IncomingWebhook:
        """Creates an incoming webhook with the provider's secret. With `exist_ok`, an existing one is returned unchanged."""
        return self._create(name, exist_ok, dict(settings, topic=topic, verification=verification, secret=secret))

    def alter(self, name: str, **changes: Unpack[models.IncomingWebhookChanges]) -> models.IncomingWebhook:
        """Changes the given settings, and keeps the others. A new secret starts a rotation."""
        return self._alter(name, changes)

    def list(self, *, topic: str | None = None) -> Iterator[models.IncomingWebhook]:
        """Yields the incoming webhooks of a topic, or of all topics."""
        return self._items("incoming_webhooks", topic=topic)
