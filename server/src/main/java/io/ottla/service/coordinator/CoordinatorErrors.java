package io.ottla.service.coordinator;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicsSnapshot;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import io.ottla.state.group.decision.GroupError;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.Topic;
import java.util.OptionalLong;

/** Translates group coordinator errors into service errors. */
public final class CoordinatorErrors {
  private CoordinatorErrors() {}

  static ServiceError toServiceError(GroupError error, ClusterView view) {
    return switch (error) {
      case GroupError.ProtocolMismatch(String protocol) ->
          ServiceError.of(
                  ErrorCode.GROUP_PROTOCOL,
                  ("the group has active members that use the %s protocol; all members must use"
                          + " the same protocol")
                      .formatted(protocol))
              .with(new ErrorDetail.Protocol(protocol));
      case GroupError.UnknownMember(String memberId) ->
          ServiceError.of(
              ErrorCode.NOT_ASSIGNED,
              "consumer " + memberId + " has no subscription: poll a topic first");
      case GroupError.MemberLeft(String memberId) ->
          ServiceError.of(
              ErrorCode.CONSUMER_NOT_FOUND, "consumer " + memberId + " has left its group");
      case GroupError.UnknownGroup(String group) ->
          ServiceError.of(
              ErrorCode.GROUP_NOT_FOUND,
              "group " + ServiceError.abbreviate(group) + " does not exist");
      case GroupError.NotAssigned(TopicPartition partition) ->
          ServiceError.of(
                  ErrorCode.NOT_ASSIGNED,
                  "%s is not assigned to this consumer; nothing was changed"
                      .formatted(describePartition(partition, view)))
              .with(new ErrorDetail.Partition(partition.partition()));
      case GroupError.PositionLost() ->
          ServiceError.of(
              ErrorCode.POSITION_LOST,
              "the consumer's position was lost when the coordinator changed; poll again, or"
                  + " commit a cursor or explicit offsets");
      case GroupError.PollSuperseded() ->
          ServiceError.of(
              ErrorCode.POLL_SUPERSEDED, "superseded by a newer request from the same consumer");
      case GroupError.OffsetBeyondEnd(TopicPartition partition, long offset, long endOffset) ->
          ServiceError.of(
                  ErrorCode.OFFSET_BEYOND_END,
                  "%s ends at offset %d; offset %d is past the end"
                      .formatted(describePartition(partition, view), endOffset, offset))
              .with(new ErrorDetail.Partition(partition.partition()))
              .with(new ErrorDetail.EndOffset(endOffset));
      case GroupError.NoLeader(TopicPartition partition) ->
          noLeader(describePartition(partition, view));
      case GroupError.ForeignCursor _ ->
          ServiceError.invalid("cursor", "the cursor belongs to another consumer or group");
      case GroupError.MemoryLimitExceeded(var exceeded) -> exceeded.toError();
      case GroupError.AssignmentTooLarge() -> assignmentTooLarge();
      case GroupError.SubscriptionsTooLarge(long limitBytes) -> subscriptionsTooLarge(limitBytes);
      case GroupError.FilterDiffers(String memberId) -> filterDiffers(memberId);
      case GroupError.NotNextEvent(TopicPartition partition, long nextOffset) ->
          ServiceError.of(
              ErrorCode.NOT_BLOCKED,
              ("the group continues at offset %s of %s, and only the event there can be skipped;"
                      + " reset its offsets to skip several")
                  .formatted(nextOffset, describePartition(partition, view)));
      case GroupError.GroupActive() ->
          ServiceError.of(ErrorCode.GROUP_ACTIVE, "the group has active members");
    };
  }

  private static ServiceError assignmentTooLarge() {
    return ServiceError.of(
        ErrorCode.ASSIGNMENT_TOO_LARGE,
        "the assignment would exceed the partition limit per consumer; subscribe to fewer"
            + " topics, or start other members of the group first");
  }

  private static ServiceError subscriptionsTooLarge(long limitBytes) {
    return ServiceError.of(
        ErrorCode.ASSIGNMENT_TOO_LARGE,
        "the topic names of all members of the group would exceed "
            + limitBytes
            + " bytes; use fewer members or topics, or raise --memory");
  }

  private static ServiceError filterDiffers(String memberId) {
    return ServiceError.of(
            ErrorCode.FILTER_DIFFERS,
            "the filter differs from that of consumer "
                + memberId
                + "; the members of a group share their offsets, so use the same filter"
                + " or another group, or delete that consumer")
        .inField("filter");
  }

  /** Returns the retriable error for a failure of {@link ServingCluster#awaitCurrentView}. */
  public static ServiceError metadataUnavailable(ServingCluster cluster) {
    return cluster.readBarrierError().orElseGet(() -> noLeader("the metadata group"));
  }

  /**
   * Returns a retriable {@code NO_LEADER} error.
   *
   * @param resource the subject of the message, such as "partition 0 of topic orders"
   */
  public static ServiceError noLeader(String resource) {
    return ServiceError.of(ErrorCode.NO_LEADER, resource + " currently has no reachable leader")
        .retrySoon();
  }

  /** Returns the retriable error for a partition whose leader is unknown or has failed a call. */
  public static ServiceError unreadable(ServingCluster cluster, TopicPartition partition) {
    return TopicsSnapshot.dataGroup(cluster, partition)
        .flatMap(DataGroup::readBarrierError)
        .orElseGet(() -> noLeader(describePartition(partition, cluster.view())));
  }

  /** Formats a partition for use in error messages. */
  public static String describePartition(TopicPartition partition, ClusterView view) {
    String topic = view.topic(partition.topicId()).map(Topic::name).orElse("(deleted)");
    return "partition " + partition.partition() + " of topic " + topic;
  }

  /**
   * Returns the error for a group whose coordinator has no local leader. If the leader is on
   * another node, the error identifies that node.
   */
  public static ServiceError noCoordinator(ServingCluster cluster, String group) {
    return withForwardingTarget(
        noLeader("the coordinator of group " + group),
        GroupCoordinators.dataGroupOf(cluster, group),
        OptionalLong.empty());
  }

  /**
   * Marks an error for request forwarding if the coordinator's leader is on another node.
   *
   * @param consumerId the id of the consumer already registered for this request, if any
   */
  public static ServiceError withForwardingTarget(
      ServiceError error, DataGroup coordinator, OptionalLong consumerId) {
    return coordinator.hasRemoteLeader()
        ? error.with(new ErrorDetail.ForwardToNode(coordinator::leaderNode, consumerId))
        : error;
  }
}
