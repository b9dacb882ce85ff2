package io.ottla.http.handler.metrics;

import static io.ottla.http.handler.metrics.Metric.Type.COUNTER;
import static io.ottla.http.handler.metrics.Metric.Type.GAUGE;
import static io.ottla.http.handler.metrics.Metric.Type.HISTOGRAM;

import java.util.List;

/**
 * The metrics of Ottla itself. Names follow Prometheus: base units, and {@code _total} for
 * counters.
 */
enum Metric {
  BUILD(GAUGE, "ottla_build_info", "The version of the server. The value is 1.", "version"),
  READY(GAUGE, "ottla_ready", "1 if every group has a leader that appends, else 0."),
  CERTIFICATE_END(
      GAUGE,
      "ottla_certificate_expiry_timestamp_seconds",
      "When the certificate that is shown to clients or to peers ends, in seconds since 1970.",
      "shown_to"),

  REQUESTS(
      COUNTER,
      "ottla_http_requests_total",
      "Answered requests. The route is none if no route has the path and method.",
      "method",
      "route",
      "status"),
  PROBLEMS(COUNTER, "ottla_http_problems_total", "Refused or failed requests.", "code"),
  CONNECTIONS(GAUGE, "ottla_http_connections", "Open connections."),
  STREAMS(GAUGE, "ottla_http_streams", "Open streams of events."),

  QUEUE_EVENTS(
      GAUGE,
      "ottla_queue_events",
      "Events of a queue or webhook that are new, in_flight, waiting or dead.",
      "cluster",
      "queue",
      "state"),
  QUEUE_OLDEST(
      GAUGE,
      "ottla_queue_oldest_seconds",
      "Age of about the oldest unfinished event, by its timestamp.",
      "cluster",
      "queue"),
  QUEUE_OUTCOMES(
      COUNTER,
      "ottla_queue_outcomes_total",
      "Events that were accepted, that failed, or that expired by retention.",
      "cluster",
      "queue",
      "outcome"),

  TRANSACTIONS(
      COUNTER,
      "ottla_transactions_total",
      "Transactions that were committed, aborted, timed_out or fenced.",
      "outcome",
      "protocol"),
  TRANSACTION_TIME(
      HISTOGRAM,
      "ottla_transaction_duration_seconds",
      "Time of transactions over HTTP that were committed."),
  TRANSACTIONS_OPEN(
      GAUGE,
      "ottla_transactions_open",
      "Open transactions of Kafka's clients that this node coordinates.",
      "cluster"),
  TRANSACTION_OLDEST(
      GAUGE,
      "ottla_transaction_oldest_seconds",
      "Age of the oldest open transaction. Readers wait for it.",
      "cluster"),
  PROMISES_OWED(
      GAUGE,
      "ottla_transaction_outbox_pending_bytes",
      "Parts of decided transactions that are not known to be in their partitions.",
      "cluster"),
  PROMISE_OLDEST(
      GAUGE,
      "ottla_transaction_outbox_oldest_seconds",
      "Age of the oldest part that is owed.",
      "cluster"),
  UNSTABLE_EVENTS(
      GAUGE,
      "ottla_unstable_events",
      "Events behind an open transaction, in the partitions that this node leads.",
      "cluster",
      "topic"),

  PRODUCE_TIME(
      HISTOGRAM,
      "ottla_produce_duration_seconds",
      "Time until the outcome of a publish is known. Each piece of an upload counts."),
  COMMIT_TIME(HISTOGRAM, "ottla_commit_duration_seconds", "Time of explicit commits of offsets."),
  POLL_TIME(
      HISTOGRAM,
      "ottla_poll_duration_seconds",
      "Time of consumers' polls, without their wait for events."),

