/**
 * @fileoverview Types for the parts of the API responses that the console uses; see `openapi.yaml`. Only the type checker reads this file.
 * @externs
 */

/** @typedef {{id: number, host: string, port: number, state: string, directory: string, reason: (string|undefined)}} */
var Broker;

/** @typedef {{node: number, path: string, since: string, size_bytes: number, reason: string}} */
var QuarantinedDirectory;

/**
 * @typedef {{cluster_id: string, name: string, num_brokers: number, replication_factor: number, durability: string,
 *   backup: ({state: string, lag_ms: number, damaged_objects: number, checked_at: ?string, has_error: boolean}|undefined),
 *   retention_ms: number, brokers: !Array<Broker>, quarantined: (!Array<QuarantinedDirectory>|undefined)}}
 */
var ClusterDocument;

/**
 * @typedef {{name: string, id: string, state: string, oldest_restore_point: ?string, newest_restore_point: ?string, lag_ms: ?number,
 *   error: ?string, checked_at: ?string, damage: ?Array<!DamagedObject>, erasure_warning: ?string}}
 */
var BackupEntry;

/** @typedef {{holder: string, state: string, local: boolean, expires_at: string}} */
var BackupLease;

/** @typedef {{object: string, topic: ?string, partition: ?number, first_offset: ?number, last_offset: ?number, reason: string}} */
var DamagedObject;

/** @typedef {{cluster: string, name: string, topic_id: string, deleted_at: string, recreated: boolean}} */
var DeletedTopic;

/** @typedef {{lost_events: ?number, lost_jobs: ?number}} */
var RestoreLoss;

/** @typedef {{bucket: string, error: ?string, clusters: !Array<!BackupEntry>, deleted_topics: (!Array<!DeletedTopic>|undefined)}} */
var BackupListing;

/** @typedef {{state: string, phase: string, done_bytes: number, total_bytes: number, error: ?string}} */
var RestoreStatusDocument;

/**
 * @typedef {{time: string, topics: !Array<string>, groups: number, restored_queues: (!Array<string>|undefined),
 *   continued_queues: (!Array<string>|undefined), missing_queues: (!Array<string>|undefined)}}
 */
var RestoredTopics;

/** @typedef {{log_directory: string, name: (string|undefined), state: string, reason: (string|undefined)}} */
var OfflineCluster;

/** @typedef {{level: number, available_level: number, nodes: !Array<{id: number, version: ?string}>}} */
var FeaturesDocument;

/**
 * @typedef {{id: number, url: string, state: string, controller: boolean, self: boolean, voter: boolean, voter_in_sync: boolean, draining: boolean, zone: string,
 *   brokers: !Array<{size_bytes: number}>, unused: ?{detail: string, commands: !Array<string>}}}
 */
var NodeDocument;

/** @typedef {{survivors: !Array<number>, lost: !Array<number>, voters: !Array<number>, warnings: !Array<string>}} */
var QuorumRecoveryDocument;

/** @typedef {{cluster: ?string, broker: ?number, from: number, to: number, percent: number}} */
var ReassignmentDocument;

/** @typedef {{node: number, cluster: ?string, broker: ?number, reason: string, detail: string}} */
var WaitingMove;

/**
 * @typedef {{broker: number, directory: string, start_offset: number, end_offset: number, size_bytes: number, remote_bytes: number,
 *   id_bytes: number}}
 */
var Replica;

/** @typedef {{broker: number, state: string, lag: ?number}} */
var ReplicaState;

/**
 * @typedef {{partition: number, leader: ?number, replicas: !Array<number>, start_offset: number, end_offset: number,
 *   last_stable_offset: number, unavailable: (!Array<{first_offset: number, last_offset: number}>|undefined),
 *   replica_details: !Array<Replica>, replica_states: !Array<ReplicaState>}}
 */
var Partition;

