package io.ottla.broker.membership;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.Refusal;
import io.ottla.broker.answer.RefusalCode;
import io.ottla.broker.coordinate.ConsumerLookup;
import io.ottla.broker.coordinate.ConsumerRegistration;
import io.ottla.broker.coordinate.CoordinatorRunner;
import io.ottla.broker.coordinate.GroupCoordinators;
import io.ottla.broker.coordinate.GroupRefusals;
import io.ottla.broker.coordinate.LeaderBounds;
import io.ottla.broker.coordinate.LeaderWait;
import io.ottla.broker.offset.CommitRequest.PartitionOffset;
import io.ottla.broker.sequence.ProducerClaim.ProducerKey;
import io.ottla.broker.serve.DataGroup;
import io.ottla.broker.serve.ServingCluster;
import io.ottla.broker.serve.TopicDirectory;
import io.ottla.broker.store.Outcome;
import io.ottla.broker.transaction.OpenTransactions.HeldOffsets;
import io.ottla.broker.transaction.TransactionChange.HoldOffsets;
import io.ottla.groups.classic.ClassicRefusal;
import io.ottla.groups.classic.ClassicReply;
import io.ottla.groups.classic.ClassicReply.Acknowledged;
import io.ottla.groups.classic.ClassicRequest;
import io.ottla.groups.classic.ClassicRequest.CommittedPartition;
import io.ottla.groups.classic.ClassicRequest.RequestingMember;
import io.ottla.groups.decision.LogBounds;
import io.ottla.groups.state.CommittedOffset;
import io.ottla.groups.state.Group;
import io.ottla.groups.state.GroupRecord;
import io.ottla.groups.state.GroupView;
import io.ottla.groups.state.TopicPartition;
import io.ottla.metadata.Topic;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;

/** The commits of groups, as Kafka's clients make and read them. Thread-safe. */
public final class GroupOffsets {
  private static final int MOST_HELD_BYTES = 2 << 20;

  private final TopicDirectory directory;
  private final TopicDirectory described;
  private final GroupCoordinators coordinators;

  /**
   * Creates the use case.
   *
   * @param directory the directory as the caller may consume it
   * @param described the directory as the caller may see it
   */
  public GroupOffsets(
      TopicDirectory directory, TopicDirectory described, GroupCoordinators coordinators) {
    this.directory = directory;
    this.described = described;
    this.coordinators = coordinators;
  }

  /**
   * An offset to commit.
   *
   * @param offset any number, as with Kafka. kafkajs commits -2 for the earliest offset
   * @param leaderEpoch the leader epoch of the last record read, -1 if not known
   * @param metadata the caller's own text; empty if there is none
   */
  public record KafkaCommit(
      CommittedPartition partition, long offset, int leaderEpoch, String metadata) {}

  /**
   * A request to commit.
   *
   * @param generation {@link ClassicRequest#NO_GENERATION} if the caller is no member
   */
  public record KafkaCommitRequest(
      String group, RequestingMember caller, int generation, List<KafkaCommit> commits) {
    public KafkaCommitRequest {
      commits = List.copyOf(commits);
    }
  }

  /**
   * The outcome of a commit.
   *
   * @param refusals why single offsets were not committed, in the order of the request
   */
  public record CommitOutcome(
      ClassicReply<Acknowledged> reply, List<Optional<RefusalCode>> refusals) {
    public CommitOutcome {
      refusals = List.copyOf(refusals);
    }
  }

  /** Commits the offsets that are valid. An answered commit is on the disks of a majority. */
  public Answer<CommitOutcome> commit(ServingCluster cluster, KafkaCommitRequest request) {
    return checked(
        cluster,
        request,
        commit ->
            coordinators
                .of(cluster, request.group())
                .decide(s -> s.coordinators().commit(commit, s.topics(), s.nowMs()))
                .then(granted -> Answer.ok(granted.value())));
  }

