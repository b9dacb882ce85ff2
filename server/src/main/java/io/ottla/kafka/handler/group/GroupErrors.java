package io.ottla.kafka.handler.group;

import io.ottla.kafka.request.ErrorCodes;
import io.ottla.kafka.request.ListenerBroker;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.state.group.classic.KafkaGroupError;
import io.ottla.state.group.classic.KafkaGroupReply;
import java.util.Optional;
import org.apache.kafka.common.protocol.Errors;

/**
 * Kafka's error codes for requests of groups. Clients look for another coordinator after some of
 * them, join again after others, and give up after the rest.
 */
public final class GroupErrors {
  private GroupErrors() {}

  /**
   * Returns the error of a broker that does not coordinate the group; empty if this broker does.
   * Clients then ask who does.
   */
  public static Optional<Errors> elsewhere(ListenerBroker seat, String group) {
    int dataGroup = GroupCoordinators.dataGroupOf(group, seat.cluster().coordinatorCount());
    return seat.leads(dataGroup) ? Optional.empty() : Optional.of(Errors.NOT_COORDINATOR);
  }

  /** Returns the error of an answer; {@code NONE} for a value. */
  static <T> Errors of(ServiceResult<KafkaGroupReply<T>> answer) {
    return switch (answer) {
      case ServiceResult.Rejected<KafkaGroupReply<T>>(ServiceError refusal) -> of(refusal.code());
      case ServiceResult.Ok<KafkaGroupReply<T>>(KafkaGroupReply<T> reply) -> ofReply(reply);
    };
  }

  /** Returns the error of a reply; {@code NONE} for a value. */
  static <T> Errors ofReply(KafkaGroupReply<T> reply) {
    return switch (reply) {
      case KafkaGroupReply.Ready<T> _ -> Errors.NONE;
      case KafkaGroupReply.Rejected<T>(KafkaGroupError refusal) -> of(refusal);
      case KafkaGroupReply.Waiting<T> _ ->
          throw new IllegalStateException("a use case has to wait");
    };
  }

  /** Returns the value of an answer; empty for an error. */
  static <T> Optional<T> value(ServiceResult<KafkaGroupReply<T>> answer) {
    return answer instanceof ServiceResult.Ok<KafkaGroupReply<T>>(KafkaGroupReply.Ready<T>(T value))
        ? Optional.of(value)
        : Optional.empty();
  }

  /** Returns the error for the refusal of a use case. */
  public static Errors of(ErrorCode code) {
    return switch (code) {
      case INVALID_REQUEST -> Errors.INVALID_GROUP_ID;
      case FORBIDDEN -> Errors.GROUP_AUTHORIZATION_FAILED;
      case NO_LEADER, COORDINATOR_CHANGED, CLUSTER_NOT_FOUND -> Errors.NOT_COORDINATOR;
      case NOT_READY, NOT_COMMITTED, OVERLOADED -> Errors.COORDINATOR_LOAD_IN_PROGRESS;
      default -> ErrorCodes.of(code);
    };
  }

  /** Returns the error for the refusal of a coordinator. */
  static Errors of(KafkaGroupError refusal) {
    return switch (refusal) {
      case MEMBER_ID_REQUIRED -> Errors.MEMBER_ID_REQUIRED;
      case UNKNOWN_MEMBER -> Errors.UNKNOWN_MEMBER_ID;
      case ILLEGAL_GENERATION -> Errors.ILLEGAL_GENERATION;
      case FENCED_INSTANCE -> Errors.FENCED_INSTANCE_ID;
      case REBALANCING -> Errors.REBALANCE_IN_PROGRESS;
      case INCONSISTENT_PROTOCOL -> Errors.INCONSISTENT_GROUP_PROTOCOL;
      case INVALID_SESSION_TIMEOUT -> Errors.INVALID_SESSION_TIMEOUT;
      case GROUP_FULL -> Errors.GROUP_MAX_SIZE_REACHED;
      // After any error, clients say everything again.
      case FULL_HEARTBEAT_REQUIRED -> Errors.COORDINATOR_LOAD_IN_PROGRESS;
      case FENCED_EPOCH -> Errors.FENCED_MEMBER_EPOCH;
      case STALE_EPOCH -> Errors.STALE_MEMBER_EPOCH;
      case UNRELEASED_INSTANCE -> Errors.UNRELEASED_INSTANCE_ID;
      case UNKNOWN_GROUP -> Errors.GROUP_ID_NOT_FOUND;
      case GROUP_ACTIVE -> Errors.NON_EMPTY_GROUP;
    };
  }
}
