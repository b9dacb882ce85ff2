package io.ottla.service.consumer.kafka;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderOffsets;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicDirectory;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.consumer.offset.CommitRequest.PartitionOffset;
import io.ottla.service.coordinator.ConsumerLookup;
import io.ottla.service.coordinator.ConsumerRegistration;
import io.ottla.service.coordinator.CoordinatorErrors;
import io.ottla.service.coordinator.CoordinatorRuntime;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.state.group.classic.ClassicRequest;
import io.ottla.state.group.classic.ClassicRequest.NamedTopicPartition;
import io.ottla.state.group.classic.ClassicRequest.RequestingMember;
import io.ottla.state.group.classic.KafkaGroupError;
import io.ottla.state.group.classic.KafkaGroupReply;
import io.ottla.state.group.classic.KafkaGroupReply.Acknowledged;
import io.ottla.state.group.decision.LogBounds;
import io.ottla.state.group.model.CommittedOffset;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupRecord;
import io.ottla.state.group.model.GroupView;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.CommandResult;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import io.ottla.state.transaction.OpenTransactions.PendingOffsets;
import io.ottla.state.transaction.TransactionCommand.StageOffsets;
import java.nio.ByteBuffer;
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
      NamedTopicPartition partition, long offset, int leaderEpoch, String metadata) {}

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
      KafkaGroupReply<Acknowledged> reply, List<Optional<ErrorCode>> refusals) {
    public CommitOutcome {
      refusals = List.copyOf(refusals);
    }
  }

  /** Commits the offsets that are valid. An answered commit is on the disks of a majority. */
  public ServiceResult<CommitOutcome> commit(ServingCluster cluster, KafkaCommitRequest request) {
    return checked(
        cluster,
        request,
        commit ->
            coordinators
                .of(cluster, request.group())
                .decide(s -> s.coordinators().commit(commit, s.topics(), s.nowMs()))
                .map(granted -> granted.value()));
  }

  /**
   * Holds the valid offsets back until the transaction of this number ends (KIP-447). The member is
   * checked again once they are held. So either its transaction has to abort, or each later owner
   * of the partitions finds them held.
   */
  public ServiceResult<CommitOutcome> hold(
      ServingCluster cluster, KafkaCommitRequest request, ProducerKey producer, long number) {
    return checked(cluster, request, commit -> holdIfMember(cluster, commit, producer, number));
  }

  private ServiceResult<KafkaGroupReply<Acknowledged>> holdIfMember(
      ServingCluster cluster, ClassicRequest.Commit commit, ProducerKey producer, long number) {
    CoordinatorRuntime runner = coordinators.of(cluster, commit.group());
    DataGroup group = GroupCoordinators.dataGroupOf(cluster, commit.group());
    ServiceResult<KafkaGroupReply<Acknowledged>> membership = mayCommit(runner, commit);
    boolean isAllowed = membership instanceof ServiceResult.Ok<?>(KafkaGroupReply.Ready<?> _);
    if (!isAllowed || commit.offsets().isEmpty()) {
      return membership;
    }
    ByteBuffer entry = runner.entryOf(offsetRecords(commit)).orElse(null);
    if (entry == null
        || entry.remaining() > MOST_HELD_BYTES
        || !cluster.groupMemoryLimit().hasCapacityFor(entry.remaining())) {
      return ServiceResult.ok(KafkaGroupReply.rejected(KafkaGroupError.GROUP_FULL));
    }
    var held = new PendingOffsets(commit.group(), new TreeSet<>(commit.offsets().keySet()), entry);
    if (!group.submit(new StageOffsets(producer, number, held)).equals(CommandResult.DONE)) {
      return ServiceResult.rejected(ErrorCode.NOT_READY, "the offsets are not held yet");
    }
    return mayCommit(runner, commit);
  }

  private static List<GroupRecord> offsetRecords(ClassicRequest.Commit commit) {
    List<GroupRecord> records = new ArrayList<>();
    for (var offset : commit.offsets().entrySet()) {
      records.add(new GroupRecord.OffsetSet(commit.group(), offset.getKey(), offset.getValue()));
    }
    return records;
  }

  /** Older producers do not say for which member they commit, and Kafka lets them. */
  private static ServiceResult<KafkaGroupReply<Acknowledged>> mayCommit(
      CoordinatorRuntime runner, ClassicRequest.Commit commit) {
    boolean isAnonymous = commit.generation() < 0 && commit.member().memberId().isEmpty();
    return runner
        .decide(s -> s.coordinators().validateCommit(commit, s.topics(), s.nowMs()))
        .map(
            granted ->
                isAnonymous ? new KafkaGroupReply.Ready<>(new Acknowledged()) : granted.value());
  }

  /**
   * Returns the partitions for which open transactions hold commits of a group; empty without a
   * leader here. To be asked before {@link #fetch}.
   */
  public Optional<Set<NamedTopicPartition>> unstable(ServingCluster cluster, String group) {
    return GroupCoordinators.dataGroupOf(cluster, group)
        .localLeader()
        .map(
            led ->
                led.transactions().openTransactions().partitionsWithPendingOffsets(group).stream()
                    .flatMap(held -> withTopicName(cluster, held).stream())
                    .collect(Collectors.toSet()));
  }

  /** Returns empty if the topic no longer exists. */
  private static Optional<NamedTopicPartition> withTopicName(
      ServingCluster cluster, TopicPartition partition) {
    return cluster
        .view()
        .topic(partition.topicId())
        .map(topic -> new NamedTopicPartition(topic.name(), partition.partition()));
  }

  private ServiceResult<CommitOutcome> checked(
      ServingCluster cluster,
      KafkaCommitRequest request,
      Function<ClassicRequest.Commit, ServiceResult<KafkaGroupReply<Acknowledged>>> decide) {
    Optional<ServiceError> refusal = refusal(cluster, request.group());
    if (refusal.isPresent()) {
      return ServiceResult.rejected(refusal.get());
    }
    long nowMs = cluster.clock().millis();
    List<Optional<ErrorCode>> refusals = new ArrayList<>();
    SortedMap<TopicPartition, CommittedOffset> offsets = new TreeMap<>();
    LogBounds bounds = LeaderOffsets.now(cluster);
    for (KafkaCommit commit : request.commits()) {
      switch (check(cluster, request.group(), commit)) {
        case ServiceResult.Ok<Topic>(Topic topic) -> {
          refusals.add(Optional.empty());
          TopicPartition partition = new TopicPartition(topic.id(), commit.partition().partition());
          offsets.put(partition, stored(bounds, partition, commit, nowMs));
        }
        case ServiceResult.Rejected<Topic>(ServiceError why) -> {
          if (why.code() == ErrorCode.NOT_READY) {
            return ServiceResult.rejected(why);
          }
          refusals.add(Optional.of(why.code()));
        }
      }
    }
    var commit =
        new ClassicRequest.Commit(request.group(), request.caller(), request.generation(), offsets);
    return decide.apply(commit).map(reply -> new CommitOutcome(reply, refusals));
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
    return bounds.validatedOffset(partition, stored) == offset ? stored : stored.asDivergent();
  }

  private Optional<ServiceError> refusal(ServingCluster cluster, String group) {
    return ConsumerRegistration.groupRefusal(Optional.of(group))
        .or(() -> directory.authorization().checkGroup(cluster.name(), group))
        .or(() -> ConsumerRegistration.queueRefusal(cluster, group));
  }

  private ServiceResult<Topic> check(ServingCluster cluster, String group, KafkaCommit commit) {
    NamedTopicPartition partition = commit.partition();
    if (!directory.authorization().allowsTopicInGroup(cluster.name(), partition.topic(), group)) {
      return ServiceResult.rejected(ErrorCode.FORBIDDEN, "no right to the topic");
    }
    int metadataBytes = commit.metadata().getBytes(StandardCharsets.UTF_8).length;
    if (metadataBytes > PartitionOffset.MAX_METADATA_BYTES) {
      return ServiceResult.rejected(ErrorCode.INVALID_REQUEST, "the metadata is too long");
    }
    return ConsumerLookup.topic(cluster, partition.topic())
        .then(
            topic ->
                ConsumerLookup.outOfRange(topic, partition.partition())
                    .<ServiceResult<Topic>>map(ServiceResult::rejected)
                    .orElseGet(() -> ServiceResult.ok(topic)));
  }

  /** Returns the commits of a group in the topics that the caller may see; none without a group. */
  public ServiceResult<SortedMap<NamedTopicPartition, CommittedOffset>> fetch(
      ServingCluster cluster, String group) {
    Optional<ServiceError> forbidden = described.authorization().checkGroup(cluster.name(), group);
    if (forbidden.isPresent()) {
      return ServiceResult.rejected(forbidden.get());
    }
    return LeaderRetry.call(
        cluster,
        () -> {
          Optional<GroupView> groups = coordinators.of(cluster, group).groups();
          return groups.isEmpty()
              ? ServiceResult.rejected(CoordinatorErrors.noCoordinator(cluster, group))
              : ServiceResult.ok(
                  named(cluster, groups.get().group(group).orElse(Group.empty(group))));
        });
  }

  /** Returns whether the caller may see the commits of a group in this topic. */
  public boolean shows(ServingCluster cluster, String group, String topic) {
    return described.authorization().allowsTopicInGroup(cluster.name(), topic, group);
  }

  private SortedMap<NamedTopicPartition, CommittedOffset> named(
      ServingCluster cluster, Group group) {
    SortedMap<NamedTopicPartition, CommittedOffset> named =
        new TreeMap<>(
            Comparator.comparing(NamedTopicPartition::topic)
                .thenComparingInt(NamedTopicPartition::partition));
    LogBounds bounds = LeaderOffsets.now(cluster);
    for (var entry : group.offsets().entrySet()) {
      Optional<NamedTopicPartition> partition = withTopicName(cluster, entry.getKey());
      if (partition.isPresent() && shows(cluster, group.name(), partition.get().topic())) {
        CommittedOffset offset = entry.getValue();
        named.put(
            partition.get(),
            offset.isDivergent()
                ? offset
                : offset.withOffset(bounds.validatedOffset(entry.getKey(), offset)));
      }
    }
    return named;
  }

  /**
   * Removes commits. Those of topics that active members of the group read stay.
   *
   * @return why single commits stay, in the order of the request
   */
  public ServiceResult<KafkaGroupReply<List<Optional<ErrorCode>>>> forget(
      ServingCluster cluster, String group, List<NamedTopicPartition> partitions) {
    Optional<ServiceError> forbidden = directory.authorization().checkGroup(cluster.name(), group);
    if (forbidden.isPresent()) {
      return ServiceResult.rejected(forbidden.get());
    }
    Map<NamedTopicPartition, ErrorCode> refused = new HashMap<>();
    SortedMap<TopicPartition, String> found = new TreeMap<>();
    Map<TopicPartition, NamedTopicPartition> names = new HashMap<>();
    for (NamedTopicPartition partition : partitions) {
      switch (check(cluster, group, new KafkaCommit(partition, 0, -1, ""))) {
        case ServiceResult.Ok<Topic>(Topic topic) -> {
          TopicPartition id = new TopicPartition(topic.id(), partition.partition());
          found.put(id, topic.name());
          names.put(id, partition);
        }
        case ServiceResult.Rejected<Topic>(ServiceError why) -> refused.put(partition, why.code());
      }
    }
    return coordinators
        .of(cluster, group)
        .decide(s -> s.classic().deleteOffsets(group, found, s.nowMs()))
        .map(granted -> deletionErrors(granted.value(), partitions, names, refused));
  }

  /**
   * Adds the partitions that are still in use to {@code errors}, and lists all in request order.
   */
  private static KafkaGroupReply<List<Optional<ErrorCode>>> deletionErrors(
      KafkaGroupReply<List<TopicPartition>> reply,
      List<NamedTopicPartition> requested,
      Map<TopicPartition, NamedTopicPartition> names,
      Map<NamedTopicPartition, ErrorCode> errors) {
    return switch (reply) {
      case KafkaGroupReply.Ready<List<TopicPartition>>(List<TopicPartition> inUse) -> {
        inUse.forEach(id -> errors.put(names.get(id), ErrorCode.GROUP_ACTIVE));
        yield new KafkaGroupReply.Ready<>(
            requested.stream()
                .map(partition -> Optional.ofNullable(errors.get(partition)))
                .toList());
      }
      case KafkaGroupReply.Rejected<List<TopicPartition>>(KafkaGroupError error) ->
          KafkaGroupReply.rejected(error);
      case KafkaGroupReply.Waiting<List<TopicPartition>> _ ->
          throw new IllegalStateException("deleting offsets never waits for other members");
    };
  }
}
