package io.ottla.platform.result;

/** The reasons why a request can be rejected. */
public enum ErrorCode {
  INVALID_REQUEST(Category.MALFORMED, false),
  FORBIDDEN(Category.NOT_PERMITTED, false),
  CLUSTER_REQUIRED(Category.MALFORMED, false),
  CLUSTER_NOT_FOUND(Category.NOT_FOUND, false),
  CLUSTER_EXISTS(Category.CONFLICT, false),
  CLUSTER_DAMAGED(Category.CORRUPTION, false),
  LOG_DIRECTORY_IN_USE(Category.CONFLICT, false),
  PORT_IN_USE(Category.CONFLICT, false),
  TOO_MANY_CLUSTERS(Category.LIMIT_REACHED, false),
  INVALID_FEATURE_LEVEL(Category.UNPROCESSABLE, false),
  NOT_ENOUGH_NODES(Category.UNPROCESSABLE, false),
  NODE_NOT_FOUND(Category.NOT_FOUND, false),
  NODE_IN_USE(Category.CONFLICT, false),
  RECOVERY_REJECTED(Category.CONFLICT, false),
  BROKER_NOT_FOUND(Category.NOT_FOUND, false),
  BROKER_FAILED(Category.CONFLICT, false),
  COMPRESSION_UNAVAILABLE(Category.UNPROCESSABLE, false),
  TOPIC_NOT_FOUND(Category.NOT_FOUND, false),
  TOPIC_EXISTS(Category.CONFLICT, false),
  TOPIC_COMPACTED(Category.UNPROCESSABLE, false),
  INTERNAL_TOPIC(Category.NOT_PERMITTED, false),
  PARTITIONS_CANNOT_SHRINK(Category.UNPROCESSABLE, false),
  /** A change can delete data or unfinished jobs, and the request does not allow that. */
  DATA_LOSS_NOT_ALLOWED(Category.CONFLICT, false),
  PARTITION_OUT_OF_RANGE(Category.UNPROCESSABLE, false),
  KEY_REQUIRED(Category.UNPROCESSABLE, false),
  /** A value does not match the schema that its topic requires. */
  SCHEMA_VIOLATION(Category.UNPROCESSABLE, false),
  /** A filter is malformed, too long or outside the supported subset of CEL. */
  INVALID_FILTER(Category.UNPROCESSABLE, false),
  ID_REUSED(Category.UNPROCESSABLE, false),
  RECORD_TOO_LARGE(Category.TOO_LARGE, false),
  BATCH_TOO_LARGE(Category.TOO_LARGE, false),
  TOO_MANY_PRODUCERS(Category.LIMIT_REACHED, true),
  TOO_MANY_CONSUMERS(Category.LIMIT_REACHED, true),
  TOO_MANY_GROUPS(Category.LIMIT_REACHED, true),
  TOO_MANY_PARTITIONS(Category.LIMIT_REACHED, false),
  ASSIGNMENT_TOO_LARGE(Category.UNPROCESSABLE, false),
  UNKNOWN_PRODUCER(Category.CONFLICT, false),
  PRODUCER_EXPIRED(Category.CONFLICT, false),
  SEQUENCE_REUSED(Category.CONFLICT, false),
  SEQUENCE_TOO_OLD(Category.CONFLICT, false),
  /** A repeated transaction had committed, but a restore or recovery may have lost its events. */
  EVENTS_LOST(Category.CONFLICT, false),
  NOT_COMMITTED(Category.UNAVAILABLE, true),
  NO_LEADER(Category.UNAVAILABLE, true),
  /** A request to another node failed, although that node may be running. */
  NODE_CALL_FAILED(Category.UNAVAILABLE, true),
  OVERLOADED(Category.UNAVAILABLE, true),
  DISK_FULL(Category.NO_DISK_SPACE, true),
  OFFSET_OUT_OF_RANGE(Category.DELETED, false),
  OFFSET_BEYOND_END(Category.UNPROCESSABLE, false),
  DAMAGED_RECORD(Category.CORRUPTION, false),
  CONSUMER_NOT_FOUND(Category.NOT_FOUND, false),
  GROUP_NOT_FOUND(Category.NOT_FOUND, false),
  GROUP_ACTIVE(Category.CONFLICT, false),
  GROUP_PROTOCOL(Category.CONFLICT, false),
  /** A consumer's filter differs from its stored one, or from that of its group's members. */
  FILTER_DIFFERS(Category.CONFLICT, false),
  QUEUE_NOT_FOUND(Category.NOT_FOUND, false),
  QUEUE_EXISTS(Category.CONFLICT, false),
  /** The queue has no unfinished or dead job with that id or position. */
  JOB_NOT_FOUND(Category.NOT_FOUND, false),
  /** The job cannot be changed, because it is in flight or has no attempts left. */
  JOB_NOT_WAITING(Category.CONFLICT, false),
  TOO_MANY_QUEUES(Category.LIMIT_REACHED, false),
  INCOMING_WEBHOOK_NOT_FOUND(Category.NOT_FOUND, false),
  INCOMING_WEBHOOK_EXISTS(Category.CONFLICT, false),
  TOO_MANY_INCOMING_WEBHOOKS(Category.LIMIT_REACHED, false),
  SCHEDULE_NOT_FOUND(Category.NOT_FOUND, false),
  SCHEDULE_EXISTS(Category.CONFLICT, false),
  TOO_MANY_SCHEDULES(Category.LIMIT_REACHED, false),
  SUBJECT_NOT_FOUND(Category.NOT_FOUND, false),
  SCHEMA_VERSION_NOT_FOUND(Category.NOT_FOUND, false),
  SCHEMA_NOT_FOUND(Category.NOT_FOUND, false),
  /** A soft deletion is repeated. Like the next code, it is a 404 in Confluent's API. */
  SCHEMA_SOFT_DELETED(Category.NOT_FOUND, false),
  /** A permanent deletion was not preceded by a soft one. */
  SCHEMA_NOT_SOFT_DELETED(Category.NOT_FOUND, false),
  INVALID_SCHEMA(Category.UNPROCESSABLE, false),
  INCOMPATIBLE_SCHEMA(Category.CONFLICT, false),
  /** Another schema or a validating topic depends on the version that is to be deleted. */
  SCHEMA_IN_USE(Category.UNPROCESSABLE, false),
  /** The subject's mode forbids the change, or an import would overwrite another schema. */
  SCHEMA_CHANGE_NOT_ALLOWED(Category.UNPROCESSABLE, false),
  TOO_MANY_SCHEMAS(Category.LIMIT_REACHED, false),
  ERASURE_NOT_FOUND(Category.NOT_FOUND, false),
  TOO_MANY_ERASURES(Category.LIMIT_REACHED, false),
  TOO_MANY_DELAYED(Category.LIMIT_REACHED, true),
  /** At feature level 1, the memory is full of ids or keys that are within their window. */
  TOO_MANY_IDS(Category.LIMIT_REACHED, true),
  TOO_MANY_SEGMENTS(Category.LIMIT_REACHED, true),
  TOO_MANY_TRANSACTIONS(Category.LIMIT_REACHED, true),
  NOT_ASSIGNED(Category.CONFLICT, false),
  POSITION_LOST(Category.CONFLICT, false),
  /** The event is not the one at which a consumer group is blocked. */
  NOT_BLOCKED(Category.CONFLICT, false),
  /** The transaction's cursor covers no events, or some that are already committed. */
  STALE_CURSOR(Category.CONFLICT, false),
  /** The lease that the transaction acknowledges no longer covers all of its events. */
  LEASE_LOST(Category.CONFLICT, false),
  /** The transactional id has no open transaction. */
  TRANSACTION_NOT_FOUND(Category.NOT_FOUND, false),
  /** Retriable, because the newer poll may be an attempt that the client has abandoned. */
  POLL_SUPERSEDED(Category.CONFLICT, true),
  COORDINATOR_CHANGED(Category.UNAVAILABLE, true),
  BACKUP_RUNNING(Category.LIMIT_REACHED, true),
  TRANSACTION_OPEN(Category.CONFLICT, true),
  DAMAGED_BACKUP(Category.UNPROCESSABLE, false),
  /** The request needs the {@code bucket} setting. */
  NO_BUCKET(Category.CONFLICT, false),
  /** The object store is unreachable, rejects the request, or lacks an object. */
  BUCKET_UNAVAILABLE(Category.UNAVAILABLE, true),
  /** The bucket has no such cluster or restore point. */
  BACKUP_NOT_FOUND(Category.NOT_FOUND, false),
  /** Another server writes the cluster's backup. */
  BACKUP_FENCED(Category.CONFLICT, false),
  /** A backup has an unsupported format, or the local disk failed during its replay. */
  RESTORE_FAILED(Category.CONFLICT, false),
  /** A backup cannot be deleted, because a cluster may depend on it. */
  BACKUP_IN_USE(Category.CONFLICT, false),
  NOT_READY(Category.UNAVAILABLE, true),

