// The settings and descriptions of resources. Field names match the HTTP API, whose reference at /docs gives defaults and bounds.
// Times in descriptions are ISO 8601 strings.
import type { Key, StoredEvent } from './events.js';

/** The position of an event. @experimental */
export type Position = { topic: string; partition: number; offset: number };

/** @experimental */
export interface TopicSettings {
  partitions?: number;
  retention_hours?: number;
  retention_ms?: number;
  retention_bytes?: number;
  segment_bytes?: number;
  max_record_bytes?: number;
  replication_factor?: number;
  compression?: 'none' | 'gzip' | 'snappy' | 'lz4' | 'zstd';
  cleanup_policy?: 'delete' | 'compact' | 'compact,delete' | 'none';
  timestamp_type?: 'create_time' | 'log_append_time';
  schema_validation?: 'off' | 'framed' | 'plain';
  /** The time for which an event id is recognized, from 1 second to 30 days. Default: 7 days. */
  min_id_window_ms?: number;
  /** Settings by their Kafka names. */
  configs?: Record<string, string | null>;
}

/** @experimental */
export interface Topic extends Required<Omit<TopicSettings, 'replication_factor' | 'retention_hours'>> {
  name: string;
  cluster: string;
  internal: boolean;
  /** The current deduplication window. Null unless this topic alone was described and all its partitions have a leader. */
  id_window_ms: number | null;
  /** The disk space of the event ids, counting one replica per partition. */
  id_bytes: number;
  /** The names of the queues and webhooks that read the topic. */
  queues: string[];
  partition_details: { partition: number; leader: number | null; start_offset: number; end_offset: number }[];
}

/** The status of an erasure by key. See docs/operations/erasure.md. @experimental */
export interface Erasure {
  id: string;
  topic: string;
  /** Once it is `completed`, no read returns the events. It ends as `partial` if keys remain in an encoding that it could not match. */
  state: 'running' | 'completed' | 'partial';
  requested_at: string;
  completed_at: string | null;
  key_count: number;
  erased_events: number;
  /** The positions in the request, from 0, of the keys that had no event. Absent while it is running, or if that is unknown. */
  unmatched_keys?: number[];
  cancelled_jobs: number;
  /** The number of offsets that it has yet to examine. Null if a leader does not respond. */
  remaining_offsets: number | null;
  /** Up to ten partitions that make no progress at present, with a reason such as `open_transaction`. */
  waiting: { partition: number; reason: string }[];
}

/** The settings that queues and webhooks share. @experimental */
export interface DeliverySettings {
  /** A CEL expression that selects events. See docs/events/filters.md. */
  filter?: string | null;
  /** With `'key'`, an unfinished event holds up only later events of its key. With `true`, it holds up its partition. */
  order?: 'none' | 'partition' | 'key';
  max_deliveries?: number;
  retry_backoff_ms?: number;
  retry_backoff_max_ms?: number;
  /** At most `jobs` deliveries (1 to 1,000,000) in any `per_ms` milliseconds (a second to a day), over all workers. Null for no limit. */
  rate_limit?: { jobs: number; per_ms: number } | null;
  /** The most jobs in flight over all workers, 1 to 1,000,000. Null for no limit. */
  max_in_flight?: number | null;
  /** By topic, from -1,000 to 1,000. Higher ones are served first. Topics that it omits get 0. */
  priorities?: Record<string, number>;
  /** Whether keys take turns. Only for a queue without order. */
  fair?: boolean;
  /** The most jobs of one key in flight in a fair queue, 1 to 1,000,000. Null for no limit. */
  max_per_key?: number | null;
}

/** @experimental */
export interface QueueSettings extends DeliverySettings {
  lease_ms?: number;
  /** The longest duration of one attempt, or 0 for no limit. */
  time_limit_ms?: number;
}

/** @experimental */
export interface Source {
  topics: string[];
  /** The first event to deliver: `earliest`, `latest`, or an ISO 8601 time. */
  from?: string;
}

/** @experimental */
export type NewQueue = Source & QueueSettings;
/** @experimental */
export type QueueChanges = QueueSettings & { topics?: string[]; paused?: boolean; owner?: string };