  KAFKA_TIME(
      HISTOGRAM,
      "ottla_kafka_request_duration_seconds",
      "Time until a request of a Kafka client is answered, with its wait for events or members.",
      "api"),
  KAFKA_ERRORS(
      COUNTER,
      "ottla_kafka_errors_total",
      "Answers to Kafka's clients with an error, by one error of each.",
      "api",
      "error"),
  KAFKA_FAILURES(
      COUNTER,
      "ottla_kafka_failed_requests_total",
      "Requests of Kafka's clients that ended their connection.",
      "api"),
  KAFKA_RECEIVED(
      COUNTER, "ottla_kafka_received_bytes_total", "Bytes of Kafka clients' requests.", "api"),
  KAFKA_SENT(
      COUNTER, "ottla_kafka_sent_bytes_total", "Bytes of answers to Kafka's clients.", "api"),
  KAFKA_CONNECTIONS(GAUGE, "ottla_kafka_connections", "Open connections of Kafka's clients."),
  KAFKA_REFUSED(
      COUNTER,
      "ottla_kafka_refused_connections_total",
      "Connections that were closed because their clients sent no request that is allowed."),

  PUBLISHED_EVENTS(
      COUNTER, "ottla_topic_published_events_total", "Committed events.", "cluster", "topic"),
  PUBLISHED_BYTES(
      COUNTER,
      "ottla_topic_published_bytes_total",
      "Keys, values and headers of committed events, uncompressed.",
      "cluster",
      "topic"),
  READ_EVENTS(
      COUNTER, "ottla_topic_read_events_total", "Events read for clients.", "cluster", "topic"),
  READ_BYTES(
      COUNTER,
      "ottla_topic_read_bytes_total",
      "Keys, values and headers of events read for clients, uncompressed.",
      "cluster",
      "topic"),
  TOPIC_DISK(
      GAUGE,
      "ottla_topic_disk_bytes",
      "Segment files of all replicas of a topic.",
      "cluster",
      "topic"),
  LAG(
      GAUGE,
      "ottla_consumer_group_lag_events",
      "Events of a topic that a consumer group has not committed.",
      "cluster",
      "group",
      "topic"),
  LAG_TIME(
      GAUGE,
      "ottla_consumer_group_lag_seconds",
      "The age of the oldest event of a topic that a consumer group has not committed.",
      "cluster",
      "group",
      "topic"),
  IDLE_TIME(
      GAUGE,
      "ottla_consumer_group_idle_seconds",
      "The time since a consumer group of a topic had an active member or committed.",
      "cluster",
      "group",
      "topic"),

  HAS_LEADER(
      GAUGE,
      "ottla_raft_group_has_leader",
      "1 if the group has a leader that accepts entries, else 0. Group 0 has the metadata.",
      "cluster",
      "raft_group"),
  REPLICA_UP(
      GAUGE,
      "ottla_replica_up",
      "1 if the replica takes part in its group, else 0.",
      "cluster",
      "raft_group",
      "broker"),
  REPLICA_LEADS(
      GAUGE,
      "ottla_replica_leader",
      "1 if the replica leads its group, 0 if it follows.",
      "cluster",
      "raft_group",
      "broker"),
  REPLICA_TERM(
      GAUGE,
      "ottla_replica_term",
      "The newest Raft term that the replica has seen.",
      "cluster",
      "raft_group",
      "broker"),
  REPLICA_COMMITTED(
      GAUGE,
      "ottla_replica_committed_index",
      "The last entry that the replica knows to be committed.",
      "cluster",
      "raft_group",
      "broker"),
  REPLICA_APPLIED(
      GAUGE,
      "ottla_replica_applied_index",
      "The last entry that the replica has applied.",
      "cluster",
      "raft_group",
      "broker"),
  REPLICA_LAG(
      GAUGE,
      "ottla_replica_lag_entries",
      "Committed entries of the group that the replica has not applied.",
      "cluster",
      "raft_group",
      "broker"),
  REPLICA_STALLED(
      GAUGE,
      "ottla_replica_stalled",
      "1 if the replica makes no progress, for example on a disk that hangs, else 0.",
      "cluster",
      "raft_group",
      "broker"),
  CHECKPOINT_AGE(
      GAUGE,
      "ottla_replica_checkpoint_age_seconds",
      "Age of the newest checkpoint, 0 if nothing was applied since.",
      "cluster",
      "raft_group",
      "broker"),

