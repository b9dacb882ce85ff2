package io.ottla.service.consumer.kafka;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderOffsets;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.audit.AuditedOperation;
import io.ottla.security.audit.OperationType;
import io.ottla.service.consumer.offset.CommitRequest.PartitionOffset;
import io.ottla.service.consumer.offset.OffsetAudit;
import io.ottla.service.coordinator.ConsumerLookup;
import io.ottla.service.coordinator.ConsumerRegistration;
import io.ottla.service.coordinator.CoordinatorErrors;
import io.ottla.service.coordinator.CoordinatorRuntime;
import io.ottla.service.coordinator.GroupAuthorization;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.group.classic.ClassicCoordinator;
import io.ottla.state.group.classic.ClassicRequest;
import io.ottla.state.group.classic.ClassicRequest.NamedTopicPartition;
import io.ottla.state.group.classic.ClassicRequest.RequestingMember;
import io.ottla.state.group.classic.KafkaGroupError;
import io.ottla.state.group.classic.KafkaGroupReply;
import io.ottla.state.group.classic.KafkaGroupReply.Acknowledged;
import io.ottla.state.group.decision.LogBounds;
import io.ottla.state.group.model.CommittedOffset;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupView;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.metadata.Topic;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import io.ottla.state.transaction.OpenTransactions.PendingOffsets;
import io.ottla.state.transaction.TransactionCommand.StageOffsets;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Commits, fetches and deletes consumer group offsets for Kafka clients. Thread-safe. */
public final class GroupOffsets {
  private static final int MAX_PENDING_OFFSET_BYTES = 2 << 20;

  private final TopicResolver resolver;
  private final TopicResolver describeResolver;
  private final GroupCoordinators coordinators;

  /**
   * Creates the service for one principal.
   *
   * @param resolver the resolver, restricted to what the principal may consume
   * @param describeResolver the resolver, restricted to what the principal may describe
   */
  public GroupOffsets(
      TopicResolver resolver, TopicResolver describeResolver, GroupCoordinators coordinators) {
    this.resolver = resolver;
    this.describeResolver = describeResolver;
    this.coordinators = coordinators;
  }

  /**
   * An offset to commit.
   *
   * @param offset not range-checked, as in Kafka. For example, KafkaJS commits -2 for the earliest
   *     offset
   * @param leaderEpoch the leader epoch of the last consumed record, or -1 if unknown
   * @param metadata client-defined text; empty if there is none
   */
  public record KafkaCommit(
      NamedTopicPartition partition, long offset, int leaderEpoch, String metadata) {}

  /**
   * An offset commit request.
   *
   * @param generation the group generation, or {@link ClassicRequest#NO_GENERATION} if the client
   *     is not a group member
   */
  public record KafkaCommitRequest(
      String group, RequestingMember member, int generation, List<KafkaCommit> commits) {
    public KafkaCommitRequest {
      commits = List.copyOf(commits);
    }
  }

  /**
   * The outcome of an offset commit.
   *
   * @param reply the group-level result
   * @param errors the validation error of each offset, in request order; empty for a valid offset
   */
  public record CommitOutcome(
      KafkaGroupReply<Acknowledged> reply, List<Optional<ErrorCode>> errors) {
    public CommitOutcome {
      errors = List.copyOf(errors);
    }
  }

  /**
   * Commits the valid offsets of a request. Blocks until they are durable on a majority of
   * replicas.
   */
  public CommitOutcome commit(ServingCluster cluster, KafkaCommitRequest request) {
    return validateAndCommit(
        cluster,
        request,
        commit -> isReset(cluster, commit) ? reset(cluster, commit) : store(cluster, commit));
  }

  private KafkaGroupReply<Acknowledged> store(
      ServingCluster cluster, ClassicRequest.Commit commit) {
    return coordinators
        .runtimeFor(cluster, commit.group())
        .decideFor(
            resolver.authorization().owner(),
            context -> context.coordinators().commit(commit, context.topics(), context.nowMs()))
        .value();
  }

  /**
   * Returns whether a commit is audited as a reset. An admin client resets offsets with the same
   * request that a consumer with manually assigned partitions sends all the time. Such a consumer
   * only advances, in a group that has never had members.
   */
  private static boolean isReset(ServingCluster cluster, ClassicRequest.Commit commit) {
    if (commit.generation() >= 0) {
      return false;
    }
    Optional<Group> group =
        GroupCoordinators.dataGroupOf(cluster, commit.group())
            .localLeader()
            .flatMap(leader -> leader.groups().group(commit.group()));
    boolean hasHadMembers = group.map(Group::generation).orElse(0) > 0;
    for (var target : commit.offsets().entrySet()) {
      Optional<CommittedOffset> current = group.flatMap(found -> found.offset(target.getKey()));
      long offset = target.getValue().offset();
      if (current.isEmpty()
          || offset < current.get().offset()
          || (hasHadMembers && offset > current.get().offset())) {
        return true;
      }
    }
    return false;
  }

