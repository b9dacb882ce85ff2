"""The settings and descriptions of resources, as typed dictionaries.

Their keys match the HTTP API, whose reference at /docs gives defaults and bounds. Times in descriptions are ISO 8601 strings.
"""

from collections.abc import Mapping, Sequence
from typing import Literal, NotRequired, TypedDict

#: Stability: experimental.
JobState = Literal["ready", "scheduled", "in_flight", "retrying", "blocked", "unscanned", "dead"]
#: Stability: experimental.
WebhookState = Literal["sending", "throttled", "down", "suspended", "paused"]
#: Stability: experimental.
Verification = Literal["standard_webhooks", "github", "stripe", "shopify", "slack", "hmac", "gitlab", "password"]


class Position(TypedDict):
    """The position of an event. Stability: experimental."""

    topic: str
    partition: int
    offset: int


class TopicSettings(TypedDict, total=False):
    """Stability: experimental."""

    partitions: int
    retention_hours: float
    retention_ms: int
    retention_bytes: int
    segment_bytes: int
    max_record_bytes: int
    replication_factor: int
    compression: Literal["none", "gzip", "snappy", "lz4", "zstd"]
    cleanup_policy: Literal["delete", "compact", "compact,delete", "none"]
    timestamp_type: Literal["create_time", "log_append_time"]
    schema_validation: Literal["off", "framed", "plain"]
    #: The time for which an event id is recognized, from 1 second to 30 days. Default: 7 days.
    min_id_window_ms: int
    #: Settings by their Kafka names.
    configs: Mapping[str, str | None]


class Partition(TypedDict):
    """Stability: experimental."""

    partition: int
    leader: int | None
    start_offset: int
    end_offset: int


class WaitingPartition(TypedDict):
    """A partition in which an erasure makes no progress at present. Stability: experimental."""

    partition: int
    #: For example `open_transaction`. See docs/operations/erasure.md.
    reason: str


class Erasure(TypedDict):
    """The status of an erasure by key. Stability: experimental."""

    id: str
    topic: str
    #: Once it is `completed`, no read returns the events. It ends as `partial` if keys remain in an encoding that it could not match.
    state: Literal["running", "completed", "partial"]
    requested_at: str
    completed_at: str | None
    key_count: int
    erased_events: int
    #: The positions in the request, from 0, of the keys that had no event. Absent while it is running, or if that is unknown.
    unmatched_keys: NotRequired[list[int]]
    cancelled_jobs: int
    #: The number of offsets that it has yet to examine. None if a leader does not respond.
    remaining_offsets: int | None
    waiting: list[WaitingPartition]


class Topic(TypedDict):
    """Stability: experimental."""

    name: str
    cluster: str
    internal: bool
    #: The names of the queues and webhooks that read the topic.
    queues: list[str]
    partitions: int
    partition_details: list[Partition]
    retention_ms: int
    retention_bytes: int
    segment_bytes: int
    max_record_bytes: int
    compression: str
    cleanup_policy: str
    timestamp_type: str
    schema_validation: str
    min_id_window_ms: int
    #: The current deduplication window. None unless this topic alone was described and all its partitions have a leader.
    id_window_ms: int | None
    #: The disk space of the event ids, counting one replica per partition.
    id_bytes: int
    configs: dict[str, str]


class RateLimit(TypedDict):
    """At most `jobs` deliveries (1 to 1,000,000) in any `per_ms` milliseconds (a second to a day). Stability: experimental."""

    jobs: int
    per_ms: int


class DeliverySettings(TypedDict, total=False):
    """The settings that queues and webhooks share. Stability: experimental."""

    #: A CEL expression that selects events. See docs/events/filters.md.
    filter: str | None
    #: With "key", an unfinished event holds up only later events of its key. With True, it holds up its partition.
    order: Literal["none", "partition", "key"]
    max_deliveries: int
    retry_backoff_ms: int
    retry_backoff_max_ms: int
    #: Applies to all workers together. None for no limit.
    rate_limit: RateLimit | None
    #: The most jobs in flight over all workers, 1 to 1,000,000. None for no limit.
    max_in_flight: int | None
    #: By topic, from -1,000 to 1,000. Higher ones are served first. Topics that it omits get 0.
    priorities: Mapping[str, int]
    #: Whether keys take turns. Only for a queue without order.
    fair: bool
    #: The most jobs of one key in flight in a fair queue, 1 to 1,000,000. None for no limit.
    max_per_key: int | None


