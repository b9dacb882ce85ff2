"""Management of topics, queues, webhooks and schedules.

The coroutines run on any event loop. `_blocking.py` has the classes for `Ottla`.
"""

import asyncio
from collections.abc import AsyncIterator, Iterable, Mapping, Sequence
from datetime import datetime
from typing import Any, ClassVar, Generic, Literal, TypeVar, Unpack, cast

from . import models
from ._errors import OttlaError
from ._events import Event, encode, key_field, position_of, selector_fields
from ._resend import range_fields, resend
from ._transport import Request, Transport, has, is_empty

_D = TypeVar("_D")

_ERASURE_POLL_SECONDS = 0.5


class AsyncResources(Generic[_D]):
    """Manages the resources of one kind. Thread-safe. Unless a method says otherwise, it retries until the client's timeout.

    With `exist_ok`, `create` returns an existing resource unchanged, even if its settings differ. Only then does it retry, because a retry
    cannot tell who created the resource.
    """

    _KIND: ClassVar[str]
    _EXISTS_CODE: ClassVar[str]
    _IS_CREATE_IDEMPOTENT: ClassVar[bool] = False

    def __init__(self, transport: Transport) -> None:
        self._transport = transport

    async def describe(self, name: str) -> _D:
        """Returns the settings and state of a resource."""
        return cast(_D, await self._transport.call(Request("GET", self._path(name), has("name"))))

    async def delete(self, name: str, *, force: bool = False) -> None:
        """Deletes a resource, without retries.

        Fails with `data_loss_not_allowed` if that would remove unfinished jobs or dead letters, unless `force` is set. Incoming webhooks
        and schedules have no jobs, and reject `force`.
        """
        await self._transport.call_once(Request("DELETE", self._path(name, force="true" if force else None), is_empty))

    async def _create(self, name: str, exist_ok: bool, settings: Mapping[str, object]) -> _D:
        request = Request("POST", self._path(), has("name"), dict(settings, name=name))
        if not exist_ok and not self._IS_CREATE_IDEMPOTENT:
            return cast(_D, await self._transport.call_once(request))
        try:
            return cast(_D, await self._transport.call(request))
        except OttlaError as error:
            if not exist_ok or error.code != self._EXISTS_CODE:
                raise
        return await self.describe(name)

    async def _alter(self, name: str, changes: Mapping[str, object], force: bool = False) -> _D:
        request = Request("PATCH", self._path(name, force="true" if force else None), has("name"), changes)
        return cast(_D, await self._transport.call(request))

    async def _items(self, field: str, *segments: str, **conditions: object) -> AsyncIterator[Any]:
        cursor = None
        while True:
            page = await self._transport.call(Request("GET", self._path(*segments, **conditions, cursor=cursor), has(field)))
            for item in page[field]:
                yield item
            if not (cursor := page.get("next_cursor")):
                return

    def _path(self, *segments: str, **query: object) -> str:
        return self._transport.path(self._KIND, *segments, **query)


