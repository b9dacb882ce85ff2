package io.ottla.http.handler.metrics;

import static io.ottla.http.handler.metrics.MetricType.COUNTER;
import static io.ottla.http.handler.metrics.MetricType.GAUGE;
import static io.ottla.http.handler.metrics.MetricType.HISTOGRAM;

import java.util.List;

/**
 * All Ottla-specific metrics. Names follow Prometheus conventions: base units, and a {@code _total}
 * suffix for counters. A help text begins with the stability level, as in Kubernetes. A metric has
 * one unit, and a label has one meaning.
 */
public enum Metric {
  FEATURE_LEVEL(GAUGE, "ottla_feature_level", "[stable] The feature level of the deployment."),
  AVAILABLE_FEATURE_LEVEL(
      GAUGE,
      "ottla_feature_level_available",
      "[stable] The highest feature level that all nodes are known to support."),
  BUILD(
      GAUGE,
      "ottla_build_info",
      "[stable] Always 1, with the server version as a label.",
      "version"),
  READY(GAUGE, "ottla_ready", "[stable] 1 if GET /health/ready succeeds, else 0."),
  HEALTH_PROBLEMS(
      GAUGE,
      "ottla_problems",
      "[experimental] Entries of GET /problems, from the controller or a node that reaches none.",
      "code",
      "severity",
      "cluster",
      "type",
      "name"),
  SAFE_MODE(GAUGE, "ottla_safe_mode", "[experimental] 1 if this server runs in safe mode, else 0."),
  CERTIFICATE_EXPIRY(
      GAUGE,
      "ottla_certificate_expiry_timestamp_seconds",
      "[stable] Expiry of the certificate shown to clients or peers, in seconds since the epoch.",
      "presented_to"),

  REQUESTS(
      COUNTER,
      "ottla_http_requests_total",
      "[stable] HTTP requests handled. The route is none if no route matched the method and path.",
      "method",
      "route",
      "status"),
  PROBLEMS(
      COUNTER,
      "ottla_http_problems_total",
      "[stable] Rejected or failed HTTP requests, by error code.",
      "code"),
  CONNECTIONS(GAUGE, "ottla_http_connections", "[stable] Open HTTP connections."),
  STREAMS(GAUGE, "ottla_http_streams", "[stable] Open event streams."),

  WEBHOOK_STATE(
      GAUGE,
      "ottla_webhook_state",
      "[stable] 1 for the current state of a webhook on this node: sending, throttled, down,"
          + " suspended or paused. For (other), the number of webhooks in that state.",
      "cluster",
      "queue",
      "state"),
  SCHEMA_VERSIONS(
      GAUGE,
      "ottla_schema_versions",
      "[stable] Versions in the schema registry, by state: live or deleted.",
      "cluster",
      "state"),
  SCHEMA_VIOLATIONS(
      COUNTER,
      "ottla_schema_violations_total",
      "[stable] Requests and Kafka record batches that a validating topic has rejected.",
      "cluster",
      "topic"),
  INCOMING_WEBHOOK_REQUESTS(
      COUNTER,
      "ottla_incoming_webhook_requests_total",
      "[stable] Requests to an incoming webhook, by outcome: accepted, repeated or rejected.",
      "cluster",
      "webhook",
      "outcome"),
  WEBHOOK_REQUESTS(
      COUNTER,
      "ottla_webhook_requests_total",
      "[stable] Webhook requests, by outcome: accepted, cancelled, rejected, throttled, unavailable"
          + " or gone.",
      "outcome"),
  WEBHOOK_REQUESTS_IN_FLIGHT(
      GAUGE,
      "ottla_webhook_requests_in_flight",
      "[experimental] Running webhook requests, in the pools responsive, large and slow.",
      "pool"),
  WEBHOOKS_WAITING(
      GAUGE,
      "ottla_webhooks_waiting",
      "[experimental] Webhooks with due events that wait for the capacity of a pool.",
      "pool"),
  WEBHOOKS_ACTIVE(
      GAUGE,
      "ottla_webhooks_active",
      "[experimental] Webhooks that have a running request or a pending event on this node."),
  QUEUE_EVENTS(
      GAUGE,
      "ottla_queue_events",
      "[stable] Events of a queue or webhook that are ready, in_flight, scheduled, retrying,"
          + " blocked, unscanned or dead.",
      "cluster",
      "queue",
      "state"),
  QUEUE_OLDEST(
      GAUGE,
      "ottla_queue_oldest_seconds",
      "[stable] Longest time for which a job has been due and not in flight, or 0.",
      "cluster",
      "queue"),
  QUEUE_AVAILABLE(
      GAUGE,
      "ottla_queue_available_jobs",
      "[experimental] Jobs that workers could take now, including due retries. 0 while paused.",
      "cluster",
      "queue"),
  QUEUE_RATE_LIMIT(
      GAUGE,
      "ottla_queue_rate_limit_per_second",
      "[experimental] The deliveries per second that a queue's rate limit allows, if it has one.",
      "cluster",
      "queue"),
  QUEUE_MAX_IN_FLIGHT(
      GAUGE,
      "ottla_queue_max_in_flight",
      "[experimental] The jobs that a queue may have in flight, if it has such a limit.",
      "cluster",
      "queue"),
  QUEUE_THROTTLED(
      GAUGE,
      "ottla_queue_throttled",
      "[experimental] 1 while due jobs wait, by cause: rate_limit, max_in_flight or hold.",
      "cluster",
      "queue",
      "cause"),
  QUEUE_OUTCOMES(
      COUNTER,
      "ottla_queue_outcomes_total",
      "[stable] Queue events by outcome: accepted, filtered, filter_error, failed, cancelled,"
          + " discarded, expired (removed from the topic unfinished), aborted (part of an aborted"
          + " transaction) or dropped (a dead letter, at the queue_state limit).",
      "cluster",
      "queue",
      "outcome"),