class QueueSettings(DeliverySettings, total=False):
    """Stability: experimental."""

    lease_ms: int
    #: The longest duration of one attempt, or 0 for no limit.
    time_limit_ms: int


class QueueChanges(QueueSettings, total=False):
    """Stability: experimental."""

    topics: list[str]
    paused: bool
    owner: str


class Failure(Position):
    """Stability: experimental."""

    delivery: int
    at: str
    reason: str


class BlockingEvent(Position):
    """Stability: experimental."""

    deliveries: int
    due_at: str | None


class BlockedKey(Position):
    """Stability: experimental."""

    blocked: int
    key: NotRequired[str]
    key_base64: NotRequired[str]


class Queue(QueueChanges):
    """A queue's settings, health and numbers of events. See docs/jobs/queues.md. Stability: experimental."""

    name: str
    cluster: str
    #: Whether the caller may change it and its jobs.
    may_manage: bool
    webhook: bool
    status: Literal[
        "no_topic",
        "losing_events",
        "paused",
        "suspended",
        "no_workers",
        "stalled",
        "unreadable",
        "failing",
        "blocked",
        "dead_letters",
        "open_transaction",
        "retrying",
        "throttled",
        "ok",
    ] | str
    #: The limit for which due jobs wait, if any.
    throttled_by: Literal["rate_limit", "max_in_flight", "hold"] | str | None
    held_until: str | None
    ready: int
    scheduled: int
    in_flight: int
    retrying: int
    blocked: int
    unscanned: int
    dead: int
    accepted: int
    cancelled: int
    discarded: int
    filtered: int
    filter_errors: int
    expired: int
    dropped: int
    oldest_at: str | None
    last_worker_at: str | None
    recent_failures: list[Failure]
    blocked_by: list[BlockingEvent]
    blocked_keys: list[BlockedKey]


class HistoryEntry(TypedDict):
    """Stability: experimental."""

    at: str
    type: Literal["failed", "dead_lettered", "postponed", "rescheduled", "cancelled", "redriven", "accepted"] | str
    delivery: int
    reason: str | None


class JobConditions(TypedDict, total=False):
    """Selects the jobs that meet all these conditions, none of which may be None. Stability: experimental."""

    state: JobState
    key: object
    #: A CEL expression. See docs/events/filters.md.
    filter: str
    #: Text that the job's last error contains, case-sensitive.
    error: str
    #: These two need another condition.
    topic: str
    partition: int
    #: Selects all unfinished jobs and dead letters. It cannot be combined with a condition.
    all: Literal[True]


class ChangedJobs(TypedDict):
    """Stability: experimental."""

    #: The number of changed jobs, or of those that a dry run would change.
    count: int
    #: The number of selected jobs whose state did not allow the change.
    skipped: int
    #: The positions of cancelled or rescheduled jobs. Empty after a dry run, `redrive` or `discard`.
    jobs: list[Position]


class ClearedKey(TypedDict):
    """Stability: experimental."""

    #: The number of new dead letters.
    dead: int
    #: False if the call must be repeated later.
    complete: bool


class WebhookSettings(DeliverySettings, total=False):
    """Stability: experimental."""

    #: `whsec_` and 24 to 64 bytes in base64. Default: a generated one. Changing it starts a rotation.
    secret: str
    #: Custom request headers.
    headers: Mapping[str, str]
    #: The names of the event headers to send too.
    forward_headers: Sequence[str]
    #: The endpoint's private certificate authority, in PEM format.
    ca_certificate: str
    #: Whether private addresses need `restricted_webhook_hosts`. Default: True, except with `--dev`. Only an operator can unset it.
    restricted: bool


class WebhookChanges(WebhookSettings, total=False):
    """Stability: experimental."""

    url: str
    topics: list[str]
    paused: bool
    new_secret: bool


class DeliveryAttempt(TypedDict):
    """A request that a webhook sent. A test has no event. Only the webhook's managers see `uid`, `id`, `response` and `error`.

    Stability: experimental.
    """

    at: str
    succeeded: bool
    #: The HTTP status, or 0 if there was no response.
    status: int
    duration_ms: int
    test: bool
    topic: str | None
    partition: int | None
    offset: int | None
    delivery: int | None
    uid: str | None
    id: str | None
    #: The first 256 bytes of the response body.
    response: str | None
    #: Why there was no response.
    error: str | None


