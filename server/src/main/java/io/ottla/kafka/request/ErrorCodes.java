package io.ottla.kafka.request;

import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maps service error codes to Kafka errors. A retriable Kafka error is used only where the same
 * request may succeed later.
 */
public final class ErrorCodes {
  private static final Logger LOG = LoggerFactory.getLogger(ErrorCodes.class);

  private ErrorCodes() {}

  /** Logs why a change needs force, for a response that has no field for a message. */
  public static void logRefusal(ServiceError error) {
    error
        .plan()
        .ifPresent(plan ->
            LOG.warn(
                "refused to {}: cluster={} reason={}",
                plan.action(),
                plan.cluster().orElse(""),
                error.detail()));
  }

  /**
   * Returns the error of ListGroups and ListTransactions. Clients repeat both only after {@code
   * COORDINATOR_LOAD_IN_PROGRESS}.
   */
  public static Errors ofListing(ErrorCode code) {
    return code.retriable() ? Errors.COORDINATOR_LOAD_IN_PROGRESS : of(code);
  }

  /**
   * Returns the default Kafka error for a code. The produce, fetch and group handlers use their own
   * errors where the client must find another broker.
   */
  public static Errors of(ErrorCode code) {
    return switch (code) {
      case INVALID_REQUEST, CLUSTER_REQUIRED, LOG_DIRECTORY_IN_USE, PORT_IN_USE, DAMAGED_BACKUP ->
          Errors.INVALID_REQUEST;
      case SUBJECT_NOT_FOUND, SCHEMA_VERSION_NOT_FOUND, SCHEMA_NOT_FOUND -> Errors.INVALID_CONFIG;
      case INVALID_SCHEMA, INCOMPATIBLE_SCHEMA, SCHEMA_CHANGE_NOT_ALLOWED -> Errors.INVALID_CONFIG;
      case SCHEMA_SOFT_DELETED, SCHEMA_NOT_SOFT_DELETED, SCHEMA_IN_USE -> Errors.INVALID_REQUEST;
      case INCOMING_WEBHOOK_NOT_FOUND, INCOMING_WEBHOOK_EXISTS, TOO_MANY_INCOMING_WEBHOOKS ->
          Errors.INVALID_REQUEST;
      case SCHEDULE_NOT_FOUND, SCHEDULE_EXISTS, TOO_MANY_SCHEDULES -> Errors.INVALID_REQUEST;
      case FORBIDDEN -> Errors.TOPIC_AUTHORIZATION_FAILED;
      case TOPIC_NOT_FOUND, PARTITION_OUT_OF_RANGE, CLUSTER_NOT_FOUND ->
          Errors.UNKNOWN_TOPIC_OR_PARTITION;
      case TOPIC_EXISTS, CLUSTER_EXISTS -> Errors.TOPIC_ALREADY_EXISTS;
      case INTERNAL_TOPIC -> Errors.INVALID_TOPIC_EXCEPTION;
      case PARTITIONS_CANNOT_SHRINK -> Errors.INVALID_PARTITIONS;
      case DATA_LOSS_NOT_ALLOWED -> Errors.POLICY_VIOLATION;
      case KEY_REQUIRED, SCHEMA_VIOLATION, ID_REUSED -> Errors.INVALID_RECORD;
      case RECORD_TOO_LARGE, BATCH_TOO_LARGE -> Errors.MESSAGE_TOO_LARGE;
      case COMPRESSION_UNAVAILABLE -> Errors.UNSUPPORTED_COMPRESSION_TYPE;
      case OFFSET_OUT_OF_RANGE, OFFSET_BEYOND_END -> Errors.OFFSET_OUT_OF_RANGE;
      case DAMAGED_RECORD -> Errors.CORRUPT_MESSAGE;
      case DISK_FULL, BROKER_FAILED, CLUSTER_DAMAGED -> Errors.KAFKA_STORAGE_ERROR;
      case BUCKET_UNAVAILABLE -> Errors.KAFKA_STORAGE_ERROR;
      case NO_BUCKET, BACKUP_NOT_FOUND, BACKUP_FENCED, RESTORE_FAILED -> Errors.INVALID_REQUEST;
      case BACKUP_IN_USE, ERASURE_NOT_FOUND, TOO_MANY_ERASURES -> Errors.INVALID_REQUEST;
      case NO_LEADER -> Errors.NOT_LEADER_OR_FOLLOWER;
      case NODE_CALL_FAILED, NOT_COMMITTED, NOT_READY, OVERLOADED -> Errors.REQUEST_TIMED_OUT;
      case BACKUP_RUNNING, TRANSACTION_OPEN -> Errors.REQUEST_TIMED_OUT;
      case COORDINATOR_CHANGED -> Errors.NOT_COORDINATOR;
      case GROUP_NOT_FOUND, QUEUE_NOT_FOUND -> Errors.GROUP_ID_NOT_FOUND;
      case JOB_NOT_FOUND, JOB_NOT_WAITING -> Errors.INVALID_RECORD_STATE;
      case GROUP_ACTIVE -> Errors.NON_EMPTY_GROUP;
      case GROUP_PROTOCOL, QUEUE_EXISTS -> Errors.INCONSISTENT_GROUP_PROTOCOL;
      case CONSUMER_NOT_FOUND, NOT_ASSIGNED, POSITION_LOST, NOT_BLOCKED, POLL_SUPERSEDED ->
          Errors.UNKNOWN_MEMBER_ID;
      case TOO_MANY_PRODUCERS, TOO_MANY_CONSUMERS, TOO_MANY_GROUPS, TOO_MANY_TRANSACTIONS ->
          Errors.POLICY_VIOLATION;
      case TOO_MANY_PARTITIONS, TOO_MANY_CLUSTERS, TOO_MANY_QUEUES -> Errors.POLICY_VIOLATION;
      case TOO_MANY_DELAYED, TOO_MANY_IDS, TOO_MANY_SEGMENTS -> Errors.POLICY_VIOLATION;
      case TOO_MANY_SCHEMAS, ASSIGNMENT_TOO_LARGE, TOPIC_COMPACTED -> Errors.POLICY_VIOLATION;
      case UNKNOWN_PRODUCER, PRODUCER_EXPIRED, SEQUENCE_TOO_OLD -> Errors.UNKNOWN_PRODUCER_ID;
      case STALE_CURSOR, LEASE_LOST, EVENTS_LOST, TRANSACTION_NOT_FOUND -> Errors.INVALID_TXN_STATE;
      case SEQUENCE_REUSED -> Errors.OUT_OF_ORDER_SEQUENCE_NUMBER;
      case INVALID_FILTER, FILTER_DIFFERS -> Errors.INVALID_REQUEST;
      case INVALID_FEATURE_LEVEL -> Errors.INVALID_UPDATE_VERSION;
      case NOT_ENOUGH_NODES, NODE_NOT_FOUND, NODE_IN_USE -> Errors.BROKER_NOT_AVAILABLE;
      case RECOVERY_REJECTED, BROKER_NOT_FOUND -> Errors.BROKER_NOT_AVAILABLE;
      default -> Errors.UNKNOWN_SERVER_ERROR; // the codes that only the HTTP API has
    };
  }
}
