package io.ottla.kafka.server;

import io.ottla.security.authorization.Action;
import io.ottla.security.authorization.Permissions;
import java.util.Optional;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/**
 * The right that a caller needs to use an API at all. The route of HTTP that does the same needs
 * the same right. The handler checks the names in the request. Immutable.
 *
 * @param action the action that the caller must be allowed to do on anything; empty if anybody may
 *     use the API
 * @param refusal the error for callers without this right
 */
record ApiPermission(Optional<Action> action, Errors refusal) {
  /** Returns what an API needs. An API that is not listed here cannot be served. */
  static ApiPermission of(ApiKeys key) {
    return switch (key) {
      case API_VERSIONS, SASL_HANDSHAKE, SASL_AUTHENTICATE ->
          new ApiPermission(Optional.empty(), Errors.NONE);
      // Their answers are always the same, and tell nothing about the cluster.
      case DESCRIBE_ACLS, CREATE_ACLS, DELETE_ACLS, LIST_PARTITION_REASSIGNMENTS ->
          new ApiPermission(Optional.empty(), Errors.NONE);
      case METADATA,
          DESCRIBE_TOPIC_PARTITIONS,
          DESCRIBE_PRODUCERS,
          LIST_OFFSETS,
          OFFSET_FOR_LEADER_EPOCH ->
          needs(Action.DESCRIBE, Errors.TOPIC_AUTHORIZATION_FAILED);
      case DESCRIBE_CLUSTER, DESCRIBE_CONFIGS, DESCRIBE_LOG_DIRS ->
          needs(Action.DESCRIBE, Errors.CLUSTER_AUTHORIZATION_FAILED);
      case FIND_COORDINATOR,
          DESCRIBE_GROUPS,
          LIST_GROUPS,
          CONSUMER_GROUP_DESCRIBE,
          SHARE_GROUP_DESCRIBE,
          DESCRIBE_SHARE_GROUP_OFFSETS,
          OFFSET_FETCH ->
          needs(Action.DESCRIBE, Errors.GROUP_AUTHORIZATION_FAILED);
      case FETCH -> needs(Action.CONSUME, Errors.TOPIC_AUTHORIZATION_FAILED);
      case JOIN_GROUP,
          SYNC_GROUP,
          HEARTBEAT,
          CONSUMER_GROUP_HEARTBEAT,
          LEAVE_GROUP,
          SHARE_GROUP_HEARTBEAT,
          SHARE_FETCH,
          SHARE_ACKNOWLEDGE,
          OFFSET_COMMIT,
          TXN_OFFSET_COMMIT,
          OFFSET_DELETE ->
          needs(Action.CONSUME, Errors.GROUP_AUTHORIZATION_FAILED);
      case ADD_PARTITIONS_TO_TXN, ADD_OFFSETS_TO_TXN, END_TXN ->
          needs(Action.PRODUCE, Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
      case LIST_TRANSACTIONS, DESCRIBE_TRANSACTIONS ->
          needs(Action.DESCRIBE, Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
      case PRODUCE -> needs(Action.PRODUCE, Errors.TOPIC_AUTHORIZATION_FAILED);
      case INIT_PRODUCER_ID -> needs(Action.PRODUCE, Errors.CLUSTER_AUTHORIZATION_FAILED);
      case DELETE_GROUPS, ALTER_SHARE_GROUP_OFFSETS, DELETE_SHARE_GROUP_OFFSETS ->
          needs(Action.OPERATE, Errors.GROUP_AUTHORIZATION_FAILED);
      case CREATE_TOPICS,
          DELETE_TOPICS,
          CREATE_PARTITIONS,
          DELETE_RECORDS,
          ALTER_CONFIGS,
          INCREMENTAL_ALTER_CONFIGS ->
          needs(Action.OPERATE, Errors.TOPIC_AUTHORIZATION_FAILED);
      default -> throw new IllegalArgumentException("nobody has said who may use " + key);
    };
  }

  private static ApiPermission needs(Action action, Errors refusal) {
    return new ApiPermission(Optional.of(action), refusal);
  }

  /** Returns whether these rights are enough. */
  boolean isIn(Permissions rights) {
    return action.map(rights::allows).orElse(true);
  }
}