  TRANSACTIONS(
      COUNTER,
      "ottla_transactions_total",
      "[stable] Completed transactions, by outcome: committed, aborted, timed_out or fenced.",
      "outcome",
      "protocol"),
  TRANSACTION_TIME(
      HISTOGRAM,
      "ottla_transaction_duration_seconds",
      "[stable] Latency of committed HTTP transactions."),
  TRANSACTIONS_OPEN(
      GAUGE,
      "ottla_transactions_open",
      "[stable] Open Kafka transactions coordinated by this node.",
      "cluster"),
  TRANSACTION_OLDEST(
      GAUGE,
      "ottla_transaction_oldest_seconds",
      "[stable] Age of the oldest open transaction, which holds back the last stable offset.",
      "cluster"),
  OUTBOX_PENDING_BYTES(
      GAUGE,
      "ottla_transaction_outbox_pending_bytes",
      "[experimental] Bytes written by committed transactions and not yet confirmed as applied to"
          + " their partitions.",
      "cluster"),
  OUTBOX_OLDEST(
      GAUGE,
      "ottla_transaction_outbox_oldest_seconds",
      "[experimental] Age of the oldest write of a committed transaction not yet confirmed as"
          + " applied to its partition.",
      "cluster"),
  STATE_USED_BYTES(
      GAUGE,
      "ottla_state_used_bytes",
      "[experimental] Replicated state per replica, for the kinds that are limited by size.",
      "cluster",
      "raft_group",
      "kind"),
  STATE_LIMIT_BYTES(
      GAUGE,
      "ottla_state_limit_bytes",
      "[experimental] Limit on the size of one kind of replicated state.",
      "cluster",
      "raft_group",
      "kind"),
  STATE_USED_ENTRIES(
      GAUGE,
      "ottla_state_used_entries",
      "[experimental] Replicated state, for the kinds that are limited by number.",
      "cluster",
      "raft_group",
      "kind"),
  STATE_LIMIT_ENTRIES(
      GAUGE,
      "ottla_state_limit_entries",
      "[experimental] Limit on the number of entries of one kind of replicated state.",
      "cluster",
      "raft_group",
      "kind"),
  STATE_REJECTIONS(
      COUNTER,
      "ottla_state_rejections_total",
      "[experimental] Requests rejected at a limit on replicated state.",
      "cluster",
      "kind"),
  UNSTABLE_EVENTS(
      GAUGE,
      "ottla_unstable_events",
      "[experimental] Events past the last stable offset, in partitions that this node leads.",
      "cluster",
      "topic"),

