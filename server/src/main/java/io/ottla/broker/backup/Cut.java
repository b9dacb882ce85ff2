package io.ottla.broker.backup;

import io.ottla.backup.BackupHeading;
import io.ottla.backup.BackupHeading.BackedUpRange;
import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.Refusal;
import io.ottla.broker.coordinate.GroupRefusals;
import io.ottla.broker.coordinate.LeaderWait;
import io.ottla.broker.host.Cluster;
import io.ottla.broker.serve.DataGroup;
import io.ottla.broker.store.Outcome;
import io.ottla.broker.store.PartitionReader;
import io.ottla.metadata.ClusterIdentity;
import io.ottla.metadata.ClusterView;
import io.ottla.metadata.Topic;
import io.ottla.metadata.TopicConfig;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Decides where a backup begins and ends in each partition. The partitions have to be held before.
 * Stateless.
 */
final class Cut {
  private Cut() {}

  /**
   * Returns the heading of a backup of these topics. Everything that was acknowledged before the
   * call lies below the ends in it. No removal of records that was decided earlier is still on its
   * way when this returns.
   */
  static Answer<BackupHeading> of(Cluster cluster, List<Topic> topics, boolean wholeCluster) {
    Instant now = Instant.now().truncatedTo(ChronoUnit.SECONDS);
    SortedSet<Integer> groups = new TreeSet<>();
    topics.forEach(topic -> groups.addAll(topic.groupOfPartition()));
    for (int group : groups) {
      Optional<Refusal> refusal = settle(cluster, cluster.dataGroup(group));
      if (refusal.isPresent()) {
        return Answer.refused(refusal.get());
      }
    }
    List<BackupHeading.BackedUpTopic> described = new ArrayList<>();
    for (Topic topic : topics) {
      List<BackedUpRange> ranges = new ArrayList<>();
      for (int partition = 0; partition < topic.partitions(); partition++) {
        int number = partition;
        Answer<BackedUpRange> range = LeaderWait.in(cluster, () -> range(cluster, topic, number));
        switch (range) {
          case Answer.Ok<BackedUpRange>(BackedUpRange found) -> ranges.add(found);
          case Answer.Refused<BackedUpRange>(Refusal refusal) -> {
            return Answer.refused(refusal);
          }
        }
      }
      described.add(describe(topic, ranges));
    }
    List<String> queues =
        cluster.view().queues().stream()
            .filter(queue -> topics.stream().map(Topic::name).anyMatch(queue.topics()::contains))
            .map(queue -> queue.name())
            .toList();
    return Answer.ok(
        new BackupHeading(now.toString(), describe(cluster), wholeCluster, described)
            .naming(queues));
  }

  /**
   * Appends an empty entry to the group. Once it is applied, all entries before it are applied or
   * will never be.
   */
  private static Optional<Refusal> settle(Cluster cluster, DataGroup group) {
    Answer<Outcome> settled =
        LeaderWait.in(
            cluster,
            () ->
                group.accumulator().submitAndAwait(List.of()).equals(Outcome.DONE)
                    ? Answer.ok(Outcome.DONE)
                    : Answer.refused(noLeader(group)));
    return settled instanceof Answer.Refused<?>(Refusal refusal)
        ? Optional.of(refusal)
        : Optional.empty();
  }

  private static Refusal noLeader(DataGroup group) {
    return GroupRefusals.noLeader("data group " + group.number());
  }

  /** Returns the partition's offsets; none if the partition is about to be created. */
  private static Answer<BackedUpRange> range(Cluster cluster, Topic topic, int partition) {
    DataGroup group = cluster.dataGroup(topic, partition);
    Optional<PartitionReader> leader = group.leaderReader();
    Optional<BackedUpRange> found =
        leader
            .flatMap(reader -> reader.range(topic.id(), partition))
            .map(range -> new BackedUpRange(range.startOffset(), range.endOffset()));
    return found.isPresent() || (leader.isPresent() && cluster.provesGroup(group, topic, partition))
        ? Answer.ok(found.orElse(new BackedUpRange(0, 0)))
        : Answer.refused(noLeader(group));
  }

  private static BackupHeading.BackedUpTopic describe(Topic topic, List<BackedUpRange> ranges) {
    TopicConfig config = topic.config();
    return new BackupHeading.BackedUpTopic(
        topic.name(),
        config.retentionHours(),
        config.retentionBytes(),
        config.segmentBytes(),
        config.compression().text(),
        config.cleanupPolicy().text(),
        config.maxRecordBytes(),
        config.timestampType().text(),
        ranges);
  }

  private static BackupHeading.BackedUpCluster describe(Cluster cluster) {
    ClusterIdentity identity = cluster.identity();
    ClusterView view = cluster.view();
    return new BackupHeading.BackedUpCluster(
        identity.name(),
        identity.number(),
        identity.brokers().size(),
        identity.defaultPartitions(),
        identity.retentionHours(),
        view.consumersRegistered(),
        view.producersRegistered());
  }
}