  private KafkaGroupReply<Acknowledged> reset(
      ServingCluster cluster, ClassicRequest.Commit commit) {
    var audit =
        AuditedOperation.begin(OperationType.OFFSET_RESET, commit.group()).in(cluster.name());
    OffsetAudit.addOffsets(
        audit, commit.offsets(), CommittedOffset::topic, CommittedOffset::offset);
    return audit.call(() -> auditIfRejected(audit, store(cluster, commit)));
  }

  /** Logs the operation as failed if the coordinator's reply is a rejection. Returns the reply. */
  private static <T> KafkaGroupReply<T> auditIfRejected(
      AuditedOperation audit, KafkaGroupReply<T> reply) {
    if (reply instanceof KafkaGroupReply.Rejected<T>(KafkaGroupError error)) {
      audit.fail(
          switch (error) {
            case UNKNOWN_GROUP -> ErrorCode.GROUP_NOT_FOUND;
            case GROUP_FULL -> ErrorCode.TOO_MANY_GROUPS;
            default -> ErrorCode.GROUP_ACTIVE;
          });
    }
    return reply;
  }

  /**
   * Stores the valid offsets of a request as pending until the given transaction ends (KIP-447).
   *
   * <p>The member is validated both before and after the offsets are stored. After a concurrent
   * rebalance, therefore, either the transaction has to abort, or every later owner of the
   * partitions sees the pending offsets.
   */
  public CommitOutcome commitInTransaction(
      ServingCluster cluster,
      KafkaCommitRequest request,
      ProducerKey producer,
      long transactionNumber) {
    return validateAndCommit(
        cluster,
        request,
        commit -> stageOffsetsIfMember(cluster, commit, producer, transactionNumber));
  }

  private KafkaGroupReply<Acknowledged> stageOffsetsIfMember(
      ServingCluster cluster,
      ClassicRequest.Commit commit,
      ProducerKey producer,
      long transactionNumber) {
    CoordinatorRuntime runtime = coordinators.runtimeFor(cluster, commit.group());
    DataGroup dataGroup = GroupCoordinators.dataGroupOf(cluster, commit.group());
    KafkaGroupReply<Acknowledged> membership = validateMember(runtime, commit);
    if (!(membership instanceof KafkaGroupReply.Ready) || commit.offsets().isEmpty()) {
      return membership;
    }
    ByteBuffer entry = runtime.encodeEntry(ClassicCoordinator.offsetRecords(commit)).orElse(null);
    if (entry == null || entry.remaining() > MAX_PENDING_OFFSET_BYTES) {
      return KafkaGroupReply.rejected(KafkaGroupError.GROUP_FULL);
    }
    var pendingOffsets =
        new PendingOffsets(commit.group(), new TreeSet<>(commit.offsets().keySet()), entry);
    CommandResult result =
        dataGroup.submit(
            new StageOffsets(
                resolver.authorization().owner(), producer, transactionNumber, pendingOffsets));
    if (result instanceof CommandResult.OverLimit(var exceeded)) {
      ServiceError error = cluster.reject(exceeded);
      // Producers retry after the limit's error, but not after GROUP_FULL.
      if (!exceeded.canNeverFit()) {
        throw error.exception();
      }
      return KafkaGroupReply.rejected(KafkaGroupError.GROUP_FULL);
    }
    if (!result.equals(CommandResult.DONE)) {
      throw DataGroup.commandFailed(
              ErrorCode.NOT_READY, "the transactional offsets could not be stored", result)
          .exception();
    }
    return validateMember(runtime, commit);
  }

  /**
   * Checks that the member may commit. Older producers send no member id or generation; as in
   * Kafka, their commits are accepted.
   */
  private KafkaGroupReply<Acknowledged> validateMember(
      CoordinatorRuntime runtime, ClassicRequest.Commit commit) {
    boolean isAnonymous = commit.generation() < 0 && commit.member().memberId().isEmpty();
    KafkaGroupReply<Acknowledged> reply =
        runtime
            .decideFor(
                resolver.authorization().owner(),
                context ->
                    context
                        .coordinators()
                        .validateCommit(commit, context.topics(), context.nowMs()))
            .value();
    return isAnonymous && !reply.equals(KafkaGroupReply.rejected(KafkaGroupError.GROUP_FULL))
        ? new KafkaGroupReply.Ready<>(new Acknowledged())
        : reply;
  }

