package io.ottla.broker.offset;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.Refusal;
import io.ottla.broker.answer.RefusalCode;
import io.ottla.broker.coordinate.ConsumerLookup;
import io.ottla.broker.coordinate.ConsumerLookup.FoundConsumer;
import io.ottla.broker.coordinate.ConsumerRegistration;
import io.ottla.broker.coordinate.GroupCoordinators;
import io.ottla.broker.coordinate.GroupRefusals;
import io.ottla.broker.coordinate.LeaderBounds;
import io.ottla.broker.coordinate.LeaderWait;
import io.ottla.broker.fetch.StartOffsets;
import io.ottla.broker.serve.ServingCluster;
import io.ottla.broker.serve.TopicDirectory;
import io.ottla.broker.serve.TopicDirectory.TopicRef;
import io.ottla.broker.store.PartitionReader;
import io.ottla.groups.GroupRequest;
import io.ottla.groups.GroupRequest.Target;
import io.ottla.groups.decision.LogBounds;
import io.ottla.groups.state.Group;
import io.ottla.groups.state.StartFrom;
import io.ottla.groups.state.TopicPartition;
import io.ottla.metadata.Names;
import io.ottla.metadata.Topic;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;

/** Sets the committed offsets of a group that has no active members. Thread-safe. */
final class ResetOffsets {
  private static final int MOST_DIGITS = 18;

  private final TopicDirectory directory;
  private final GroupCoordinators coordinators;
  private final ConsumerLookup consumers;

  ResetOffsets(TopicDirectory directory, GroupCoordinators coordinators) {
    this.directory = directory;
    this.coordinators = coordinators;
    this.consumers = new ConsumerLookup(directory);
  }

  Answer<CommitResult> reset(CommitRequest.Reset request) {
    if (!Names.isLabel(request.group())) {
      return Answer.refused(
          Refusal.invalid("group", "group must have 1 to 249 printable characters"));
    }
    if (Group.isOfOneAlone(request.group()) && !hasConsumer(request.group())) {
      return Answer.refused(
          RefusalCode.GROUP_NOT_FOUND,
          "there is no group %s: its consumer is not there".formatted(request.group()));
    }
    return directory
        .topicIn(request.cluster(), request.topic(), Optional.of(request.group()))
        .then(
            found ->
                ConsumerRegistration.queueRefusal(found.cluster(), request.group())
                    .<Answer<TopicRef>>map(Answer::refused)
                    .orElse(Answer.ok(found)))
        .then(
            found ->
                LeaderWait.in(found.cluster(), () -> targets(found, request))
                    .then(targets -> reset(found.cluster(), request, targets)));
  }

  /**
   * Returns whether the consumer of the group exists. Without a consumer, a reset is refused: a
   * later consumer with this number must find no commits.
   */
  private boolean hasConsumer(String group) {
    String number = group.substring(Group.LONE_PREFIX.length());
    return !number.isEmpty()
        && number.length() <= MOST_DIGITS
        && consumers.find(Long.parseLong(number))
            instanceof Answer.Ok<FoundConsumer>(FoundConsumer found)
        && found.consumer().group().equals(group);
  }

  private static Answer<SortedMap<TopicPartition, Target>> targets(
      TopicRef found, CommitRequest.Reset request) {
    return request.to().isPresent()
        ? everywhere(found, request.to().get())
        : CommitOffsets.targets(
            request.offsets(),
            name ->
                name.isEmpty() || name.get().equals(found.topic().name())
                    ? Answer.ok(found.topic())
                    : Answer.refused(
                        Refusal.invalid("topic", "a reset is of one topic: " + request.topic())));
  }

  private static Answer<SortedMap<TopicPartition, Target>> everywhere(
      TopicRef found, StartFrom to) {
    Topic topic = found.topic();
    SortedMap<TopicPartition, Target> targets = new TreeMap<>();
    LeaderBounds leaders = LeaderBounds.now(found.cluster());
    for (int i = 0; i < topic.partitions(); i++) {
      TopicPartition partition = new TopicPartition(topic.id(), i);
      Optional<PartitionReader> leader = leaders.leader(partition);
      OptionalLong offset =
          leader.isEmpty()
              ? OptionalLong.empty()
              : StartOffsets.find(leader.get(), topic.id(), i, to);
      if (offset.isEmpty()) {
        return Answer.refused(
            GroupRefusals.noLeader(GroupRefusals.name(partition, found.cluster().view())));
      }
      targets.put(partition, new Target(topic.name(), offset.getAsLong(), ""));
    }
    return Answer.ok(targets);
  }

  private Answer<CommitResult> reset(
      ServingCluster cluster,
      CommitRequest.Reset request,
      SortedMap<TopicPartition, Target> targets) {
    LogBounds bounds = LeaderBounds.proven(cluster, targets.keySet());
    GroupRequest.Reset reset = new GroupRequest.Reset(request.group(), targets);
    return coordinators
        .of(cluster, request.group())
        .decide(s -> s.coordinator().reset(reset, bounds, s.nowMs()))
        .then(
            granted ->
                Answer.ok(
                    new CommitResult(
                        OptionalLong.empty(),
                        request.group(),
                        CommitOffsets.committed(granted.value()))));
  }
}
