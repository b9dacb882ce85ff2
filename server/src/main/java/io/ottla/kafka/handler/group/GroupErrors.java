package io.ottla.kafka.handler.group;

import io.ottla.kafka.request.ErrorCodes;
import io.ottla.kafka.request.ListenerBroker;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.state.group.classic.KafkaGroupError;
import io.ottla.state.group.classic.KafkaGroupReply;
import java.util.Optional;
import org.apache.kafka.common.protocol.Errors;

/**
 * Maps group errors to Kafka errors. The choice of error determines whether a client rediscovers
 * the coordinator, rejoins the group or fails.
 */
public final class GroupErrors {
  private GroupErrors() {}

  /**
   * Returns {@code NOT_COORDINATOR}, which makes clients rediscover the coordinator, or empty if
   * this broker coordinates the group.
   */
  public static Optional<Errors> checkCoordinator(ListenerBroker broker, String group) {
    int dataGroup = GroupCoordinators.dataGroupOf(group, broker.cluster().coordinatorCount());
    return broker.isLeaderOf(dataGroup) ? Optional.empty() : Optional.of(Errors.NOT_COORDINATOR);
  }

  /** Like {@link #checkCoordinator}, but throws a rejection that maps to that error. */
  static void requireCoordinator(ListenerBroker broker, String group) {
    if (checkCoordinator(broker, group).isPresent()) {
      throw new ServiceException(ErrorCode.NO_LEADER, "this broker does not coordinate the group");
    }
  }

  /** Returns the error of a coordinator reply, or {@code NONE} on success. */
  static <T> Errors ofReply(KafkaGroupReply<T> reply) {
    return switch (reply) {
      case KafkaGroupReply.Ready<T> _ -> Errors.NONE;
      case KafkaGroupReply.Rejected<T>(KafkaGroupError error) -> of(error);
      case KafkaGroupReply.Waiting<T> _ ->
          throw new IllegalStateException("the service returned a reply that is still pending");
    };
  }

  /** Maps a service error code to the Kafka error for group APIs. */
  public static Errors of(ErrorCode code) {
    return switch (code) {
      case INVALID_REQUEST -> Errors.INVALID_GROUP_ID;
      case FORBIDDEN -> Errors.GROUP_AUTHORIZATION_FAILED;
      case NO_LEADER, COORDINATOR_CHANGED -> Errors.NOT_COORDINATOR;
      case NODE_CALL_FAILED, NOT_READY, NOT_COMMITTED, OVERLOADED, TOO_MANY_TRANSACTIONS ->
          Errors.COORDINATOR_LOAD_IN_PROGRESS;
      default -> ErrorCodes.of(code);
    };
  }

  /** Maps a group coordinator error to a Kafka error. */
  static Errors of(KafkaGroupError error) {
    return switch (error) {
      case MEMBER_ID_REQUIRED -> Errors.MEMBER_ID_REQUIRED;
      case UNKNOWN_MEMBER -> Errors.UNKNOWN_MEMBER_ID;
      case ILLEGAL_GENERATION -> Errors.ILLEGAL_GENERATION;
      case FENCED_INSTANCE -> Errors.FENCED_INSTANCE_ID;
      case REBALANCING -> Errors.REBALANCE_IN_PROGRESS;
      case INCONSISTENT_PROTOCOL -> Errors.INCONSISTENT_GROUP_PROTOCOL;
      case INVALID_SESSION_TIMEOUT -> Errors.INVALID_SESSION_TIMEOUT;
      case GROUP_FULL, TOO_MANY_MEMBERS, MEMBER_TOO_LARGE, SUBSCRIPTIONS_TOO_LARGE ->
          Errors.GROUP_MAX_SIZE_REACHED;
      // Any error makes the client resend its full state.
      case FULL_HEARTBEAT_REQUIRED -> Errors.COORDINATOR_LOAD_IN_PROGRESS;
      case FENCED_EPOCH -> Errors.FENCED_MEMBER_EPOCH;
      case STALE_EPOCH -> Errors.STALE_MEMBER_EPOCH;
      case UNRELEASED_INSTANCE -> Errors.UNRELEASED_INSTANCE_ID;
      case UNKNOWN_GROUP -> Errors.GROUP_ID_NOT_FOUND;
      case GROUP_ACTIVE -> Errors.NON_EMPTY_GROUP;
    };
  }
}
