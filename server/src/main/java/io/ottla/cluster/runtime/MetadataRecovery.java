package io.ottla.cluster.runtime;

import io.ottla.cluster.directory.identity.BrokerDirectories;
import io.ottla.platform.concurrent.RecurringTask;
import io.ottla.platform.result.ServiceResult;
import io.ottla.platform.time.GuardedClock;
import io.ottla.state.group.model.Group;
import io.ottla.state.metadata.CleanupPolicy;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.Names;
import io.ottla.state.metadata.Topic;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.state.partition.LeaderReplica;
import io.ottla.state.partition.PartitionConfig;
import io.ottla.state.partition.PartitionReplica;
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
 * Ends a recovery by hand in which the metadata may have gone back. The data groups may then know
 * ids and partitions that the metadata does not know. Thread-safe; the work has a virtual thread.
 *
 * <h2>Always true</h2>
 *
 * {@code cluster.json} says that a recovery is pending before any replica changes. While it says
 * so, the cluster has no view and takes no command: no id is given, and no partition is dropped.
 * The note is removed last, and all steps before that may be repeated after a crash.
 */
final class MetadataRecovery implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(MetadataRecovery.class);
  private static final Duration PAUSE = Duration.ofMillis(50);
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final int TOPICS_PER_ENTRY = 100;

  /** Ids that are left out behind the highest known one. Clients may have them, still unused. */
  private static final int SKIPPED_IDS = 1_000_000;

  /** A Kafka client may send any id. Higher ones are taken for made up, so that ids remain. */
  private static final int HIGHEST_BELIEVED = 1 << 30;

  private final ClusterMembers members;
  private final GuardedClock clock;
  private final Runnable onRecovered;
  private final MetadataGroup metadata;
  private final BrokerDirectories homes;
  private final RecurringTask task;
  private volatile boolean isPending;

  /** The number of ids that count as given; 0 until it is chosen. Only the task uses it. */
  private long skipTo;

  /** A partition as the leader of its data group has it. */
  private record StoredPartition(int group, PartitionReplica replica) {}

  MetadataRecovery(
      ClusterMembers members,
      MetadataGroup metadata,
      BrokerDirectories homes,
      GuardedClock clock,
      Runnable onRecovered) {
    this.members = members;
    this.clock = clock;
    this.onRecovered = onRecovered;
    this.metadata = metadata;
    this.homes = homes;
    this.isPending = homes.recovered().isPending();
    this.task = new RecurringTask("recovery-" + members.identity().name(), PAUSE, this::attempt);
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
    members.dataGroups().forEach(group -> group.ledHere().ifPresent(leaders::add));
    if (leaders.size() < members.dataGroups().size() || metadata.leadership().isEmpty()) {
      return;
    }
    if (!mend(leaders)) {
      return;
    }
    try {
      homes.endRecovery(skipTo);
    } catch (IOException e) {
      throw new UncheckedIOException("the end of the recovery cannot be written down", e);
    }
    isPending = false;
    task.close();
    onRecovered.run();
    LOG.info("recovery has ended: cluster={} idsSkippedTo={}", members.identity().name(), skipTo);
  }

  /** Makes the metadata fit the data groups. Returns false if a command was not committed. */
  private boolean mend(List<LeaderReplica> leaders) {
    // The identity may be lost as well. After this entry, the view has all earlier ones.
    if (!submit(new MetadataCommand.InitializeCluster(members.identity()))) {
      return false;
    }
    ClusterView view = metadata.view();
    Map<UUID, List<StoredPartition>> held = partitions(leaders);
    // A broker that was started again meanwhile may show only a part of its partitions.
    for (ClusterDataGroup group : members.dataGroups()) {
      if (!group.ledHere().equals(Optional.of(leaders.get(group.number() - 1)))) {
        return false;
      }
    }
    if (skipTo == 0) {
      skipTo = Math.min(highestGiven(view, leaders) + SKIPPED_IDS, Integer.MAX_VALUE);
    }
    // The ids come first: a topic that is replaced remembers which producers may know it.
    if (!submit(new MetadataCommand.SkipIds(skipTo, skipTo))) {
      return false;
    }
    List<Topic> topics = corrections(view, held);
    for (int from = 0; from < topics.size(); from += TOPICS_PER_ENTRY) {
      List<Topic> part = topics.subList(from, Math.min(from + TOPICS_PER_ENTRY, topics.size()));
      if (!submit(new MetadataCommand.PutTopics(part))) {
        return false;
      }
    }
    return true;
  }

  private boolean submit(MetadataCommand command) {
    return metadata.submit(command, TIMEOUT) instanceof ServiceResult.Ok;
  }

  /** Returns the highest counter of an id that anything here knows of. */
  private long highestGiven(ClusterView view, List<LeaderReplica> leaders) {
    ClusterIdentity identity = members.identity();
    LongStream used =
        leaders.stream()
            .flatMapToLong(led -> LongStream.concat(led.producerIds(), loneConsumers(led)))
            .map(identity::counterOf)
            .filter(counter -> counter <= HIGHEST_BELIEVED);
    LongStream counted =
        LongStream.of(
            view.consumersRegistered(), view.producersRegistered(), homes.recovered().skippedTo());
    return LongStream.concat(used, counted).max().orElseThrow();
  }

  private static LongStream loneConsumers(LeaderReplica led) {
    return led.groups().groups().stream()
        .filter(Group::isImplicit)
        .map(group -> group.name().substring(Group.IMPLICIT_PREFIX.length()))
        .filter(digits -> digits.matches("\\d{1,18}"))
        .mapToLong(Long::parseLong);
  }

  private static Map<UUID, List<StoredPartition>> partitions(List<LeaderReplica> leaders) {
    Map<UUID, List<StoredPartition>> byTopic = new HashMap<>();
    for (int group = 1; group <= leaders.size(); group++) {
      for (PartitionReplica replica : leaders.get(group - 1).partitions()) {
        byTopic
            .computeIfAbsent(replica.topicId(), _ -> new ArrayList<>())
            .add(new StoredPartition(group, replica));
      }
    }
    return byTopic;
  }

  /** Returns the topics that the view must have in place of its own, or beside them. */
  private List<Topic> corrections(ClusterView view, Map<UUID, List<StoredPartition>> held) {
    List<Topic> topics = new ArrayList<>();
    for (Topic listed : view.topics()) {
      List<StoredPartition> partitions = held.getOrDefault(listed.id(), List.of());
      Topic topic = partitions.isEmpty() ? renewed(listed) : covering(listed, partitions);
      if (!listed.internal() && !topic.equals(listed)) {
        LOG.warn("topic is corrected after a recovery: was={} is={}", listed, topic);
        topics.add(topic);
      }
    }
    held.forEach(
        (id, partitions) -> {
          if (view.topic(id).isEmpty()) {
            Topic topic = setAside(id, partitions);
            LOG.warn("partitions without a topic are set aside: topic={}", topic.name());
            topics.add(topic);
          }
        });
    return topics;
  }

  /**
   * Returns a topic without partitions under a new id. Its deletion was lost, so its offsets begin
   * again, and clients must not take it for the one that they knew.
   */
  private Topic renewed(Topic listed) {
    return new Topic(
        UUID.randomUUID(),
        listed.name(),
        listed.groupOfPartition(),
        listed.config(),
        clock.millis());
  }

  /**
   * Returns a topic for partitions that have none. It does not get its old name, since it may be
   * the rest of a restore or of a deletion. Nothing of it expires before a person has looked.
   */
  private Topic setAside(UUID id, List<StoredPartition> partitions) {
    PartitionReplica any = partitions.getFirst().replica();
    String name = "set-aside-" + id.toString().substring(0, 8) + "-" + any.topicName();
    TopicConfig config =
        TopicConfig.defaults(-1)
            .withCleanupPolicy(CleanupPolicy.COMPACT)
            .withMaxRecordBytes(TopicConfig.MAX_RECORD_BYTES_LIMIT);
    for (StoredPartition each : partitions) {
      config = keepingMore(config, each.replica().config());
    }
    return new Topic(
        id,
        name.substring(0, Math.min(name.length(), Names.MAX_LABEL_LENGTH)),
        placed(List.of(), partitions),
        config,
        clock.millis());
  }

  /**
   * Returns a topic with all its partitions, and with settings that remove none of their events.
   */
  private Topic covering(Topic listed, List<StoredPartition> partitions) {
    TopicConfig config = listed.config();
    for (StoredPartition each : partitions) {
      config = keepingMore(config, each.replica().config());
    }
    List<Integer> groups = placed(listed.groupOfPartition(), partitions);
    return new Topic(listed.id(), listed.name(), groups, config, listed.createdAtMs());
  }

  /** Returns the group of each partition. One that no group has gets any group. */
  private List<Integer> placed(List<Integer> listed, List<StoredPartition> partitions) {
    List<Integer> groups = new ArrayList<>(listed);
    for (StoredPartition each : partitions) {
      while (groups.size() <= each.replica().partition()) {
        groups.add(1 + groups.size() % members.dataGroups().size());
      }
      groups.set(each.replica().partition(), each.group());
    }
    return groups;
  }

  /** Returns settings that remove only what both would remove. Either may be the newer one. */
  static TopicConfig keepingMore(TopicConfig listed, PartitionConfig held) {
    boolean compacts = listed.compacted() && held.compacted();
    if (!listed.retentionEnabled() || !held.retentionEnabled()) {
      return compacts
          ? listed.withCleanupPolicy(CleanupPolicy.COMPACT)
          : listed
              .withCleanupPolicy(CleanupPolicy.DELETE)
              .withRetentionHours(-1)
              .withRetentionBytes(-1);
    }
    TopicConfig config =
        listed
            .withCleanupPolicy(compacts ? CleanupPolicy.COMPACT_AND_DELETE : CleanupPolicy.DELETE)
            .withRetentionBytes(more(listed.retentionBytes(), held.retentionBytes()));
    long keptMs = more(listed.retentionMs(), held.retentionMs());
    return keptMs == listed.retentionMs()
        ? config
        : config.withRetentionHours(keptMs < 0 ? -1 : keptMs / TopicConfig.MS_PER_HOUR);
  }

  /** Returns the larger of two bounds, where -1 is none. */
  private static long more(long one, long other) {
    return one < 0 || other < 0 ? -1 : Math.max(one, other);
  }

  @Override
  public void close() {
    task.close();
    homes.end();
  }
}