  PUBLISH_TIME(
      HISTOGRAM,
      "ottla_publish_duration_seconds",
      "[stable] Publish latency. Each chunk of an upload is a separate sample."),
  OFFSET_COMMIT_TIME(
      HISTOGRAM,
      "ottla_offset_commit_duration_seconds",
      "[stable] Latency of explicit offset commits."),
  POLL_TIME(
      HISTOGRAM,
      "ottla_poll_duration_seconds",
      "[experimental] Latency of consumer polls, excluding time spent waiting for events."),
  FILTER_EVALUATIONS(
      COUNTER,
      "ottla_filter_evaluations_total",
      "[experimental] Events that the filters of reads, streams and searches have evaluated.",
      "outcome"),

  KAFKA_TIME(
      HISTOGRAM,
      "ottla_kafka_request_duration_seconds",
      "[stable] Kafka request latency, including time spent waiting for events or group members.",
      "api"),
  KAFKA_ERRORS(
      COUNTER,
      "ottla_kafka_errors_total",
      "[stable] Kafka responses that contain an error. Each is counted under one error only.",
      "api",
      "error"),
  KAFKA_FAILURES(
      COUNTER,
      "ottla_kafka_failed_requests_total",
      "[stable] Kafka requests that caused their connection to be closed.",
      "api"),
  KAFKA_RECEIVED(
      COUNTER,
      "ottla_kafka_received_bytes_total",
      "[stable] Request bytes received from Kafka clients.",
      "api"),
  KAFKA_SENT(
      COUNTER,
      "ottla_kafka_sent_bytes_total",
      "[stable] Response bytes sent to Kafka clients.",
      "api"),
  KAFKA_CONNECTIONS(GAUGE, "ottla_kafka_connections", "[stable] Open Kafka client connections."),
  KAFKA_REJECTED(
      COUNTER,
      "ottla_kafka_rejected_connections_total",
      "[stable] Kafka connections closed because of an invalid or disallowed request."),

  PUBLISHED_EVENTS(
      COUNTER,
      "ottla_topic_published_events_total",
      "[stable] Events committed to the topic.",
      "cluster",
      "topic"),
  PUBLISHED_BYTES(
      COUNTER,
      "ottla_topic_published_bytes_total",
      "[stable] Uncompressed size of the keys, values and headers of committed events.",
      "cluster",
      "topic"),
  SKIPPED_EVENTS(
      COUNTER,
      "ottla_topic_skipped_events_total",
      "[stable] Invalid events that uploads with on_error=skip have skipped.",
      "cluster",
      "topic"),
  READ_EVENTS(
      COUNTER,
      "ottla_topic_read_events_total",
      "[stable] Events read by clients.",
      "cluster",
      "topic"),
  READ_BYTES(
      COUNTER,
      "ottla_topic_read_bytes_total",
      "[stable] Uncompressed size of the keys, values and headers of events read by clients.",
      "cluster",
      "topic"),
  TOPIC_DISK(
      GAUGE,
      "ottla_topic_disk_bytes",
      "[stable] Size of the topic's segment files and event ids across all replicas.",
      "cluster",
      "topic"),
  LAG(
      GAUGE,
      "ottla_consumer_group_lag_events",
      "[stable] Events in the topic past the consumer group's committed offsets.",
      "cluster",
      "group",
      "topic"),
  LAG_TIME(
      GAUGE,
      "ottla_consumer_group_lag_seconds",
      "[stable] Longest time for which a stored event has awaited the consumer group's commit.",
      "cluster",
      "group",
      "topic"),
  IDLE_TIME(
      GAUGE,
      "ottla_consumer_group_idle_seconds",
      "[stable] Time since the consumer group last had an active member or committed an offset.",
      "cluster",
      "group",
      "topic"),