/**
 * @typedef {{topic_id: string, name: string, cluster: string, internal: boolean, partitions: number, retention_ms: number,
 *   retention_bytes: number, segment_bytes: number, compression: string, cleanup_policy: string,
 *   max_record_bytes: number, timestamp_type: string, replication_factor: ?number, configs: !Object<string, string>,
 *   schema_validation: string, min_id_window_ms: number, id_window_ms: ?number, id_bytes: number, created_at: string,
 *   partition_details: !Array<Partition>}}
 */
var TopicDocument;

/**
 * @typedef {{topic_id: string, name: string, cluster: string, internal: boolean, partitions: number, events: number,
 *   size_bytes: number, id_bytes: number, lag: ?number, cleanup_policy: string, retention_ms: number,
 *   published_per_second: ?number, read_per_second: ?number}}
 */
var TopicSummary;

/** @typedef {{name: string, value: (string|undefined), value_base64: (string|undefined)}} */
var EventHeader;

/**
 * An event whose `value` is raw JSON text.
 *
 * @typedef {{topic: string, partition: number, offset: number, uid: string, timestamp: number,
 *   key: (?string|undefined), key_base64: (string|undefined), key_schema_id: (number|undefined), is_key_json: (boolean|undefined),
 *   value: (string|undefined), value_text: (string|undefined), value_base64: (string|undefined), headers: (Object<string, string>|undefined),
 *   header_list: (!Array<EventHeader>|undefined), schema_id: (number|undefined),
 *   decode_error: (string|undefined)}}
 */
var EventDocument;

/**
 * @typedef {{events: !Array<EventDocument>, cursor: (string|undefined), next_cursor: ?string, scanned_events: number,
 *   remaining_events: number,
 *   next_offset: number, end_offset: number, last_stable_offset: number, topic_id: (string|undefined),
 *   skipped: (!Array<SkippedRange>|undefined), filter_errors: (number|undefined), scan_limit_reached: (boolean|undefined)}}
 */
var EventsResponse;

/** @typedef {{first_offset: number, last_offset: number, count: number, error: ({code: string}|undefined)}} */
var PublishedPartition;

/** @typedef {{committed: boolean, count: number, partitions: Object<string, PublishedPartition>}} */
var PublishResponse;

/** @typedef {{topic: string, partition: number, from: number, to: number}} */
var SkippedRange;

/** @typedef {{since: string, until: string, bucket_ms: number, counts: !Array<number>}} */
var VolumeDocument;

/**
 * @typedef {{until: string, interval_ms: number, published_events: !Array<?number>, published_bytes: !Array<?number>,
 *   read_events: !Array<?number>, read_bytes: !Array<?number>, lag: !Array<?number>}}
 */
var HistoryDocument;

/**
 * One sample of `GET /metrics`.
 *
 * @typedef {{name: string, value: number,
 *   labels: {data_directory: (string|undefined), broker: (string|undefined), cluster: (string|undefined), raft_group: (string|undefined)}}}
 */
var MetricLine;

/**
 * @typedef {{group: string, cluster: string, state: string, active_members: number, lag: ?number, lag_ms: ?number, recent_lags: !Array<number>,
 *   idle_ms: number, topics: !Array<string>}}
 */
var GroupSummary;

/**
 * @typedef {{member_id: string, active: boolean, client_id: ?string, address: ?string, last_seen_at: string,
 *   assignment: !Array<{topic: string, partition: number}>, revoking: !Array<{topic: string, partition: number}>}}
 */
var MemberDocument;

/**
 * @typedef {{topic: string, partition: number, consumer_id: ?number, position: ?number, committed: ?number, end_offset: number,
 *   last_stable_offset: number, lag: ?number,
 *   failure: ?{offset: number, error: ?string, count: number, first_at: string, last_at: string}}}
 */
var GroupPartition;

/**
 * @typedef {{group: string, cluster: string, state: string, generation: number, lag: ?number, members: !Array<MemberDocument>,
 *   partitions: !Array<GroupPartition>}}
 */
var GroupDocument;

/** @typedef {{id: string, name: string, role: ?string, grants: !Array<string>, expires_at: ?string}} */
var TokenDocument;

/** @typedef {{producer_id: number, name: string, owner: string, cluster: string, created_at: string}} */
var ProducerDocument;