/** A queue's settings, health and numbers of events. See docs/jobs/queues.md. @experimental */
export interface Queue extends Required<QueueChanges> {
  name: string;
  cluster: string;
  /** Whether the caller may change it and its jobs. */
  may_manage: boolean;
  webhook: boolean;
  status: OpenEnum<QueueStatus>;
  /** The limit for which due jobs wait, if any. */
  throttled_by: OpenEnum<'rate_limit' | 'max_in_flight' | 'hold'> | null;
  held_until: string | null;
  ready: number;
  scheduled: number;
  in_flight: number;
  retrying: number;
  blocked: number;
  unscanned: number;
  dead: number;
  accepted: number;
  cancelled: number;
  discarded: number;
  filtered: number;
  filter_errors: number;
  expired: number;
  dropped: number;
  oldest_at: string | null;
  last_worker_at: string | null;
  recent_failures: (Position & { delivery: number; at: string; reason: string })[];
  blocked_by: (Position & { deliveries: number; due_at: string | null })[];
  blocked_keys: (Position & { blocked: number; key?: string; key_base64?: string })[];
}

/** One of the known values `T`, or one that a later version of the server adds. @experimental */
export type OpenEnum<T extends string> = T | (string & {});

/** See docs/jobs/queues.md. @experimental */
export type QueueStatus =
  | 'no_topic'
  | 'losing_events'
  | 'paused'
  | 'suspended'
  | 'no_workers'
  | 'stalled'
  | 'unreadable'
  | 'failing'
  | 'blocked'
  | 'dead_letters'
  | 'open_transaction'
  | 'retrying'
  | 'throttled'
  | 'ok';

/** @experimental */
export type JobState = 'ready' | 'scheduled' | 'in_flight' | 'retrying' | 'blocked' | 'unscanned' | 'dead';

/**
 * Selects the jobs that meet all these conditions. It needs one besides `topic` and `partition`, and none may be undefined.
 *
 * @experimental
 */
export interface JobConditions {
  state?: JobState;
  key?: Key;
  /** A CEL expression. See docs/events/filters.md. */
  filter?: string;
  /** Text that the job's last error contains, case-sensitive. */
  error?: string;
  topic?: string;
  partition?: number;
}

/**
 * Selects unfinished jobs and dead letters: those that were published with an id, the one at a position, those that meet conditions, or
 * all. An event is a valid position.
 *
 * @experimental
 */
export type JobSelector = string | Position | JobConditions | { all: true };

/** @experimental */
export interface ChangedJobs {
  /** The number of changed jobs, or of those that a dry run would change. */
  count: number;
  /** The number of selected jobs whose state did not allow the change. */
  skipped: number;
  /** The positions of cancelled or rescheduled jobs. Empty after a dry run, `redrive` or `discard`. */
  jobs: Position[];
}

/** An event as one queue sees it. @experimental */
export interface JobDescription<T = unknown> extends StoredEvent<T> {
  state: OpenEnum<JobState | 'cancelled' | 'finished'>;
  /** How a finished or cancelled job has left the queue. */
  outcome?: OpenEnum<'succeeded' | 'cancelled' | 'discarded' | 'filtered' | 'unknown'>;
  /** The number of attempts so far. Absent if the queue has not recorded it for a finished job. */
  delivery?: number;
  /** The current due time of a waiting job. The header `ottla-due` has the one that it was published with. */
  due_at: string | null;
  lease_expires_at: string | null;
  last_error: string | null;
  /** Oldest first. Absent in a listing. */
  history?: { at: string; type: string; delivery: number; reason: string | null }[];
}

/** @experimental */
export interface WebhookSettings extends DeliverySettings {
  /** `whsec_` and 24 to 64 bytes in base64. Default: a generated one. Changing it starts a rotation. */
  secret?: string;
  /** Custom request headers. */
  headers?: Record<string, string>;
  /** The names of the event headers to send too. */
  forward_headers?: string[];
  /** The endpoint's private certificate authority, in PEM format. */
  ca_certificate?: string;
  /** Whether private addresses need `restricted_webhook_hosts`. Default: true, except with `--dev`. Only an operator can unset it. */
  restricted?: boolean;
}

/** @experimental */
export type NewWebhook = Source & WebhookSettings & { url: string };
/** @experimental */
export type WebhookChanges = WebhookSettings & { url?: string; topics?: string[]; paused?: boolean; new_secret?: boolean };