  HAS_LEADER(
      GAUGE,
      "ottla_raft_group_has_leader",
      "[experimental] 1 if the Raft group has a leader that accepts writes, else 0. Group 0 is the"
          + " metadata group.",
      "cluster",
      "raft_group"),
  REPLICA_UP(
      GAUGE,
      "ottla_replica_up",
      "[internal] 1 if the replica is participating in its Raft group, else 0.",
      "cluster",
      "raft_group",
      "broker"),
  REPLICA_IS_LEADER(
      GAUGE,
      "ottla_replica_leader",
      "[internal] 1 if the replica is the leader of its Raft group, else 0.",
      "cluster",
      "raft_group",
      "broker"),
  REPLICA_TERM(
      GAUGE,
      "ottla_replica_term",
      "[internal] Current Raft term of the replica.",
      "cluster",
      "raft_group",
      "broker"),
  REPLICA_COMMITTED(
      GAUGE,
      "ottla_replica_committed_index",
      "[internal] Raft commit index of the replica.",
      "cluster",
      "raft_group",
      "broker"),
  REPLICA_APPLIED(
      GAUGE,
      "ottla_replica_applied_index",
      "[internal] Index of the last Raft entry applied by the replica.",
      "cluster",
      "raft_group",
      "broker"),
  REPLICA_LAG(
      GAUGE,
      "ottla_replica_lag_entries",
      "[internal] Committed Raft entries that the replica has not yet applied.",
      "cluster",
      "raft_group",
      "broker"),
  REPLICA_STALLED(
      GAUGE,
      "ottla_replica_stalled",
      "[internal] 1 if the replica makes no progress, for example because of a hung disk, else 0.",
      "cluster",
      "raft_group",
      "broker"),
  CHECKPOINT_OVERDUE(
      GAUGE,
      "ottla_replica_checkpoint_overdue_seconds",
      "[internal] Time by which the next checkpoint is late, or 0.",
      "cluster",
      "raft_group",
      "broker"),

  PROPOSAL_REQUESTS(
      HISTOGRAM,
      "ottla_proposal_requests",
      "[internal] Requests batched into one Raft proposal.",
      "cluster",
      "raft_group"),
  PROPOSAL_BYTES(
      HISTOGRAM,
      "ottla_proposal_size_bytes",
      "[internal] Size of a Raft proposal.",
      "cluster",
      "raft_group"),
  PROPOSAL_LINGER(
      HISTOGRAM,
      "ottla_proposal_linger_seconds",
      "[internal] Time that a proposal waited for more requests.",
      "cluster",
      "raft_group"),
  PROPOSAL_TIME(
      HISTOGRAM,
      "ottla_proposal_commit_seconds",
      "[internal] Time from submitting a proposal to receiving its result.",
      "cluster",
      "raft_group"),

  NODE_UP(GAUGE, "ottla_node_up", "[stable] 1 if the peer node is reachable, else 0.", "node"),
  NODE_IS_CONTROLLER(
      GAUGE,
      "ottla_node_controller",
      "[experimental] 1 if the node is the controller in this node's view, else 0.",
      "node"),
  CONTROLLER_REACHABLE(
      GAUGE,
      "ottla_controller_reachable",
      "[stable] 1 if this node is or can reach the controller, else 0. Administration needs it."),
  NODE_VIEW_AGE(
      GAUGE,
      "ottla_node_view_age_seconds",
      "[experimental] Time since this node last found its view of the deployment to be current."),
  NODE_VOTER_IN_SYNC(
      GAUGE,
      "ottla_node_voter_in_sync",
      "[experimental] 1 if the node's controller quorum voter is running and in sync, else 0. Only"
          + " for voters.",
      "node"),
  NODE_CLOCK_SKEW(
      GAUGE,
      "ottla_node_clock_ahead_seconds",
      "[experimental] Offset of the peer's clock from this node's. Positive if the peer is ahead.",
      "node"),
  NODE_RECEIVED(
      COUNTER,
      "ottla_node_received_bytes_total",
      "[experimental] Bytes received from brokers on other nodes, mainly replicated entries."),
  NODE_REQUESTS(
      COUNTER,
      "ottla_node_requests_total",
      "[internal] Requests from other nodes, except node heartbeats and forwarded HTTP requests.",
      "kind"),
  NODE_SENT(
      COUNTER,
      "ottla_node_sent_bytes_total",
      "[experimental] Bytes sent in response to other nodes, mainly data for replica rebuilds."),
  NODE_DRAINING(
      GAUGE,
      "ottla_node_draining",
      "[experimental] 1 if the node is draining or drained, else 0.",
      "node"),
  NODE_UNUSED(
      GAUGE,
      "ottla_node_unused",
      "[experimental] 1 if the node gets no brokers unless an operator acts. Always 0 except on the"
          + " controller.",
      "node"),
  NODE_MOVES(
      GAUGE,
      "ottla_node_moves",
      "[experimental] Brokers that are being moved away from the node.",
      "node"),
  NODE_MOVES_WAITING(
      GAUGE,
      "ottla_node_moves_waiting",
      "[experimental] Brokers and voters that should be moved but cannot. Always 0 except on the"
          + " controller.",
      "reason"),
  FORWARDED_TIME(
      HISTOGRAM,
      "ottla_forwarded_request_duration_seconds",
      "[experimental] Time until the response to a forwarded request starts to arrive."),
  FORWARDED_FAILURES(
      COUNTER,
      "ottla_forwarded_request_failures_total",
      "[experimental] Requests that could not be forwarded or received no response."),