/**
 * @typedef {{member_id: string, consumer_id: ?number, group: string, cluster: string, protocol: string, client_id: ?string,
 *   address: ?string, active: boolean, last_seen_at: string, topics: !Array<string>, partitions: number, owner: ?string}}
 */
var ConsumerSummary;

/**
 * @typedef {{time: string, outcome: string, operation: string, cluster: string, resource: string, fields: !Object<string, string>,
 *   error: string, caller: string, method: string, path: string}}
 */
var AuditEntry;

/**
 * @typedef {{code: (string|undefined), detail: (string|undefined), retriable: (boolean|undefined), reasons: (!Array<string>|undefined),
 *   status: (number|undefined), field: (string|undefined), end_offset: (number|undefined), plan: (!Plan|undefined)}}
 */
var ProblemDocument;

/**
 * @typedef {{cluster: ?string, consequences: !Array<{kind: string, count: number, message: string, needs_force: boolean}>,
 *   needs_force: boolean, confirmation: string}}
 */
var Plan;

/** @typedef {{partition: number, committed: ?number, from: number, to: number, start_offset: number, end_offset: number}} */
var OffsetMove;

/**
 * The combined fields of list responses and of several small responses.
 *
 * @typedef {{clusters: !Array<!ClusterDocument>, offline: (!Array<!OfflineCluster>|undefined), nodes: !Array<!NodeDocument>,
 *   moves: !Array<!ReassignmentDocument>,
 *   waiting: !Array<!WaitingMove>,
 *   other_topics: (!Array<{cluster: string, name: string}>|undefined),
 *   topics: !Array<!TopicSummary>, groups: !Array<!GroupSummary>, tokens: !Array<!TokenDocument>,
 *   consumers: !Array<!ConsumerSummary>, producers: !Array<!ProducerDocument>, entries: !Array<!AuditEntry>, name: ?string,
 *   authentication: string, owner: string, permissions: !Array<string>, may: !Object<string, boolean>, token: string,
 *   warnings: (!Array<string>|undefined)}}
 */
var Lists;

/**
 * @typedef {{ready: number, in_flight: number, scheduled: number, retrying: number, blocked: number, unscanned: number, dead: number,
 *   accepted: number, cancelled: number, discarded: number, filtered: number, expired: number, dropped: number,
 *   filter_errors: number, stalled: boolean, oldest_at: ?string}}
 */
var QueueCounts;

/**
 * A queue, which also has the fields of `QueueCounts`.
 *
 * @typedef {{name: string, cluster: string, topics: !Array<string>, paused: boolean, webhook: boolean, status: string, filter: ?string,
 *   order: string, lease_ms: number, time_limit_ms: number, max_deliveries: number, retry_backoff_ms: number,
 *   retry_backoff_max_ms: number, last_worker_at: ?string, by_topic: !Object<string, QueueCounts>,
 *   rate_limit: ?{jobs: number, per_ms: number}, max_in_flight: ?number, priorities: !Object<string, number>, fair: boolean,
 *   max_per_key: ?number, throttled_by: ?string, held_until: ?string,
 *   blocked_keys: !Array<{blocked: number}>, blocked_by: !Array<{deliveries: number, due_at: ?string}>,
 *   recent_failures: !Array<{at: string, reason: string}>}}
 */
var QueueDocument;

/** @typedef {{until: string, interval_ms: number, accepted: !Array<?number>, failed: !Array<?number>}} */
var ThroughputDocument;

/**
 * A job, which also has the fields of `EventDocument`.
 *
 * @typedef {{state: string, outcome: (string|undefined), delivery: number, due_at: ?string, lease_expires_at: ?string, last_error: ?string,
 *   history: !Array<{at: string, type: string, delivery: number, reason: ?string}>}}
 */
var JobDocument;

/** @typedef {{at: string, succeeded: boolean, status: number, duration_ms: number, test: boolean, id: ?string, response: ?string, error: ?string}} */
var AttemptDocument;