class AsyncTopics(AsyncResources[models.Topic]):
    """Manages topics. Stability: experimental."""

    _KIND = "topic"
    _EXISTS_CODE = "topic_exists"

    async def create(self, name: str, *, exist_ok: bool = False, **settings: Unpack[models.TopicSettings]) -> models.Topic:
        """Creates a topic, and waits until it is writable. With `exist_ok`, an existing one is returned unchanged."""
        return await self._create(name, exist_ok, settings)

    async def alter(self, name: str, *, force: bool = False, **changes: Unpack[models.TopicSettings]) -> models.Topic:
        """Changes the given settings, and keeps the others. See `delete` for `force`."""
        return await self._alter(name, changes, force)

    def list(self) -> AsyncIterator[models.Topic]:
        """Yields the topics, including internal ones."""
        return self._items("topics")

    async def erase(self, name: str, keys: Iterable[object], *, force: bool = False) -> models.Erasure:
        """Starts to erase the existing events of 1 to 10,000 keys, which cannot be undone.

        Requires `erase:TOPIC`. See docs/operations/erasure.md.

        It is not retried. After a failure, the erasure may have started. A second call starts another, which also covers newer events.

        Args:
            keys: Each as it was published, or as its stored bytes if it has a schema.
            force: Whether to cancel the unfinished jobs and dead letters of the keys, instead of failing with `data_loss_not_allowed`.

        Raises:
            TypeError: If `keys` is a single key, or has something other than keys.
        """
        fields = [key_field(key) for key in list_of_keys(keys)]
        body = {
            "keys": [field["key"] for field in fields if "key" in field],
            "keys_base64": [field["key_base64"] for field in fields if "key_base64" in field],
            "force": force,
        }
        request = Request("POST", self._path(name, "erasures"), has("erased_events"), body)
        return cast(models.Erasure, await self._transport.call_once(request))

    async def describe_erasure(self, name: str, id: str) -> models.Erasure:
        """Returns the status of an erasure."""
        return cast(models.Erasure, await self._transport.call(Request("GET", self._path(name, "erasures", id), has("erased_events"))))

    async def wait_for_erasure(self, name: str, id: str, *, timeout: float | None = None) -> models.Erasure:
        """Returns the status of an erasure once it is completed. The client's timeout applies to each request for the status.

        Raises:
            OttlaError: `erasure_partial`, if it ends as partial.
            TimeoutError: If it is not completed after `timeout` seconds. The erasure continues.
        """
        async with asyncio.timeout(timeout):
            while (erasure := await self.describe_erasure(name, id))["state"] != "completed":
                if erasure["state"] == "partial":
                    raise OttlaError("erasure_partial", "Events remain whose keys have another encoding, and may be the same keys.")
                await asyncio.sleep(_ERASURE_POLL_SECONDS)
            return erasure

    def erasures(self, name: str) -> AsyncIterator[models.Erasure]:
        """Yields the erasures of a topic, newest first."""
        return self._items("erasures", name, "erasures")


def list_of_keys(keys: Iterable[object]) -> list[object]:
    """Rejects a single key, whose characters would otherwise be erased as keys."""
    if isinstance(keys, (str, bytes)):
        raise TypeError("Pass the keys as a list.")
    return [*keys]


class AsyncQueues(AsyncResources[models.Queue]):
    """Manages queues. See docs/jobs/queues.md. Stability: experimental."""

    _KIND = "queue"
    _EXISTS_CODE = "queue_exists"

    async def create(
        self,
        name: str,
        topics: Sequence[str],
        *,
        start: str | None = None,
        exist_ok: bool = False,
        **settings: Unpack[models.QueueSettings],
    ) -> models.Queue:
        """Creates a queue. `start` is `earliest`, `latest`, or an ISO 8601 time. With `exist_ok`, an existing one is returned unchanged."""
        return await self._create(name, exist_ok, dict(settings, topics=topics) | encode("from", start))

    async def alter(self, name: str, *, force: bool = False, **changes: Unpack[models.QueueChanges]) -> models.Queue:
        """Changes the given settings, and keeps the others. See `delete` for `force`."""
        return await self._alter(name, changes, force)

    def list(self) -> AsyncIterator[models.Queue]:
        """Yields the queues, including webhooks."""
        return self._items("queues")