  // Only in HTTP: the request line and the headers.
  /** The request violates the HTTP protocol. */
  BAD_REQUEST(Category.MALFORMED, false),
  HTTP_VERSION_NOT_SUPPORTED(Category.MALFORMED, false),
  URI_TOO_LONG(Category.TOO_LARGE, false),
  HEADERS_TOO_LARGE(Category.TOO_LARGE, false),
  ROUTE_NOT_FOUND(Category.NOT_FOUND, false),
  METHOD_NOT_ALLOWED(Category.MALFORMED, false),
  NOT_ACCEPTABLE(Category.MALFORMED, false),

  // Only in HTTP: the body.
  UNSUPPORTED_MEDIA_TYPE(Category.MALFORMED, false),
  UNSUPPORTED_ENCODING(Category.MALFORMED, false),
  UNSUPPORTED_TRANSFER_ENCODING(Category.MALFORMED, false),
  INVALID_DEFLATE(Category.MALFORMED, false),
  INVALID_GZIP(Category.MALFORMED, false),
  INVALID_ZSTD(Category.MALFORMED, false),
  BODY_INCOMPLETE(Category.MALFORMED, false),
  BODY_TOO_LARGE(Category.TOO_LARGE, false),
  /** The client took too long to send the request. */
  REQUEST_TIMEOUT(Category.MALFORMED, false),