/** @typedef {{attempts: !Array<AttemptDocument>, next: ?string}} */
var AttemptList;

/**
 * An outgoing webhook, which also has the fields of `QueueDocument`.
 *
 * @typedef {{state: string, url: ?string, secret: ?string, headers: ?Object<string, string>, ca_certificate: ?string, restricted: boolean,
 *   strict_filter: boolean,
 *   forward_headers: !Array<string>, logged_attempts: number, success_rate: ?number, last_attempt: ?AttemptDocument}}
 */
var WebhookDocument;

/**
 * @typedef {{webhooks: !Array<WebhookDocument>, total: number, next: ?string,
 *   summary: ?{conditions: !Object<string, number>, backlog: number, lag_by_topic: !Object<string, number>}}}
 */
var WebhookPage;

/**
 * @typedef {{name: string, cluster: string, topic: string, topic_exists: boolean, path: string, verification: string, id_from: ?string,
 *   signature_header: ?string, signature_encoding: ?string,
 *   key_from: ?string, keep_headers: !Array<string>, tolerance_ms: ?number, previous_secret_expires_at: ?string, accepted: number,
 *   repeated_count: number, rejected: number, last_accepted_at: ?string,
 *   recent_rejections: !Array<{at: string, status: number, code: string, detail: string}>}}
 */
var IncomingWebhookDocument;

/**
 * @typedef {{subject: string, version: number, id: number, schemaType: (string|undefined), schema: string,
 *   references: (!Array<{name: string, subject: string, version: number}>|undefined)}}
 */
var SchemaVersion;

/** @typedef {{compatibilityLevel: string}} */
var SubjectConfig;

/** @typedef {{count: number, rejections: !Array<{at: string, protocol: string, principal: ?string, detail: string}>}} */
var RejectedValues;

/** @typedef {{incoming_webhooks: !Array<IncomingWebhookDocument>}} */
var IncomingWebhookList;

/**
 * A schedule, which also has the `key`, `value` and `headers` of `EventDocument`.
 *
 * @typedef {{name: string, cluster: string, cron: string, time_zone: string, topic: string, paused: boolean, owner: string,
 *   next_times: !Array<string>, error: ?string,
 *   last_event: ?{topic: string, partition: number, offset: number, scheduled_at: string, missed: number}}}
 */
var ScheduleDocument;

/** @typedef {{schedules: !Array<!ScheduleDocument>}} */
var ScheduleList;

/** @typedef {{queues: !Array<QueueDocument>}} */
var QueueList;

/** @typedef {{transactional_id: string, since: string, partitions: !Array<{topic: string}>}} */
var OpenTransaction;

/**
 * @typedef {{kind: string, evicts: boolean, remedy: string, usage: {unit: string, used: number, limit: number},
 *   largest_holders: !Array<{name: string, used: number}>}}
 */
var LimitDocument;

/** @typedef {{limits: !Array<!LimitDocument>, unavailable_raft_groups: !Array<?>}} */
var LimitList;

/**
 * @typedef {{id: string, state: string, requested_at: string, key_count: number, erased_events: number, cancelled_jobs: number,
 *   remaining_offsets: ?number, waiting: !Array<{partition: number, reason: string}>}}
 */
var ErasureDocument;

/** @typedef {{erasures: !Array<!ErasureDocument>}} */
var ErasureList;

/** @typedef {{key: (string|undefined), key_base64: (string|undefined)}} */
var StoredKey;

/**
 * @typedef {{code: string, severity: string, resource: {type: string, cluster: ?string, name: string}, summary: string, since: ?string,
 *   remedy: string, command: ?string}}
 */
var HealthProblem;

/**
 * @typedef {{node: number, directory: string, total_bytes: number, free_bytes: number, reserve_bytes: number, event_bytes: number,
 *   journal_bytes: number, checkpoint_bytes: number, other_bytes: number, largest_topics: !Array<?>}}
 */
var DiskUsage;

/** @typedef {{disks: !Array<!DiskUsage>, unavailable_nodes: !Array<number>}} */
var DiskList;