class AsyncWebhooks(AsyncResources[models.Webhook]):
    """Manages outgoing webhooks. See docs/jobs/webhooks.md. Stability: experimental."""

    _KIND = "webhook"
    _EXISTS_CODE = "queue_exists"

    async def create(
        self,
        name: str,
        topics: Sequence[str],
        url: str,
        *,
        start: str | None = None,
        exist_ok: bool = False,
        **settings: Unpack[models.WebhookSettings],
    ) -> models.Webhook:
        """Creates a webhook, and returns it with its signing secret. See `AsyncQueues.create` for `start` and `exist_ok`."""
        return await self._create(name, exist_ok, dict(settings, topics=topics, url=url) | encode("from", start))

    async def alter(self, name: str, *, force: bool = False, **changes: Unpack[models.WebhookChanges]) -> models.Webhook:
        """Changes the given settings, and keeps the others. See `delete` for `force`."""
        return await self._alter(name, changes, force)

    def list(
        self, *, search: str | None = None, state: models.WebhookState | None = None, topic: str | None = None
    ) -> AsyncIterator[models.Webhook]:
        """Yields the webhooks by name, and fetches pages as needed. `search` is a part of the name or URL."""
        return self._items("webhooks", search=search, state=state, topic=topic)

    def attempts(
        self, name: str, *, outcome: Literal["succeeded", "failed"] | None = None, event: str | Event | models.Position | None = None
    ) -> AsyncIterator[models.DeliveryAttempt]:
        """Yields the logged attempts, newest first. `event` selects one by its position, or by the id that it was published with."""
        return self._items("attempts", name, "attempts", outcome=outcome, **({} if event is None else selector_fields(event)))

    async def test(self, name: str) -> models.DeliveryAttempt:
        """Sends a test message, without retries. Returns the attempt even if the endpoint fails."""
        return cast(models.DeliveryAttempt, await self._transport.call_once(Request("POST", self._path(name, "test"), has("succeeded"))))

    async def resend(
        self, name: str, event: Event | models.Position | models.DeliveryAttempt, *, dry_run: bool = False
    ) -> models.ResentEvents:
        """Sends one event again, with the same `webhook-id`."""
        return await resend(self._transport, self._path(name, "resend"), position_of(event), dry_run=dry_run)

    async def resend_range(
        self,
        name: str,
        since: datetime,
        until: datetime | None = None,
        *,
        topic: str | None = None,
        filter: str | None = None,
        except_filter: str | None = None,
        force: bool = False,
        dry_run: bool = False,
    ) -> models.ResentEvents:
        """Sends the events of a time range again. See `AsyncJobs.resend_range`."""
        fields = range_fields(since, until, topic=topic, filter=filter, except_filter=except_filter, force=force)
        return await resend(self._transport, self._path(name, "resend"), fields, dry_run=dry_run)


class AsyncIncomingWebhooks(AsyncResources[models.IncomingWebhook]):
    """Manages the endpoints at which providers post into topics. See docs/jobs/incoming-webhooks.md. Stability: experimental."""

    _KIND = "incoming-webhook"
    _EXISTS_CODE = "incoming_webhook_exists"

    async def create(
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
        return await self._create(name, exist_ok, dict(settings, topic=topic, verification=verification, secret=secret))

    async def alter(self, name: str, **changes: Unpack[models.IncomingWebhookChanges]) -> models.IncomingWebhook:
        """Changes the given settings, and keeps the others. A new secret starts a rotation."""
        return await self._alter(name, changes)

    def list(self, *, topic: str | None = None) -> AsyncIterator[models.IncomingWebhook]:
        """Yields the incoming webhooks of a topic, or of all topics."""
        return self._items("incoming_webhooks", topic=topic)


class AsyncSchedules(AsyncResources[models.Schedule]):
    """Manages schedules. See docs/jobs/schedules.md. Stability: experimental."""

    _KIND = "schedule"
    _EXISTS_CODE = "schedule_exists"
    _IS_CREATE_IDEMPOTENT = True

    async def create(
        self, name: str, topic: str, *, cron: str, value: object, exist_ok: bool = False, **settings: Unpack[models.ScheduleSettings]
    ) -> models.Schedule:
        """Creates a schedule. Creating the same one again changes nothing, so the request is always retried.

        Args:
            cron: Five fields: minute, hour, day of the month, month and day of the week.
            value: The JSON value of each event.
            exist_ok: Whether a schedule with another definition is returned unchanged, instead of failing with `schedule_exists`.
        """
        return await self._create(name, exist_ok, dict(settings, topic=topic, cron=cron, value=value))

    async def alter(self, name: str, **changes: Unpack[models.ScheduleChanges]) -> models.Schedule:
        """Changes the given settings, and keeps the others. `paused` pauses or resumes the schedule."""
        return await self._alter(name, changes)

    def list(self, *, topic: str | None = None) -> AsyncIterator[models.Schedule]:
        """Yields the schedules of a topic, or of all topics."""
        return self._items("schedules", topic=topic)

    async def run_now(self, name: str) -> models.ScheduledEvent:
        """Publishes the schedule's event once more, even if it is paused. It is not retried: a failed call may have published it."""
        return cast(models.ScheduledEvent, await self._transport.call_once(Request("POST", self._path(name, "run"), has("offset"))))


async def apply_manifest(transport: Transport, yaml: str, dry_run: bool, force: bool) -> models.ManifestChanges:
    """See `Ottla.apply`."""
    request = Request("POST", transport.path("manifest"), has("changes"), {"yaml": yaml, "dry_run": dry_run, "force": force})
    return cast(models.ManifestChanges, await transport.call(request))