  /**
   * Holds the valid offsets back until the transaction of this number ends (KIP-447). The member is
   * checked again once they are held. So either its transaction has to abort, or each later owner
   * of the partitions finds them held.
   */
  public Answer<CommitOutcome> hold(
      ServingCluster cluster, KafkaCommitRequest request, ProducerKey producer, long number) {
    CoordinatorRunner runner = coordinators.of(cluster, request.group());
    DataGroup group = GroupCoordinators.dataGroupOf(cluster, request.group());
    return checked(
        cluster,
        request,
        commit ->
            mayCommit(runner, commit)
                .then(
                    reply -> {
                      if (!(reply instanceof ClassicReply.Ready) || commit.offsets().isEmpty()) {
                        return Answer.ok(reply);
                      }
                      List<GroupRecord> records = new ArrayList<>();
                      commit
                          .offsets()
                          .forEach(
                              (partition, offset) ->
                                  records.add(
                                      new GroupRecord.OffsetSet(
                                          commit.group(), partition, offset)));
                      Optional<HeldOffsets> held =
                          runner
                              .entryOf(records)
                              .filter(
                                  entry ->
                                      entry.remaining() <= MOST_HELD_BYTES
                                          && cluster.groupRoom().hasRoomFor(entry.remaining()))
                              .map(
                                  entry ->
                                      new HeldOffsets(
                                          commit.group(),
                                          new TreeSet<>(commit.offsets().keySet()),
                                          entry));
                      if (held.isEmpty()) {
                        return Answer.ok(ClassicReply.refused(ClassicRefusal.GROUP_FULL));
                      }
                      return group
                              .submit(new HoldOffsets(producer, number, held.get()))
                              .equals(Outcome.DONE)
                          ? mayCommit(runner, commit)
                          : Answer.refused(RefusalCode.NOT_READY, "the offsets are not held yet");
                    }));
  }

  /** Older producers do not say for which member they commit, and Kafka lets them. */
  private static Answer<ClassicReply<Acknowledged>> mayCommit(
      CoordinatorRunner runner, ClassicRequest.Commit commit) {
    boolean isAnonymous = commit.generation() < 0 && commit.caller().memberId().isEmpty();
    return runner
        .decide(s -> s.coordinators().mayCommit(commit, s.topics(), s.nowMs()))
        .then(
            granted ->
                Answer.ok(
                    isAnonymous ? new ClassicReply.Ready<>(new Acknowledged()) : granted.value()));
  }

  /**
   * Returns the partitions for which open transactions hold commits of a group; empty without a
   * leader here. To be asked before {@link #fetch}.
   */
  public Optional<Set<CommittedPartition>> unstable(ServingCluster cluster, String group) {
    return GroupCoordinators.dataGroupOf(cluster, group)
        .ledHere()
        .map(
            led ->
                led.transactions().open().heldFor(group).stream()
                    .flatMap(
                        held ->
                            cluster
                                .view()
                                .topic(held.topicId())
                                .map(
                                    topic -> new CommittedPartition(topic.name(), held.partition()))
                                .stream())
                    .collect(Collectors.toSet()));
  }

  private Answer<CommitOutcome> checked(
      ServingCluster cluster,
      KafkaCommitRequest request,
      Function<ClassicRequest.Commit, Answer<ClassicReply<Acknowledged>>> decide) {
    Optional<Refusal> refusal = refusal(cluster, request.group());
    if (refusal.isPresent()) {
      return Answer.refused(refusal.get());
    }
    long nowMs = cluster.clock().millis();
    List<Optional<RefusalCode>> refusals = new ArrayList<>();
    SortedMap<TopicPartition, CommittedOffset> offsets = new TreeMap<>();
    LogBounds bounds = LeaderBounds.now(cluster);
    for (KafkaCommit commit : request.commits()) {
      switch (check(cluster, request.group(), commit)) {
        case Answer.Ok<Topic>(Topic topic) -> {
          refusals.add(Optional.empty());
          TopicPartition partition = new TopicPartition(topic.id(), commit.partition().partition());
          offsets.put(partition, stored(bounds, partition, commit, nowMs));
        }
        case Answer.Refused<Topic>(Refusal why) -> {
          if (why.code() == RefusalCode.NOT_READY) {
            return Answer.refused(why);
          }
          refusals.add(Optional.of(why.code()));
        }
      }
    }
    var commit =
        new ClassicRequest.Commit(request.group(), request.caller(), request.generation(), offsets);
    return decide.apply(commit).then(reply -> Answer.ok(new CommitOutcome(reply, refusals)));
  }

  /**
   * Returns a commit as it is kept. Leader epochs begin at 1 here. So 0 comes from a Kafka, or from
   * a client that knows no epochs, and says as little as -1.
   */
  private static CommittedOffset stored(
      LogBounds bounds, TopicPartition partition, KafkaCommit commit, long nowMs) {
    long offset = commit.offset();
    int leaderEpoch =
        commit.leaderEpoch() > 0 ? commit.leaderEpoch() : bounds.epochBefore(partition, offset);
    CommittedOffset stored =
        CommittedOffset.of(
            commit.partition().topic(), offset, leaderEpoch, commit.metadata(), nowMs);
    return bounds.stillIs(partition, stored) == offset ? stored : stored.asUnfit();
  }

  private Optional<Refusal> refusal(ServingCluster cluster, String group) {
    return ConsumerRegistration.groupRefusal(Optional.of(group))
        .or(() -> directory.permit().refusalOfGroup(cluster.name(), group))
        .or(() -> ConsumerRegistration.queueRefusal(cluster, group));
  }

