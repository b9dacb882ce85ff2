package io.ottla.service.coordinator;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import io.ottla.state.group.decision.GroupError;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.Topic;
import java.util.OptionalLong;

/** Translates the refusals of a coordinator into refusals of use cases. */
public final class CoordinatorErrors {
  private CoordinatorErrors() {}

  static ServiceError refusal(GroupError refusal, ClusterView view) {
    return switch (refusal) {
      case GroupError.ProtocolMismatch(String protocol) ->
          ServiceError.of(
                  ErrorCode.GROUP_PROTOCOL,
                  "the group has active members of the protocol %s, and follows one protocol at a time"
                      .formatted(protocol))
              .with(new ErrorDetail.Protocol(protocol));
      case GroupError.UnknownMember(String memberId) ->
          ServiceError.of(
              ErrorCode.NOT_ASSIGNED,
              "consumer " + memberId + " has no subscription: poll a topic first");
      case GroupError.MemberLeft(String memberId) ->
          ServiceError.of(
              ErrorCode.CONSUMER_NOT_FOUND,
              "consumer " + memberId + " has left its group meanwhile");
      case GroupError.UnknownGroup(String group) ->
          ServiceError.of(
              ErrorCode.GROUP_NOT_FOUND, "there is no group " + ServiceError.abbreviate(group));
      case GroupError.NotAssigned(TopicPartition partition) ->
          ServiceError.of(
                  ErrorCode.NOT_ASSIGNED,
                  "%s is not the consumer's; nothing was changed".formatted(name(partition, view)))
              .with(new ErrorDetail.Partition(partition.partition()));
      case GroupError.PositionLost() ->
          ServiceError.of(
              ErrorCode.POSITION_LOST,
              "it is not known what the consumer was given: the coordinator is a new one; poll"
                  + " again, or commit by cursor or offsets");
      case GroupError.PollSuperseded() ->
          ServiceError.of(
              ErrorCode.POLL_SUPERSEDED, "a newer request of the same consumer has begun");
      case GroupError.OffsetBeyondEnd(TopicPartition partition, long offset, long endOffset) ->
          ServiceError.of(
                  ErrorCode.OFFSET_BEYOND_END,
                  "%s ends at %d, before %d".formatted(name(partition, view), endOffset, offset))
              .with(new ErrorDetail.Partition(partition.partition()))
              .with(new ErrorDetail.EndOffset(endOffset));
      case GroupError.NoLeader(TopicPartition partition) -> noLeader(name(partition, view));
      case GroupError.ForeignCursor _ ->
          ServiceError.invalid("cursor", "the cursor is another consumer's or another group's");
      case GroupError.MemoryLimitExceeded() ->
          ServiceError.of(
                  ErrorCode.TOO_MANY_GROUPS,
                  "there is no memory for what consumer groups would hold then;"
                      + " deleting groups or consumers makes room")
              .retryAfterSeconds(60);
      case GroupError.AssignmentTooLarge() ->
          ServiceError.of(
              ErrorCode.ASSIGNMENT_TOO_LARGE,
              "the consumer would get more partitions than one can have; name fewer topics, or let"
                  + " others of its group come first");
      case GroupError.GroupActive() ->
          ServiceError.of(ErrorCode.GROUP_ACTIVE, "the group has active members");
    };
  }

  public static ServiceError noLeader(String what) {
    return ServiceError.of(ErrorCode.NO_LEADER, what + " has no leader at the moment").retrySoon();
  }

  public static String name(TopicPartition partition, ClusterView view) {
    String topic = view.topic(partition.topicId()).map(Topic::name).orElse("(deleted)");
    return "partition " + partition.partition() + " of topic " + topic;
  }

  /**
   * Returns the refusal for a group that this process does not coordinate. It names the node that
   * does.
   */
  public static ServiceError noCoordinator(ServingCluster cluster, String group) {
    return ofOtherNode(
        noLeader("the coordinator of group " + group),
        GroupCoordinators.dataGroupOf(cluster, group),
        OptionalLong.empty());
  }

  public static ServiceError ofOtherNode(
      ServiceError refusal, DataGroup coordinator, OptionalLong consumer) {
    return coordinator.hasRemoteLeader()
        ? refusal.with(new ErrorDetail.ForwardToNode(coordinator::leaderNode, consumer))
        : refusal;
  }
}