  /**
   * Returns the partitions for which the group has pending offsets in open transactions, or empty
   * if the coordinator has no local leader. Must be called before {@link #fetch}.
   */
  public Optional<Set<NamedTopicPartition>> unstablePartitions(
      ServingCluster cluster, String group) {
    return GroupCoordinators.dataGroupOf(cluster, group)
        .localLeader()
        .map(leader ->
            leader.transactions().openTransactions().partitionsWithPendingOffsets(group).stream()
                .flatMap(partition -> withTopicName(cluster, partition).stream())
                .collect(Collectors.toSet()));
  }

  /** Resolves a partition's topic id to its name. Returns empty if the topic no longer exists. */
  private static Optional<NamedTopicPartition> withTopicName(
      ServingCluster cluster, TopicPartition partition) {
    return cluster
        .view()
        .topic(partition.topicId())
        .map(topic -> new NamedTopicPartition(topic.name(), partition.partition()));
  }

  private CommitOutcome validateAndCommit(
      ServingCluster cluster,
      KafkaCommitRequest request,
      Function<ClassicRequest.Commit, KafkaGroupReply<Acknowledged>> committer) {
    ConsumerRegistration.validateGroupName(Optional.of(request.group()));
    GroupAuthorization.of(resolver.authorization(), cluster, request.group()).check();
    ConsumerRegistration.checkUsableName(cluster, request.group());
    long nowMs = cluster.clock().millis();
    List<Optional<ErrorCode>> errors = new ArrayList<>();
    SortedMap<TopicPartition, CommittedOffset> offsets = new TreeMap<>();
    LogBounds bounds = LeaderOffsets.now(cluster);
    for (KafkaCommit commit : request.commits()) {
      try {
        TopicPartition partition =
            resolvePartition(cluster, request.group(), commit.partition(), commit.metadata());
        offsets.put(partition, toCommittedOffset(bounds, partition, commit, nowMs));
        errors.add(Optional.empty());
      } catch (ServiceException e) {
        if (e.code() == ErrorCode.NOT_READY) {
          throw e;
        }
        errors.add(Optional.of(e.code()));
      }
    }
    var commit =
        new ClassicRequest.Commit(request.group(), request.member(), request.generation(), offsets);
    return new CommitOutcome(committer.apply(commit), errors);
  }

  /**
   * Converts a commit to its stored form. Ottla's leader epochs start at 1, so epoch 0 comes from a
   * Kafka cluster or from a client without epoch support, and is treated as unknown, like -1.
   */
  private static CommittedOffset toCommittedOffset(
      LogBounds bounds, TopicPartition partition, KafkaCommit commit, long nowMs) {
    long offset = commit.offset();
    int leaderEpoch =
        commit.leaderEpoch() > 0 ? commit.leaderEpoch() : bounds.epochBefore(partition, offset);
    CommittedOffset committed =
        CommittedOffset.of(
            commit.partition().topic(), offset, leaderEpoch, commit.metadata(), nowMs);
    return bounds.validatedOffset(partition, committed) == offset
        ? committed
        : committed.asDivergent();
  }

  /** Checks that the group may store an offset with this metadata, and looks up its partition. */
  private TopicPartition resolvePartition(
      ServingCluster cluster, String group, NamedTopicPartition partition, String metadata) {
    if (!GroupAuthorization.of(resolver.authorization(), cluster, group)
        .allowsTopic(partition.topic())) {
      throw new ServiceException(ErrorCode.FORBIDDEN, "not authorized to access the topic");
    }
    if (metadata.getBytes(StandardCharsets.UTF_8).length > PartitionOffset.MAX_METADATA_BYTES) {
      throw new ServiceException(ErrorCode.INVALID_REQUEST, "the offset metadata is too large");
    }
    Topic topic = ConsumerLookup.topic(cluster, partition.topic());
    ConsumerLookup.validatePartition(topic, partition.partition());
    return new TopicPartition(topic.id(), partition.partition());
  }

  /**
   * Returns a group's committed offsets in the topics that the principal may describe. The map is
   * empty if the group does not exist.
   */
  public SortedMap<NamedTopicPartition, CommittedOffset> fetch(
      ServingCluster cluster, String group) {
    readAuthorization(cluster, group).check();
    return LeaderRetry.call(
        cluster,
        () -> {
          Optional<GroupView> groups = coordinators.runtimeFor(cluster, group).groups();
          if (groups.isEmpty()) {
            throw CoordinatorErrors.noCoordinator(cluster, group).exception();
          }
          return visibleOffsets(cluster, groups.get().group(group).orElse(Group.empty(group)));
        });
  }

  /** Returns whether the principal may see the group's committed offsets in this topic. */
  public boolean canDescribe(ServingCluster cluster, String group, String topic) {
    return readAuthorization(cluster, group).allowsTopic(topic);
  }