  private Answer<Topic> check(ServingCluster cluster, String group, KafkaCommit commit) {
    CommittedPartition partition = commit.partition();
    if (!directory.permit().coversTopicIn(cluster.name(), partition.topic(), group)) {
      return Answer.refused(RefusalCode.FORBIDDEN, "no right to the topic");
    }
    int metadataBytes = commit.metadata().getBytes(StandardCharsets.UTF_8).length;
    if (metadataBytes > PartitionOffset.MAX_METADATA_BYTES) {
      return Answer.refused(RefusalCode.INVALID_REQUEST, "the metadata is too long");
    }
    return ConsumerLookup.topic(cluster, partition.topic())
        .then(
            topic ->
                ConsumerLookup.outOfRange(topic, partition.partition())
                    .<Answer<Topic>>map(Answer::refused)
                    .orElseGet(() -> Answer.ok(topic)));
  }

  /** Returns the commits of a group in the topics that the caller may see; none without a group. */
  public Answer<SortedMap<CommittedPartition, CommittedOffset>> fetch(
      ServingCluster cluster, String group) {
    Optional<Refusal> forbidden = described.permit().refusalOfGroup(cluster.name(), group);
    if (forbidden.isPresent()) {
      return Answer.refused(forbidden.get());
    }
    return LeaderWait.in(
        cluster,
        () -> {
          Optional<GroupView> groups = coordinators.of(cluster, group).groups();
          return groups.isEmpty()
              ? Answer.refused(GroupRefusals.noCoordinator(cluster, group))
              : Answer.ok(named(cluster, groups.get().group(group).orElse(Group.empty(group))));
        });
  }

  /** Returns whether the caller may see the commits of a group in this topic. */
  public boolean shows(ServingCluster cluster, String group, String topic) {
    return described.permit().coversTopicIn(cluster.name(), topic, group);
  }

  private SortedMap<CommittedPartition, CommittedOffset> named(
      ServingCluster cluster, Group group) {
    SortedMap<CommittedPartition, CommittedOffset> named =
        new TreeMap<>(
            Comparator.comparing(CommittedPartition::topic)
                .thenComparingInt(CommittedPartition::partition));
    LogBounds bounds = LeaderBounds.now(cluster);
    group
        .offsets()
        .forEach(
            (partition, offset) ->
                cluster
                    .view()
                    .topic(partition.topicId())
                    .filter(topic -> shows(cluster, group.name(), topic.name()))
                    .ifPresent(
                        topic ->
                            named.put(
                                new CommittedPartition(topic.name(), partition.partition()),
                                offset.isUnfit()
                                    ? offset
                                    : offset.at(bounds.stillIs(partition, offset)))));
    return named;
  }

  /**
   * Removes commits. Those of topics that active members of the group read stay.
   *
   * @return why single commits stay, in the order of the request
   */
  public Answer<ClassicReply<List<Optional<RefusalCode>>>> forget(
      ServingCluster cluster, String group, List<CommittedPartition> partitions) {
    Optional<Refusal> forbidden = directory.permit().refusalOfGroup(cluster.name(), group);
    if (forbidden.isPresent()) {
      return Answer.refused(forbidden.get());
    }
    Map<CommittedPartition, RefusalCode> refused = new HashMap<>();
    SortedMap<TopicPartition, String> found = new TreeMap<>();
    Map<TopicPartition, CommittedPartition> names = new HashMap<>();
    for (CommittedPartition partition : partitions) {
      switch (check(cluster, group, new KafkaCommit(partition, 0, -1, ""))) {
        case Answer.Ok<Topic>(Topic topic) -> {
          TopicPartition id = new TopicPartition(topic.id(), partition.partition());
          found.put(id, topic.name());
          names.put(id, partition);
        }
        case Answer.Refused<Topic>(Refusal why) -> refused.put(partition, why.code());
      }
    }
    return coordinators
        .of(cluster, group)
        .decide(s -> s.classic().forgetOffsets(group, found, s.nowMs()))
        .then(
            granted ->
                Answer.ok(
                    switch (granted.value()) {
                      case ClassicReply.Ready<List<TopicPartition>>(List<TopicPartition> stay) -> {
                        stay.forEach(id -> refused.put(names.get(id), RefusalCode.GROUP_ACTIVE));
                        yield new ClassicReply.Ready<>(
                            partitions.stream()
                                .map(one -> Optional.ofNullable(refused.get(one)))
                                .toList());
                      }
                      case ClassicReply.Refused<List<TopicPartition>>(ClassicRefusal refusal) ->
                          ClassicReply.refused(refusal);
                      case ClassicReply.Waiting<List<TopicPartition>> _ ->
                          throw new IllegalStateException("nobody else is asked");
                    }));
  }
}