/** An outgoing webhook. `url`, `secret`, `headers` and `ca_certificate` are null unless the caller manages it. @experimental */
export interface Webhook extends Queue {
  state: OpenEnum<'sending' | 'throttled' | 'down' | 'suspended' | 'paused'>;
  url: string | null;
  secret: string | null;
  headers: Record<string, string> | null;
  ca_certificate: string | null;
  forward_headers: string[];
  restricted: boolean;
  strict_filter: boolean;
  logged_attempts: number;
  /** The share of the logged attempts that succeeded, from 0 to 1. */
  success_rate: number | null;
  last_attempt: DeliveryAttempt | null;
}

/**
 * A request that a webhook sent. A test has no event. Only the webhook's managers see `uid`, `id`, `response` and `error`.
 *
 * @experimental
 */
export interface DeliveryAttempt {
  at: string;
  succeeded: boolean;
  /** The HTTP status, or 0 if there was no response. */
  status: number;
  duration_ms: number;
  test: boolean;
  topic: string | null;
  partition: number | null;
  offset: number | null;
  delivery: number | null;
  uid: string | null;
  id: string | null;
  /** The first 256 bytes of the response body. */
  response: string | null;
  /** Why there was no response. */
  error: string | null;
}

/** @experimental */
export type Verification = 'standard_webhooks' | 'github' | 'stripe' | 'shopify' | 'slack' | 'hmac' | 'gitlab' | 'password';

/** @experimental */
export interface IncomingWebhookSettings {
  /** For `hmac`: the header with the HMAC-SHA256 of the body. */
  signature_header?: string | null;
  /** For `hmac`. Default: `hex`. */
  signature_encoding?: 'hex' | 'base64' | null;
  /** The source of the deduplication id: a header name, or a JSON Pointer into the body. */
  id_from?: string | null;
  /** The source of the key, in the same form. */
  key_from?: string | null;
  /** The names of the request headers to store. */
  keep_headers?: string[];
  /** The maximum age of a signature. */
  tolerance_ms?: number | null;
}

/** @experimental */
export type NewIncomingWebhook = IncomingWebhookSettings & { topic: string; verification: Verification; secret: string };
/** @experimental */
export type IncomingWebhookChanges = IncomingWebhookSettings & { topic?: string; secret?: string; previous_secret_ttl_ms?: number };

/** An endpoint at which a provider posts into a topic. Its counts of requests start when the nodes start. @experimental */
export interface IncomingWebhook extends Required<IncomingWebhookSettings> {
  name: string;
  cluster: string;
  topic: string;
  verification: OpenEnum<Verification>;
  /** The path and query to append to the server's public URL. */
  path: string;
  accepted: number;
  repeated_count: number;
  rejected: number;
  last_accepted_at: string | null;
  recent_rejections: { at: string; status: number; code: string; detail: string }[];
}

/** See docs/jobs/schedules.md. @experimental */
export interface NewSchedule {
  topic: string;
  /** Five fields: minute, hour, day of the month, month and day of the week. */
  cron: string;
  /** An IANA name, such as `Europe/Berlin`. Default: `UTC`. */
  time_zone?: string;
  key?: string | null;
  /** The JSON value of each event. */
  value: unknown;
  /** No name may start with `ottla-`. A change replaces all headers. */
  headers?: Record<string, string> | null;
}

/** @experimental */
export type ScheduleChanges = Partial<NewSchedule> & { paused?: boolean };

/** An event that a schedule has published. @experimental */
export interface ScheduledEvent extends Position {
  /** The time that it stands for, or the time of a manual run. */
  scheduled_at: string;
  /** The number of earlier times that it also stands for. */
  missed: number;
}

/** Its `key`, `value` and `headers` are null unless the caller owns it or may consume the topic. @experimental */
export interface Schedule extends Required<NewSchedule> {
  name: string;
  cluster: string;
  paused: boolean;
  owner: string;
  /** Whether the caller may change, run and delete it. */
  may_manage: boolean;
  /** The next three times. Empty while it is paused. */
  next_times: string[];
  last_event: ScheduledEvent | null;
  /** Why it cannot publish. */
  error: string | null;
}

/** The result of applying a manifest. @experimental */
export interface ManifestChanges {
  changes: {
    action: OpenEnum<'create' | 'update'>;
    kind: OpenEnum<'topic' | 'queue' | 'webhook' | 'incoming_webhook' | 'schedule' | 'schema'>;
    name: string;
    fields: { name: string; before: string | null; after: string | null; data_loss: boolean }[];
  }[];
  unchanged: number;
}