  /** A consumer with assigned partitions fetches offsets even if it never creates its group. */
  private GroupAuthorization readAuthorization(ServingCluster cluster, String group) {
    return GroupAuthorization.of(describeResolver.authorization(), cluster, group)
        .ignoringReservations();
  }

  private SortedMap<NamedTopicPartition, CommittedOffset> visibleOffsets(
      ServingCluster cluster, Group group) {
    SortedMap<NamedTopicPartition, CommittedOffset> offsets = new TreeMap<>();
    LogBounds bounds = LeaderOffsets.now(cluster);
    for (var entry : group.offsets().entrySet()) {
      NamedTopicPartition partition = withTopicName(cluster, entry.getKey()).orElse(null);
      if (partition != null && canDescribe(cluster, group.name(), partition.topic())) {
        Optional<CommittedOffset> offset = resolve(bounds, entry.getKey(), entry.getValue());
        if (offset.isEmpty()) {
          String detail =
              "partition %d of topic %s has no leader"
                  .formatted(partition.partition(), partition.topic());
          throw ServiceError.of(ErrorCode.NOT_READY, detail).retrySoon().exception();
        }
        offsets.put(partition, offset.get());
      }
    }
    return offsets;
  }

  /**
   * Returns a commit as clients get it, or empty if it needs the log start offset, and that is
   * unknown. A guess could be out of range, and make the client skip to the end.
   */
  private static Optional<CommittedOffset> resolve(
      LogBounds bounds, TopicPartition partition, CommittedOffset commit) {
    if (commit.followsLogStart()) {
      return bounds
          .of(partition)
          .map(log ->
              CommittedOffset.of(
                  commit.topic(),
                  log.startOffset(),
                  LogBounds.UNKNOWN_EPOCH,
                  "",
                  commit.committedAtMs()));
    }
    return Optional.of(
        commit.isDivergent()
            ? commit
            : commit.withOffset(bounds.validatedOffset(partition, commit)));
  }

  /**
   * Deletes committed offsets, except in topics that active members of the group subscribe to.
   *
   * @return the error for each partition, in request order; empty on success
   */
  public KafkaGroupReply<List<Optional<ErrorCode>>> deleteOffsets(
      ServingCluster cluster, String group, List<NamedTopicPartition> partitions) {
    var audit = AuditedOperation.begin(OperationType.OFFSET_DELETE, group).in(cluster.name());
    return audit.call(() -> deleteOffsets(cluster, group, partitions, audit));
  }

  private KafkaGroupReply<List<Optional<ErrorCode>>> deleteOffsets(
      ServingCluster cluster,
      String group,
      List<NamedTopicPartition> partitions,
      AuditedOperation audit) {
    GroupAuthorization.of(resolver.authorization(), cluster, group).check();
    Map<NamedTopicPartition, ErrorCode> errors = new HashMap<>();
    SortedMap<TopicPartition, String> topicNames = new TreeMap<>();
    for (NamedTopicPartition partition : partitions) {
      try {
        topicNames.put(resolvePartition(cluster, group, partition, ""), partition.topic());
      } catch (ServiceException e) {
        errors.put(partition, e.code());
      }
    }
    auditDeletion(audit, topicNames);
    KafkaGroupReply<List<TopicPartition>> reply =
        coordinators
            .runtimeFor(cluster, group)
            .decide(context -> context.classic().deleteOffsets(group, topicNames, context.nowMs()))
            .value();
    return switch (auditIfRejected(audit, reply)) {
      case KafkaGroupReply.Ready(List<TopicPartition> inUse) -> {
        for (TopicPartition id : inUse) {
          String topic = Objects.requireNonNull(topicNames.remove(id));
          errors.put(new NamedTopicPartition(topic, id.partition()), ErrorCode.GROUP_ACTIVE);
        }
        auditDeletion(audit, topicNames);
        yield new KafkaGroupReply.Ready<>(
            partitions.stream()
                .map(partition -> Optional.ofNullable(errors.get(partition)))
                .toList());
      }
      case KafkaGroupReply.Rejected(KafkaGroupError error) -> KafkaGroupReply.rejected(error);
      case KafkaGroupReply.Waiting<?> _ ->
          throw new IllegalStateException("deleting offsets never waits for other members");
    };
  }

  /** Sets the partitions of a deletion's audit entry. Without any, there is no entry. */
  private static void auditDeletion(
      AuditedOperation audit, Map<TopicPartition, String> topicNames) {
    OffsetAudit.addPartitions(audit, topicNames);
    if (topicNames.isEmpty()) {
      audit.cancel(); // the response has an error for each partition, which the listener logs
    }
  }
}