  // Only in HTTP: security and limits.
  TLS_REQUIRED(Category.MALFORMED, false),
  UNAUTHENTICATED(Category.NOT_AUTHENTICATED, false),
  /** A request to an incoming webhook fails its verification. */
  INVALID_SIGNATURE(Category.NOT_AUTHENTICATED, false),
  FORBIDDEN_ORIGIN(Category.NOT_PERMITTED, false),
  RATE_LIMITED(Category.LIMIT_REACHED, true),
  TOO_MANY_CONNECTIONS(Category.LIMIT_REACHED, true),
  TOO_MANY_STREAMS(Category.LIMIT_REACHED, true),

  // Only in HTTP: the handlers.
  TOKEN_NOT_FOUND(Category.NOT_FOUND, false),
  TOKEN_EXISTS(Category.CONFLICT, false),
  TOO_MANY_TOKENS(Category.LIMIT_REACHED, false),
  /** A token is revoked, but some nodes have not stored the change. */
  REVOCATION_INCOMPLETE(Category.UNAVAILABLE, true),
  /** A subject of the schema registry has no value of its own for a setting. */
  SETTING_INHERITED(Category.NOT_FOUND, false),
  INTERNAL_ERROR(Category.INTERNAL, false);

  /** The classes of errors, for protocols that have a status as well as an error code. */
  public enum Category {
    /** The request is invalid in itself. */
    MALFORMED,
    /** The request has no valid credentials. */
    NOT_AUTHENTICATED,
    /** The principal may not make the request. */
    NOT_PERMITTED,
    /** An object that the request names does not exist. */
    NOT_FOUND,
    /** The request conflicts with the current state of an object. */
    CONFLICT,
    /** The requested records are no longer in the log. */
    DELETED,
    /** The request exceeds a size limit. */
    TOO_LARGE,
    /** The request is well-formed, but its values cannot be applied. */
    UNPROCESSABLE,
    /** A limit on the number of objects or operations is reached. */
    LIMIT_REACHED,
    /** Stored data is corrupt or missing. */
    CORRUPTION,
    /** The server failed unexpectedly. */
    INTERNAL,
    /** The server cannot handle the request at present. */
    UNAVAILABLE,
    /** Free disk space is below the reserve. */
    NO_DISK_SPACE
  }

  private final Category category;
  private final boolean retriable;

  ErrorCode(Category category, boolean retriable) {
    this.category = category;
    this.retriable = retriable;
  }

  public Category category() {
    return category;
  }

  /** Returns whether the same request may succeed later, without an operator. */
  public boolean retriable() {
    return retriable;
  }
}
