package io.ottla.cluster.runtime.cluster;

import com.google.common.collect.Lists;
import io.ottla.cluster.api.LeaderQuery.DescribeStoredState;
import io.ottla.cluster.api.StoredState;
import io.ottla.cluster.api.StoredState.StoredTopic;
import io.ottla.cluster.directory.identity.BrokerDirectories;
import io.ottla.platform.concurrent.RecurringTask;
import io.ottla.platform.time.GuardedClock;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.state.metadata.CleanupPolicy;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.Names;
import io.ottla.state.metadata.Topic;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.state.partition.PartitionConfig;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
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
 * A recovery is recorded before the metadata group has a leader again: in {@code cluster.json} on a
 * single server, and otherwise in the controller quorum. Until it is marked as complete, no view is
 * current and the cluster rejects commands, so no id is allocated and no partition is dropped. All
 * steps before that mark can be repeated after a crash. They are submitted in one term of a local
 * leader, so none can follow another leader's mark.
 *
 * <h2>Recovery of a cell</h2>
 *
 * <ol>
 *   <li>Any node commits {@code RecoverCell}, which gives the lost brokers new assignments, and so
 *       fences their directories.
 *   <li>The target writes a directory with an empty replica of each group that has no majority. It
 *       starts 10,000 terms after the survivor.
 *   <li>The target submits {@code MarkBootstrapped}, and only then starts the broker. From then on,
 *       a missing directory is rebuilt.
 *   <li>The survivor is elected, and the empty replica catches up.
 *   <li>If the metadata group was among them, this class reconciles it with the data groups.
 * </ol>
 *
 * <p>{@code MarkRecovery} adds 10¹² to the view's index, before and after step 5, so the recovered
 * view supersedes all cached ones. Until the second mark, the leader neither confirms nor
 * propagates its view. Other cells keep serving with the one that they have, and drop no partition.
 * Caches of events are keyed by {@code ServingCluster.historyId}, which each recovery changes.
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

  private final ClusterMembers members;
  private final ClusterMode mode;
  private final GuardedClock clock;
  private final Runnable onRecovered;
  private final MetadataGroup metadata;
  private final BrokerDirectories brokerDirectories;
  private final RecurringTask task;

  /** Whether {@code cluster.json} records an incomplete recovery. */
  private volatile boolean isPendingOnDisk;

  /** The value to advance the id counters to, by recovery. Confined to the task's thread. */
  private final Map<Integer, Long> skipTargets = new HashMap<>();

  MetadataRecovery(
      ClusterMembers members,
      ClusterMode mode,
      BrokerDirectories brokerDirectories,
      GuardedClock clock,
      Runnable onRecovered) {
    this.members = members;
    this.mode = mode;
    this.clock = clock;
    this.onRecovered = onRecovered;
    this.metadata = mode.metadata();
    this.brokerDirectories = brokerDirectories;
    this.isPendingOnDisk = brokerDirectories.recoveryState().isPending();
    this.task =
        RecurringTask.onDemand("recovery-" + members.identity().name(), RETRY_INTERVAL, this::run);
  }

  /** Starts the task, except on a single server that was not recovered while it was stopped. */
  void start() {
    if (mode.isMultiNode() || isPendingOnDisk) {
      task.start(Thread.ofVirtual());
    }
  }

  /** Signals that a recovery may have begun. Does not block. */
  void wakeUp() {
    if (isPending()) {
      task.wakeUp();
    }
  }

  /** Returns whether the metadata must not be used yet. */
  boolean isPending() {
    return isPendingOnDisk || metadata.view().completedRecoveries() < mode.metadataRecoveryCount();
  }

  private Duration run() {
    Optional<Leadership> leader = metadata.leadership();
    if (leader.isPresent()
        && mode.hasLocalMetadataLeader()
        && leader.equals(metadata.leadership())
        && isPending()
        && members.dataGroups().stream().allMatch(group -> group.leader().isPresent())) {
      attempt(leader.get().term(), mode.metadataRecoveryCount());
    }
    return RecurringTask.repeatIf(isPending());
  }

  private void attempt(long term, int number) {
    // The identity or a split may have been lost too. Committing these entries also ensures that
    // the view includes all earlier ones, and none that were lost.
    List<MetadataCommand> preparation =
        List.of(
            new MetadataCommand.InitializeCluster(members.identity()),
            new MetadataCommand.SplitCells(members.identity()),
            new MetadataCommand.MarkRecovery(number, false));
    if (!submit(term, preparation) || !isPending()) {
      return;
    }
    Optional<List<StoredState>> stored = describeDataGroups();
    if (stored.isEmpty()) {
      return;
    }
    ClusterView view = metadata.view();
    long skipTo = skipTargets.computeIfAbsent(number, _ -> skipTarget(view, stored.get(), number));
    List<MetadataCommand> repair = new ArrayList<>();
    // Skip the ids first: replacing a topic records which producer ids may have used the old one.
    repair.add(new MetadataCommand.SkipIds(skipTo, skipTo));
    Lists.partition(correctedTopics(view, byTopic(stored.get())), TOPICS_PER_ENTRY)
        .forEach(topics -> repair.add(new MetadataCommand.PutTopics(topics)));
    repair.add(new MetadataCommand.MarkRecovery(number, true));
    if (submit(term, repair)) {
      complete(skipTo);
    }
  }

  private void complete(long skippedTo) {
    try {
      brokerDirectories.completeRecovery(skippedTo);
    } catch (IOException e) {
      throw new UncheckedIOException("failed to clear the recovery marker", e);
    }
    isPendingOnDisk = false;
    onRecovered.run();
    LOG.info(
        "recovery completed: cluster={} idsSkippedTo={}", members.identity().name(), skippedTo);
  }

  /** Submits the commands in order. Returns false at the first that is not known to be applied. */
  private boolean submit(long term, List<MetadataCommand> commands) {
    return commands.stream()
        .allMatch(command -> metadata.submitInTerm(term, command, SUBMIT_TIMEOUT));
  }

  /** Returns what each data group stores, or empty if a leader is unavailable or has changed. */
  private Optional<List<StoredState>> describeDataGroups() {
    List<StoredState> states = new ArrayList<>();
    for (ClusterDataGroup group : members.dataGroups()) {
      Optional<Leadership> leader = group.leader();
      Optional<StoredState> state =
          group.tryQueryLeader(new DescribeStoredState(members.identity(), group.number()));
      // A broker that restarted in the meantime may have listed only some of its partitions.
      if (state.isEmpty() || !leader.equals(group.leader())) {
        return Optional.empty();
      }
      states.add(state.get());
    }
    return Optional.of(states);
  }

  /**
   * Returns an id counter beyond those of the metadata, the data groups and earlier recoveries. The
   * skips of those may have been lost with the metadata, on another node.
   */
  private long skipTarget(ClusterView view, List<StoredState> stored, int number) {
    LongStream recorded =
        LongStream.of(
            view.consumersRegistered(),
            view.producersRegistered(),
            brokerDirectories.recoveryState().skippedTo());
    long highest =
        LongStream.concat(stored.stream().mapToLong(StoredState::highestCounter), recorded)
            .max()
            .orElseThrow();
    long skips = 1L << Math.clamp(number - 1, 0, Integer.SIZE); // more than all earlier ones
    return Math.min(highest + skips * SKIPPED_IDS, Integer.MAX_VALUE);
  }

  private static Map<UUID, List<StoredTopic>> byTopic(List<StoredState> stored) {
    return stored.stream()
        .flatMap(state -> state.topics().stream())
        .collect(Collectors.groupingBy(StoredTopic::id));
  }

  /** Returns the topics that must be replaced in or added to the metadata. */
  private List<Topic> correctedTopics(ClusterView view, Map<UUID, List<StoredTopic>> stored) {
    List<Topic> topics = new ArrayList<>();
    for (Topic existing : view.topics()) {
      List<StoredTopic> partitions = stored.getOrDefault(existing.id(), List.of());
      Topic topic =
          partitions.isEmpty() ? withNewId(existing) : mergeWithStored(existing, partitions);
      if (!existing.internal() && !topic.equals(existing)) {
        LOG.warn("topic corrected after recovery: old={} new={}", existing, topic);
        topics.add(topic);
      }
    }
    stored.forEach((id, partitions) -> {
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
  private Topic newQuarantineTopic(UUID id, List<StoredTopic> partitions) {
    String name =
        "quarantined-" + id.toString().substring(0, 8) + "-" + partitions.getFirst().name();
    TopicConfig config =
        TopicConfig.defaults(members.identity().retentionHours())
            .withRetentionMs(-1)
            .withCleanupPolicy(CleanupPolicy.COMPACT)
            .withMaxRecordBytes(TopicConfig.MAX_RECORD_BYTES_LIMIT);
    return new Topic(
        id,
        name.substring(0, Math.min(name.length(), Names.MAX_LABEL_LENGTH)),
        groupAssignment(List.of(), partitions),
        mergeRetention(config, partitions),
        clock.wallMs());
  }

  /**
   * Extends a topic to all its stored partitions, with a configuration that retains at least what
   * theirs do.
   */
  private Topic mergeWithStored(Topic existing, List<StoredTopic> partitions) {
    TopicConfig config = mergeRetention(existing.config(), partitions);
    List<Integer> groups = groupAssignment(existing.groupOfPartition(), partitions);
    return existing.altered(config, groups, clock.millis());
  }

  /**
   * Returns the data group of each partition. A partition that no group stores is assigned an
   * arbitrary one.
   */
  private List<Integer> groupAssignment(List<Integer> existing, List<StoredTopic> partitions) {
    List<Integer> groups = new ArrayList<>(existing);
    for (StoredTopic stored : partitions) {
      while (groups.size() < stored.minPartitions()) {
        groups.add(1 + groups.size() % members.dataGroups().size());
      }
      stored.partitions().forEach(partition -> groups.set(partition, stored.group()));
    }
    return groups;
  }

  private static TopicConfig mergeRetention(TopicConfig existing, List<StoredTopic> partitions) {
    TopicConfig merged = existing;
    for (StoredTopic stored : partitions) {
      for (PartitionConfig config : stored.configs()) {
        merged = mergeRetention(merged, config);
      }
    }
    return merged;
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