class Webhook(Queue):
    """An outgoing webhook. `url`, `secret`, `headers` and `ca_certificate` are None unless the caller manages it.

    Stability: experimental.
    """

    state: WebhookState | str
    url: str | None
    secret: str | None
    headers: dict[str, str] | None
    ca_certificate: str | None
    forward_headers: list[str]
    restricted: bool
    strict_filter: bool
    logged_attempts: int
    #: The share of the logged attempts that succeeded, from 0 to 1.
    success_rate: float | None
    last_attempt: DeliveryAttempt | None


class ResentEvents(TypedDict):
    """Stability: experimental."""

    #: The number of events that were queued again, or would be in a dry run.
    count: int
    #: The number of events that had not finished, and are delivered anyway.
    pending: int
    #: The number of events that were left out, because their jobs were cancelled.
    cancelled: int
    #: The number of events that were left out, because the queue no longer knows whether they were cancelled.
    maybe_cancelled: int


class IncomingWebhookSettings(TypedDict, total=False):
    """Stability: experimental."""

    #: For `hmac`: the header with the HMAC-SHA256 of the body.
    signature_header: str | None
    #: For `hmac`. Default: `hex`.
    signature_encoding: Literal["hex", "base64"] | None
    #: The source of the deduplication id: a header name, or a JSON Pointer into the body.
    id_from: str | None
    #: The source of the key, in the same form.
    key_from: str | None
    #: The names of the request headers to store.
    keep_headers: Sequence[str]
    #: The maximum age of a signature.
    tolerance_ms: int | None


class IncomingWebhookChanges(IncomingWebhookSettings, total=False):
    """Stability: experimental."""

    topic: str
    secret: str
    previous_secret_ttl_ms: int


class Rejection(TypedDict):
    """Stability: experimental."""

    at: str
    status: int
    code: str
    detail: str


class IncomingWebhook(IncomingWebhookSettings):
    """An endpoint at which a provider posts into a topic. Its counts of requests start when the nodes start. Stability: experimental."""

    name: str
    cluster: str
    topic: str
    verification: Verification | str
    #: The path and query to append to the server's public URL.
    path: str
    accepted: int
    repeated_count: int
    rejected: int
    last_accepted_at: str | None
    recent_rejections: list[Rejection]


class ScheduleSettings(TypedDict, total=False):
    """Stability: experimental."""

    #: An IANA name, such as `Europe/Berlin`. Default: `UTC`.
    time_zone: str
    key: str | None
    #: No name may start with `ottla-`. A change replaces all headers.
    headers: Mapping[str, str] | None


class ScheduleChanges(ScheduleSettings, total=False):
    """Stability: experimental."""

    topic: str
    cron: str
    value: object
    paused: bool


class ScheduledEvent(Position):
    """An event that a schedule has published. Stability: experimental."""

    #: The time that it stands for, or the time of a manual run.
    scheduled_at: str
    #: The number of earlier times that it also stands for.
    missed: int


class Schedule(TypedDict):
    """Its `key`, `value` and `headers` are None unless the caller owns it or may consume the topic. Stability: experimental."""

    name: str
    cluster: str
    topic: str
    cron: str
    time_zone: str
    key: str | None
    value: object
    headers: dict[str, str] | None
    paused: bool
    owner: str
    #: Whether the caller may change, run and delete it.
    may_manage: bool
    #: The next three times. Empty while it is paused.
    next_times: list[str]
    last_event: ScheduledEvent | None
    #: Why it cannot publish.
    error: str | None


class FieldChange(TypedDict):
    """Stability: experimental."""

    name: str
    before: str | None
    after: str | None
    data_loss: bool


class ResourceChange(TypedDict):
    """Stability: experimental."""

    action: Literal["create", "update"] | str
    kind: Literal["topic", "queue", "webhook", "incoming_webhook", "schema"] | str
    name: str
    fields: list[FieldChange]


class ManifestChanges(TypedDict):
    """Stability: experimental."""

    changes: list[ResourceChange]
    unchanged: int