  ROUND_REQUESTS(
      HISTOGRAM,
      "ottla_proposal_requests",
      "Requests that were replicated together in one round.",
      "cluster",
      "raft_group"),
  ROUND_BYTES(
      HISTOGRAM, "ottla_proposal_size_bytes", "Size of a round's entry.", "cluster", "raft_group"),
  ROUND_LINGER(
      HISTOGRAM,
      "ottla_proposal_linger_seconds",
      "Time for which a round waited for more requests.",
      "cluster",
      "raft_group"),
  ROUND_TIME(
      HISTOGRAM,
      "ottla_proposal_commit_seconds",
      "Time from the submission of a round to its outcome.",
      "cluster",
      "raft_group"),

  NODE_UP(GAUGE, "ottla_node_up", "1 if the other node answers, else 0.", "node"),
  NODE_LEADS(
      GAUGE,
      "ottla_node_leader",
      "1 if the node leads the deployment, as far as this one knows, else 0.",
      "node"),
  NODE_CLOCK(
      GAUGE,
      "ottla_node_clock_ahead_seconds",
      "How far the other node's clock is ahead of this one's, or behind if negative.",
      "node"),
  NODE_RECEIVED(
      COUNTER,
      "ottla_node_received_bytes_total",
      "Bytes from other nodes' brokers, mostly entries to be replicated."),
  NODE_SENT(
      COUNTER,
      "ottla_node_sent_bytes_total",
      "Bytes that other nodes have asked for, mostly copies for replicas that are rebuilt."),
  PASSED_TIME(
      HISTOGRAM,
      "ottla_forwarded_request_duration_seconds",
      "Time until the leading node begins to answer a request that this one has passed on."),
  PASSED_FAILURES(
      COUNTER,
      "ottla_forwarded_request_failures_total",
      "Requests to pass on that no node has answered."),

  FSYNC_TIME(
      HISTOGRAM,
      "ottla_fsync_duration_seconds",
      "Time to force a file: journal is the journals of all groups, other is all other files.",
      "files"),
  DISK_FREE(
      GAUGE,
      "ottla_disk_free_bytes",
      "Space that the server may still use on the disk.",
      "data_directory"),
  DISK_RESERVE(
      GAUGE,
      "ottla_disk_reserve_bytes",
      "Free space below which publishing is refused.",
      "data_directory"),

  BROKER_UP(GAUGE, "ottla_broker_up", "1 if the broker runs, else 0.", "cluster", "broker"),
  REBUILDS(
      COUNTER,
      "ottla_broker_rebuilds_total",
      "Rebuilds of replicas that have begun since the broker's start.",
      "cluster",
      "broker"),
  REBUILDING(
      GAUGE,
      "ottla_broker_rebuilding_replicas",
      "Replicas of the broker that are being rebuilt now.",
      "cluster",
      "broker"),
  EXPIRED(
      COUNTER,
      "ottla_retention_expired_events_total",
      "Events that were removed because they exceeded their retention.",
      "cluster"),
  COMPACTIONS(
      COUNTER,
      "ottla_compaction_passes_total",
      "Passes over compacted partitions that found closed segments to clean.",
      "cluster"),
  COMPACTED_BYTES(
      COUNTER,
      "ottla_compaction_removed_bytes_total",
      "Bytes that compaction has removed from the leader's segments.",
      "cluster"),
  SCRUBBED_BYTES(
      COUNTER,
      "ottla_scrub_read_bytes_total",
      "Bytes that the scrubber has read and checked.",
      "cluster"),
  DAMAGED(
      COUNTER,
      "ottla_scrub_damaged_ranges_total",
      "Damaged ranges that the scrubber has found, again in each round.",
      "cluster"),
  REPAIRED(
      COUNTER,
      "ottla_scrub_repaired_ranges_total",
      "Damaged ranges that were repaired from another replica.",
      "cluster");

  /** The types of Prometheus that are used here. */
  enum Type {
    COUNTER,
    GAUGE,
    HISTOGRAM
  }

  private final Type type;
  private final String fullName;
  private final String help;

  @SuppressWarnings("ImmutableEnumChecker") // List.of makes lists that never change
  private final List<String> labels;

  Metric(Type type, String fullName, String help, String... labels) {
    this.type = type;
    this.fullName = fullName;
    this.help = help;
    this.labels = List.of(labels);
  }

  Type type() {
    return type;
  }

  /** The name as Prometheus shows it, with its suffix. */
  String fullName() {
    return fullName;
  }

  String help() {
    return help;
  }

  List<String> labels() {
    return labels;
  }
}
