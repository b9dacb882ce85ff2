package io.ottla.kafka.request;

import io.ottla.platform.result.ErrorCode;
import org.apache.kafka.common.protocol.Errors;

/**
 * Maps service error codes to Kafka errors. A retriable Kafka error is used only where the same
 * request may succeed later.
 */
public final class ErrorCodes {
  private ErrorCodes() {}

  /**
   * Returns the default Kafka error for a code. The produce, fetch and group handlers use their own
   * errors where the client must find another broker.
   */
  public static Errors of(ErrorCode code) {
    return switch (code) {
      case INVALID_REQUEST, CLUSTER_REQUIRED, LOG_DIRECTORY_IN_USE, PORT_IN_USE, DAMAGED_BACKUP ->
          Errors.INVALID_REQUEST;
      case INCOMING_WEBHOOK_NOT_FOUND, INCOMING_WEBHOOK_EXISTS, TOO_MANY_INCOMING_WEBHOOKS ->
          Errors.INVALID_REQUEST;
      case FORBIDDEN -> Errors.TOPIC_AUTHORIZATION_FAILED;
      case TOPIC_NOT_FOUND, PARTITION_OUT_OF_RANGE, CLUSTER_NOT_FOUND ->
          Errors.UNKNOWN_TOPIC_OR_PARTITION;
      case TOPIC_EXISTS, CLUSTER_EXISTS -> Errors.TOPIC_ALREADY_EXISTS;
      case INTERNAL_TOPIC -> Errors.INVALID_TOPIC_EXCEPTION;
      case PARTITIONS_CANNOT_SHRINK -> Errors.INVALID_PARTITIONS;
      case DATA_LOSS_NOT_ALLOWED -> Errors.POLICY_VIOLATION;
      case KEY_REQUIRED, ID_REUSED -> Errors.INVALID_RECORD;
      case RECORD_TOO_LARGE, BATCH_TOO_LARGE -> Errors.MESSAGE_TOO_LARGE;
      case COMPRESSION_UNAVAILABLE -> Errors.UNSUPPORTED_COMPRESSION_TYPE;
      case OFFSET_OUT_OF_RANGE, OFFSET_BEYOND_END -> Errors.OFFSET_OUT_OF_RANGE;
      case DAMAGED_RECORD -> Errors.CORRUPT_MESSAGE;
      case DISK_FULL, BROKER_FAILED, CLUSTER_DAMAGED -> Errors.KAFKA_STORAGE_ERROR;
      case BUCKET_UNAVAILABLE -> Errors.KAFKA_STORAGE_ERROR;
      case NO_BUCKET, BACKUP_NOT_FOUND, BACKUP_FENCED, RESTORE_FAILED -> Errors.INVALID_REQUEST;
      case BACKUP_IN_USE -> Errors.INVALID_REQUEST;
      case NO_LEADER -> Errors.NOT_LEADER_OR_FOLLOWER;
      case NODE_CALL_FAILED, NOT_COMMITTED, NOT_READY, OVERLOADED -> Errors.REQUEST_TIMED_OUT;
      case BACKUP_RUNNING, TRANSACTION_OPEN -> Errors.REQUEST_TIMED_OUT;
      case COORDINATOR_CHANGED -> Errors.NOT_COORDINATOR;
      case GROUP_NOT_FOUND, QUEUE_NOT_FOUND -> Errors.GROUP_ID_NOT_FOUND;
      case JOB_NOT_FOUND, JOB_NOT_WAITING -> Errors.INVALID_RECORD_STATE;
      case GROUP_ACTIVE -> Errors.NON_EMPTY_GROUP;
      case GROUP_PROTOCOL, QUEUE_EXISTS -> Errors.INCONSISTENT_GROUP_PROTOCOL;
      case CONSUMER_NOT_FOUND, NOT_ASSIGNED, POSITION_LOST, POLL_SUPERSEDED ->
          Errors.UNKNOWN_MEMBER_ID;
      case TOO_MANY_PRODUCERS,
          TOO_MANY_CONSUMERS,
          TOO_MANY_GROUPS,
          TOO_MANY_PARTITIONS,
          TOO_MANY_CLUSTERS,
          TOO_MANY_QUEUES,
          TOO_MANY_DELAYED,
          TOO_MANY_TRANSACTIONS,
          ASSIGNMENT_TOO_LARGE,
          DELAY_EXCEEDS_RETENTION,
          TOPIC_COMPACTED ->
          Errors.POLICY_VIOLATION;
      case UNKNOWN_PRODUCER, PRODUCER_EXPIRED, SEQUENCE_TOO_OLD -> Errors.UNKNOWN_PRODUCER_ID;
      case ALREADY_COMMITTED, STALE_CURSOR, LEASE_LOST, TRANSACTION_NOT_FOUND ->
          Errors.INVALID_TXN_STATE;
      case SEQUENCE_REUSED -> Errors.OUT_OF_ORDER_SEQUENCE_NUMBER;
      case INVALID_FILTER, FILTER_DIFFERS -> Errors.INVALID_REQUEST;
      case INVALID_FEATURE_LEVEL -> Errors.INVALID_UPDATE_VERSION;
      case NOT_ENOUGH_NODES,
          ID_WINDOW_WOULD_SHRINK,
          NODE_NOT_FOUND,
          NODE_IN_USE,
          RECOVERY_REJECTED,
          BROKER_NOT_FOUND ->
          Errors.BROKER_NOT_AVAILABLE;
    };
  }
}
