package io.ottla.broker.coordinate;

import io.ottla.broker.answer.Fact;
import io.ottla.broker.answer.Refusal;
import io.ottla.broker.answer.RefusalCode;
import io.ottla.broker.serve.DataGroup;
import io.ottla.broker.serve.ServingCluster;
import io.ottla.groups.decision.GroupRefusal;
import io.ottla.groups.state.TopicPartition;
import io.ottla.metadata.ClusterView;
import io.ottla.metadata.Topic;
import java.util.OptionalLong;

/** Translates the refusals of a coordinator into refusals of use cases. */
public final class GroupRefusals {
  private GroupRefusals() {}

  static Refusal refusal(GroupRefusal refusal, ClusterView view) {
    return switch (refusal) {
      case GroupRefusal.OtherProtocol(String protocol) ->
          Refusal.of(
                  RefusalCode.GROUP_PROTOCOL,
                  "the group has active members of the protocol %s, and follows one protocol at a time"
                      .formatted(protocol))
              .with(new Fact.Protocol(protocol));
      case GroupRefusal.UnknownMember(String memberId) ->
          Refusal.of(
              RefusalCode.NOT_ASSIGNED,
              "consumer " + memberId + " has no subscription: poll a topic first");
      case GroupRefusal.MemberLeft(String memberId) ->
          Refusal.of(
              RefusalCode.CONSUMER_NOT_FOUND,
              "consumer " + memberId + " has left its group meanwhile");
      case GroupRefusal.UnknownGroup(String group) ->
          Refusal.of(RefusalCode.GROUP_NOT_FOUND, "there is no group " + Refusal.repeated(group));
      case GroupRefusal.NotAssigned(TopicPartition partition) ->
          Refusal.of(
                  RefusalCode.NOT_ASSIGNED,
                  "%s is not the consumer's; nothing was changed".formatted(name(partition, view)))
              .with(new Fact.Partition(partition.partition()));
      case GroupRefusal.PositionLost() ->
          Refusal.of(
              RefusalCode.POSITION_LOST,
              "it is not known what the consumer was given: the coordinator is a new one; poll"
                  + " again, or commit by cursor or offsets");
      case GroupRefusal.PollSuperseded() ->
          Refusal.of(RefusalCode.POLL_SUPERSEDED, "a newer request of the same consumer has begun");
      case GroupRefusal.BeyondEnd(TopicPartition partition, long offset, long endOffset) ->
          Refusal.of(
                  RefusalCode.OFFSET_BEYOND_END,
                  "%s ends at %d, before %d".formatted(name(partition, view), endOffset, offset))
              .with(new Fact.Partition(partition.partition()))
              .with(new Fact.EndOffset(endOffset));
      case GroupRefusal.NoLeader(TopicPartition partition) -> noLeader(name(partition, view));
      case GroupRefusal.ForeignCursor _ ->
          Refusal.invalid("cursor", "the cursor is another consumer's or another group's");
      case GroupRefusal.NoRoom() ->
          Refusal.of(
                  RefusalCode.TOO_MANY_GROUPS,
                  "there is no memory for what consumer groups would hold then;"
                      + " deleting groups or consumers makes room")
              .retryAfterSeconds(60);
      case GroupRefusal.AssignmentTooLarge() ->
          Refusal.of(
              RefusalCode.ASSIGNMENT_TOO_LARGE,
              "the consumer would get more partitions than one can have; name fewer topics, or let"
                  + " others of its group come first");
      case GroupRefusal.GroupActive() ->
          Refusal.of(RefusalCode.GROUP_ACTIVE, "the group has active members");
    };
  }

  public static Refusal noLeader(String what) {
    return Refusal.of(RefusalCode.NO_LEADER, what + " has no leader at the moment").retrySoon();
  }

  public static String name(TopicPartition partition, ClusterView view) {
    String topic = view.topic(partition.topicId()).map(Topic::name).orElse("(deleted)");
    return "partition " + partition.partition() + " of topic " + topic;
  }

  /**
   * Returns the refusal for a group that this process does not coordinate. It names the node that
   * does.
   */
  public static Refusal noCoordinator(ServingCluster cluster, String group) {
    return ofOtherNode(
        noLeader("the coordinator of group " + group),
        GroupCoordinators.dataGroupOf(cluster, group),
        OptionalLong.empty());
  }

  public static Refusal ofOtherNode(Refusal refusal, DataGroup coordinator, OptionalLong consumer) {
    return coordinator.isLedElsewhere()
        ? refusal.with(new Fact.OfOtherNode(coordinator::leadingNode, consumer))
        : refusal;
  }
}