  FSYNC_TIME(
      HISTOGRAM,
      "ottla_fsync_duration_seconds",
      "[experimental] Fsync latency. The files label is journal for Raft journals and other for all"
          + " other files.",
      "files"),
  DISK_FREE(
      GAUGE,
      "ottla_disk_free_bytes",
      "[stable] Disk space available to the server.",
      "data_directory"),
  DISK_RESERVE(
      GAUGE,
      "ottla_disk_reserve_bytes",
      "[stable] Free space threshold below which publishing is rejected.",
      "data_directory"),

  BROKER_UP(
      GAUGE,
      "ottla_broker_up",
      "[stable] 1 if the broker is running, else 0.",
      "cluster",
      "broker"),
  REBUILDS(
      COUNTER,
      "ottla_broker_rebuilds_total",
      "[experimental] Replica rebuilds started since the broker started.",
      "cluster",
      "broker"),
  REBUILDING(
      GAUGE,
      "ottla_broker_rebuilding_replicas",
      "[experimental] Replicas on the broker that are currently being rebuilt.",
      "cluster",
      "broker"),
  REBUILDS_WAITING(
      GAUGE,
      "ottla_broker_rebuilds_waiting_for_space",
      "[experimental] Replica rebuilds on the broker that are stopped at the disk reserve.",
      "cluster",
      "broker"),
  COPY_FETCHED(
      COUNTER,
      "ottla_copy_fetched_bytes_total",
      "[internal] Bytes that rebuilds and reassignments have fetched from other brokers.",
      "cluster"),
  COPY_REUSED(
      COUNTER,
      "ottla_copy_reused_bytes_total",
      "[internal] Bytes that rebuilds and reassignments have found locally and not fetched.",
      "cluster"),
  EXPIRED_EVENTS(
      COUNTER,
      "ottla_retention_expired_events_total",
      "[stable] Events deleted by retention.",
      "cluster"),
  BACKUP_LAG(
      GAUGE,
      "ottla_backup_lag_seconds",
      "[stable] Age of the oldest change that no restore point contains, or 0.",
      "cluster"),
  BACKUP_FAILING(
      GAUGE,
      "ottla_backup_failing",
      "[stable] 1 if the latest restore point, snapshot or garbage collection failed, else 0.",
      "cluster"),
  BACKUP_FENCED(
      GAUGE,
      "ottla_backup_fenced",
      "[experimental] 1 if the backup stopped as the bucket does not match the cluster, else 0.",
      "cluster"),
  BACKUP_DAMAGED_OBJECTS(
      GAUGE,
      "ottla_backup_damaged_objects",
      "[experimental] Objects that restore points need, and that were found missing or corrupt.",
      "cluster"),
  BACKUP_SCRUB_AGE(
      GAUGE,
      "ottla_backup_scrub_age_seconds",
      "[experimental] Time since all objects of the backup were last verified, or since the cluster"
          + " was created.",
      "cluster"),
  BACKUP_ERASURE_OVERDUE(
      GAUGE,
      "ottla_backup_erasure_overdue",
      "[experimental] 1 if a backup of this name keeps deleted events beyond their deadline, or for"
          + " a previous lease holder, else 0. Up to ten minutes old.",
      "cluster"),
  BACKUP_BARRIER_TIME(
      HISTOGRAM,
      "ottla_backup_barrier_seconds",
      "[experimental] Time for which writes were paused to determine a restore point.",
      "cluster"),
  BUCKET_REQUESTS(
      COUNTER,
      "ottla_bucket_requests_total",
      "[experimental] Requests to the bucket, without retries. The operations are create, get, list"
          + " and delete.",
      "operation"),
  BUCKET_ERRORS(
      COUNTER,
      "ottla_bucket_errors_total",
      "[experimental] Requests to the bucket that failed despite retries.",
      "operation"),
  BUCKET_BYTES(
      COUNTER,
      "ottla_bucket_transferred_bytes_total",
      "[experimental] Bytes of objects sent to or received from the bucket.",
      "operation"),
  ERASURE_OVERDUE(
      GAUGE,
      "ottla_erasure_overdue_seconds",
      "[experimental] Time by which a step of erasing deleted events has missed the erasure"
          + " deadline, or 0. The steps are journal, segment and compaction.",
      "cluster",
      "step"),
  COMPACTIONS(
      COUNTER,
      "ottla_compaction_passes_total",
      "[experimental] Compaction passes that found closed segments to clean.",
      "cluster"),
  COMPACTED_BYTES(
      COUNTER,
      "ottla_compaction_removed_bytes_total",
      "[experimental] Bytes removed from the leader's segments by compaction.",
      "cluster"),
  TIERING_CACHE_SIZE(
      GAUGE,
      "ottla_tiering_cache_bytes",
      "[experimental] Size of the disk cache of offloaded segments."),
  TIERING_CACHE_READS(
      COUNTER,
      "ottla_tiering_cache_reads_total",
      "[experimental] Reads of offloaded data from the cache (hit), or with a download (miss).",
      "outcome"),
  TIERING_DOWNLOADED(
      COUNTER,
      "ottla_tiering_downloaded_bytes_total",
      "[experimental] Bytes downloaded into the cache of offloaded segments."),
  KEY_INDEX_BYTES(
      GAUGE,
      "ottla_key_index_bytes",
      "[experimental] Size of this node's index of keys and job ids.",
      "cluster"),
  KEY_INDEX_PENDING(
      GAUGE,
      "ottla_key_index_pending_partitions",
      "[experimental] Partitions in which a gap that a reader has met is being indexed.",
      "cluster"),
  KEY_INDEX_SKIPPED_OFFSETS(
      COUNTER,
      "ottla_key_index_skipped_offsets_total",
      "[experimental] Offsets that lookups in the key index have ruled out.",
      "cluster"),
  SCRUBBED_BYTES(
      COUNTER,
      "ottla_scrub_read_bytes_total",
      "[experimental] Bytes read and verified by the scrubber.",
      "cluster"),
  SCRUB_AGE(
      GAUGE,
      "ottla_scrub_age_seconds",
      "[experimental] Time since the last complete scrub of a local broker ended, for the broker"
          + " where it is longest.",
      "cluster"),
  CORRUPT_RANGES(
      COUNTER,
      "ottla_scrub_damaged_ranges_total",
      "[experimental] Corrupt ranges found by the scrubber. Unrepaired ranges are counted again on"
          + " every pass.",
      "cluster"),
  REPAIRED_RANGES(
      COUNTER,
      "ottla_scrub_repaired_ranges_total",
      "[experimental] Corrupt ranges repaired from another replica.",
      "cluster");

  private final MetricType type;
  private final String fullName;
  private final String help;

  @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable
  private final List<String> labels;

  Metric(MetricType type, String fullName, String help, String... labels) {
    this.type = type;
    this.fullName = fullName;
    this.help = help;
    this.labels = List.of(labels);
  }

  public MetricType type() {
    return type;
  }

  /** Returns the exposed name, including its suffix. */
  public String fullName() {
    return fullName;
  }

  public String help() {
    return help;
  }

  public List<String> labels() {
    return labels;
  }
}
