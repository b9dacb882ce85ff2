package io.ottla.platform.result;

/** The reasons why a service can reject a request. */
public enum ErrorCode {
  INVALID_REQUEST(false),
  FORBIDDEN(false),
  CLUSTER_REQUIRED(false),
  CLUSTER_NOT_FOUND(false),
  CLUSTER_EXISTS(false),
  CLUSTER_DAMAGED(false),
  LOG_DIRECTORY_IN_USE(false),
  PORT_IN_USE(false),
  TOO_MANY_CLUSTERS(false),
  NOT_ENOUGH_NODES(false),
  NODE_NOT_FOUND(false),
  NODE_IN_USE(false),
  BROKER_NOT_FOUND(false),
  BROKER_FAILED(false),
  COMPRESSION_UNAVAILABLE(false),
  TOPIC_NOT_FOUND(false),
  TOPIC_EXISTS(false),
  TOPIC_COMPACTED(false),
  DELAY_EXCEEDS_RETENTION(false),
  INTERNAL_TOPIC(false),
  PARTITIONS_CANNOT_SHRINK(false),
  PARTITION_OUT_OF_RANGE(false),
  KEY_REQUIRED(false),
  ID_REUSED(false),
  RECORD_TOO_LARGE(false),
  BATCH_TOO_LARGE(false),
  TOO_MANY_PRODUCERS(true),
  TOO_MANY_CONSUMERS(true),
  TOO_MANY_GROUPS(true),
  TOO_MANY_PARTITIONS(true),
  ASSIGNMENT_TOO_LARGE(false),
  UNKNOWN_PRODUCER(false),
  PRODUCER_EXPIRED(false),
  SEQUENCE_REUSED(false),
  SEQUENCE_TOO_OLD(false),
  NOT_COMMITTED(true),
  NO_LEADER(true),
  OVERLOADED(true),
  DISK_FULL(true),
  OFFSET_OUT_OF_RANGE(false),
  OFFSET_BEYOND_END(false),
  DAMAGED_RECORD(false),
  CONSUMER_NOT_FOUND(false),
  GROUP_NOT_FOUND(false),
  GROUP_ACTIVE(false),
  GROUP_PROTOCOL(false),
  QUEUE_NOT_FOUND(false),
  QUEUE_EXISTS(false),
  TOO_MANY_QUEUES(false),
  TOO_MANY_DELAYED(true),
  TOO_MANY_TRANSACTIONS(true),
  NOT_ASSIGNED(false),
  POSITION_LOST(false),
  /** An earlier request committed the same transaction, so nothing is published. */
  ALREADY_COMMITTED(false),
  /** The transaction's cursor covers no events, or some that are already committed. */
  STALE_CURSOR(false),
  /** The lease that the transaction acknowledges no longer covers all of its events. */
  LEASE_LOST(false),
  /** The transactional id has no open transaction. */
  TRANSACTION_NOT_FOUND(false),
  POLL_SUPERSEDED(false),
  COORDINATOR_CHANGED(true),
  BACKUP_RUNNING(true),
  TRANSACTION_OPEN(true),
  DAMAGED_BACKUP(false),
  NOT_READY(true);

  private final boolean retriable;

  ErrorCode(boolean retriable) {
    this.retriable = retriable;
  }

  /** Returns whether the same request may succeed later. */
  public boolean retriable() {
    return retriable;
  }
}
