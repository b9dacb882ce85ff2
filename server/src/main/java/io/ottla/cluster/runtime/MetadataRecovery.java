package io.ottla.cluster.runtime;

import io.ottla.cluster.directory.identity.BrokerDirectories;
import io.ottla.platform.concurrent.RecurringTask;
import io.ottla.platform.result.ServiceResult;
import io.ottla.platform.time.GuardedClock;
import io.ottla.state.datagroup.LeaderReplica;
import io.ottla.state.datagroup.PartitionReplica;
import io.ottla.state.group.model.Group;
import io.ottla.state.metadata.CleanupPolicy;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.Names;
import io.ottla.state.metadata.Topic;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.state.partition.PartitionConfig;
import io.ottla.state.partition.PartitionId;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.LongStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Completes a manual recovery that may have rolled back the metadata. The data groups may then
 * contain ids and partitions that are missing from the metadata. Thread-safe; the work runs on a
 * virtual thread.
 *
 * <h2>Invariants</h2>
 *
 * A pending-recovery marker is written to {@code cluster.json} before any replica is modified.
 * While it is set, the cluster exposes no view and rejects commands, so no id is allocated and no
 * partition is dropped. The marker is cleared last, and all earlier steps can be repeated after a
 * crash.
 */
final class MetadataRecovery implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(MetadataRecovery.class);
  private static final Duration RETRY_INTERVAL = Duration.ofMillis(50);
  private static final Duration SUBMIT_TIMEOUT = Duration.ofSeconds(10);
  private static final int TOPICS_PER_ENTRY = 100;

  /**
   * Number of ids to skip after the highest known one. Clients may hold ids that they have not used
   * yet.
   */
  private static final int SKIPPED_IDS = 1_000_000;

  /**
   * A Kafka client can send any producer id. Counters above this are ignored, so that a bogus id
   * cannot exhaust the id space.
   */
  private static final int MAX_PLAUSIBLE_COUNTER = 1 << 30;

  private final ClusterMembers members;
  private final GuardedClock clock;
  private final Runnable onRecovered;
  private final MetadataGroup metadata;
  private final BrokerDirectories brokerDirectories;
  private final RecurringTask task;
  private volatile boolean isPending;

  /**
   * The value to advance the id counters to, or 0 until it is chosen. Confined to the task's
   * thread.
   */
  private long skipTo;

  /**
   * A partition as stored on the leader of its data group.
   *
   * @param minPartitions the partition count that its topic is known to have reached
   */
  private record StoredPartition(int group, PartitionReplica replica, int minPartitions) {}

  MetadataRecovery(
      ClusterMembers members,
      MetadataGroup metadata,
      BrokerDirectories brokerDirectories,
      GuardedClock clock,
      Runnable onRecovered) {
    this.members = members;
    this.clock = clock;
    this.onRecovered = onRecovered;
    this.metadata = metadata;
    this.brokerDirectories = brokerDirectories;
    this.isPending = brokerDirectories.recoveryState().isPending();
    this.task =
        new RecurringTask("recovery-" + members.identity().name(), RETRY_INTERVAL, this::attempt);
  }

  void start() {
    if (isPending) {
      task.start(Thread.ofVirtual());
    }
  }

  /** Returns whether the metadata must not be used yet. */
  boolean isPending() {
    return isPending;
  }

  private void attempt() {
    List<LeaderReplica> leaders = new ArrayList<>();
    members.dataGroups().forEach(group -> group.localLeader().ifPresent(leaders::add));
    if (leaders.size() < members.dataGroups().size() || metadata.leadership().isEmpty()) {
      return;
    }
    if (!repairMetadata(leaders)) {
      return;
    }
    try {
      brokerDirectories.completeRecovery(skipTo);
    } catch (IOException e) {
      throw new UncheckedIOException("failed to clear the recovery marker", e);
    }
    isPending = false;
    task.close();
    onRecovered.run();
    LOG.info("recovery completed: cluster={} idsSkippedTo={}", members.identity().name(), skipTo);
  }

  /**
   * Reconciles the metadata with the data groups. Returns false if a command was not committed or a
   * leader has changed.
   */
  private boolean repairMetadata(List<LeaderReplica> leaders) {
    // The identity may have been lost too. Committing this entry also ensures that the view
    // includes all earlier ones.
    if (!submit(new MetadataCommand.InitializeCluster(members.identity()))) {
      return false;
    }
    ClusterView view = metadata.view();
    Map<UUID, List<StoredPartition>> stored = partitionsByTopic(leaders);
    // A broker that restarted in the meantime may have listed only some of its partitions.
    for (ClusterDataGroup group : members.dataGroups()) {
      if (!group.localLeader().equals(Optional.of(leaders.get(group.number() - 1)))) {
        return false;
      }
    }
    if (skipTo == 0) {
      skipTo = Math.min(highestAllocatedCounter(view, leaders) + SKIPPED_IDS, Integer.MAX_VALUE);
    }
    // Skip the ids first: replacing a topic records which producer ids may have used the old one.
    if (!submit(new MetadataCommand.SkipIds(skipTo, skipTo))) {
      return false;
    }
    List<Topic> topics = correctedTopics(view, stored);
    for (int from = 0; from < topics.size(); from += TOPICS_PER_ENTRY) {
      List<Topic> batch = topics.subList(from, Math.min(from + TOPICS_PER_ENTRY, topics.size()));
      if (!submit(new MetadataCommand.PutTopics(batch))) {
        return false;
      }
    }
    return true;
  }

  private boolean submit(MetadataCommand command) {
    return metadata.submit(command, SUBMIT_TIMEOUT) instanceof ServiceResult.Ok;
  }

  /**
   * Returns the highest id counter found in the metadata, the data groups or an earlier recovery.
   */
  private long highestAllocatedCounter(ClusterView view, List<LeaderReplica> leaders) {
    ClusterIdentity identity = members.identity();
    LongStream used =
        leaders.stream()
            .flatMapToLong(
                leader -> LongStream.concat(leader.producerIds(), standaloneConsumerIds(leader)))
            .map(identity::counterOf)
            .filter(counter -> counter <= MAX_PLAUSIBLE_COUNTER);
    LongStream recorded =
        LongStream.of(
            view.consumersRegistered(),
            view.producersRegistered(),
            brokerDirectories.recoveryState().skippedTo());
    return LongStream.concat(used, recorded).max().orElseThrow();
  }

  private static LongStream standaloneConsumerIds(LeaderReplica leader) {
    return leader.groups().groups().stream()
        .flatMapToLong(group -> Group.implicitConsumerId(group.name()).stream());
  }

  private static Map<UUID, List<StoredPartition>> partitionsByTopic(List<LeaderReplica> leaders) {
    Map<UUID, List<StoredPartition>> byTopic = new HashMap<>();
    for (int group = 1; group <= leaders.size(); group++) {
      for (PartitionReplica replica : leaders.get(group - 1).partitions()) {
        var id = new PartitionId(replica.topicId(), replica.partition());
        int minPartitions =
            Math.max(replica.partition() + 1, leaders.get(group - 1).partitionCountFence(id));
        byTopic
            .computeIfAbsent(replica.topicId(), _ -> new ArrayList<>())
            .add(new StoredPartition(group, replica, minPartitions));
      }
    }
    return byTopic;
  }

  /** Returns the topics that must be replaced in or added to the metadata. */
  private List<Topic> correctedTopics(ClusterView view, Map<UUID, List<StoredPartition>> stored) {
    List<Topic> topics = new ArrayList<>();
    for (Topic existing : view.topics()) {
      List<StoredPartition> partitions = stored.getOrDefault(existing.id(), List.of());
      Topic topic =
          partitions.isEmpty() ? withNewId(existing) : mergeWithStored(existing, partitions);
      if (!existing.internal() && !topic.equals(existing)) {
        LOG.warn("topic corrected after recovery: old={} new={}", existing, topic);
        topics.add(topic);
      }
    }
    stored.forEach(
        (id, partitions) -> {
          if (view.topic(id).isEmpty()) {
            Topic topic = newQuarantineTopic(id, partitions);
            LOG.warn("quarantining partitions without a topic: topic={}", topic.name());
            topics.add(topic);
          }
        });
    return topics;
  }

  /**
   * Assigns a new id to a topic that has no stored partitions. Its deletion was lost from the
   * metadata, so its offsets restart, and clients must not mistake it for the old topic.
   */
  private Topic withNewId(Topic existing) {
    return new Topic(
            UUID.randomUUID(),
            existing.name(),
            existing.groupOfPartition(),
            existing.config(),
            clock.wallMs())
        .with(existing.precedence());
  }

  /**
   * Creates a topic for orphaned partitions. The original name is not reused, because they may be
   * left over from a restore or a deletion. Retention is disabled so that an operator can inspect
   * the data.
   */
  private Topic newQuarantineTopic(UUID id, List<StoredPartition> partitions) {
    PartitionReplica firstReplica = partitions.getFirst().replica();
    String name = "quarantined-" + id.toString().substring(0, 8) + "-" + firstReplica.topicName();
    TopicConfig config =
        TopicConfig.defaults(members.identity().retentionHours())
            .withRetentionMs(-1)
            .withCleanupPolicy(CleanupPolicy.COMPACT)
            .withMaxRecordBytes(TopicConfig.MAX_RECORD_BYTES_LIMIT);
    for (StoredPartition partition : partitions) {
      config = mergeRetention(config, partition.replica().config());
    }
    return new Topic(
        id,
        name.substring(0, Math.min(name.length(), Names.MAX_LABEL_LENGTH)),
        groupAssignment(List.of(), partitions),
        config,
        clock.wallMs());
  }

  /**
   * Extends a topic to all its stored partitions, with a configuration that retains at least what
   * theirs do.
   */
  private Topic mergeWithStored(Topic existing, List<StoredPartition> partitions) {
    TopicConfig config = existing.config();
    for (StoredPartition partition : partitions) {
      config = mergeRetention(config, partition.replica().config());
    }
    List<Integer> groups = groupAssignment(existing.groupOfPartition(), partitions);
    return existing.altered(config, groups, clock.millis());
  }

  /**
   * Returns the data group of each partition. A partition that no group stores is assigned an
   * arbitrary one.
   */
  private List<Integer> groupAssignment(List<Integer> existing, List<StoredPartition> partitions) {
    List<Integer> groups = new ArrayList<>(existing);
    for (StoredPartition partition : partitions) {
      while (groups.size() < partition.minPartitions()) {
        groups.add(1 + groups.size() % members.dataGroups().size());
      }
      groups.set(partition.replica().partition(), partition.group());
    }
    return groups;
  }

  /**
   * Returns a configuration that removes only records that both would remove, since either may be
   * the newer one.
   */
  static TopicConfig mergeRetention(TopicConfig existing, PartitionConfig stored) {
    if (existing.cleanupPolicy() == CleanupPolicy.NONE) {
      return existing;
    }
    boolean compacts = existing.compacted() && stored.compacted();
    if (!existing.retentionEnabled() || !stored.retentionEnabled()) {
      return compacts
          ? existing.withCleanupPolicy(CleanupPolicy.COMPACT)
          : existing
              .withCleanupPolicy(CleanupPolicy.DELETE)
              .withRetentionMs(-1)
              .withRetentionBytes(-1);
    }
    return existing
        .withCleanupPolicy(compacts ? CleanupPolicy.COMPACT_AND_DELETE : CleanupPolicy.DELETE)
        .withRetentionBytes(maxLimit(existing.retentionBytes(), stored.retentionBytes()))
        .withRetentionMs(maxLimit(existing.retentionMs(), stored.retentionMs()));
  }

  /** Returns the larger of two limits, where -1 means unlimited. */
  private static long maxLimit(long first, long second) {
    return first < 0 || second < 0 ? -1 : Math.max(first, second);
  }

  @Override
  public void close() {
    task.close();
    brokerDirectories.markClosed();
  }
}
