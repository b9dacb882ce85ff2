package io.ottla.service.admin.backup;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.runtime.Cluster;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.coordinator.CoordinatorErrors;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.Topic;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.state.partition.CommandResult;
import io.ottla.state.partition.PartitionReader;
import io.ottla.storage.archive.BackupHeader;
import io.ottla.storage.archive.BackupHeader.BackedUpRange;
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
final class BackupBoundary {
  private BackupBoundary() {}

  /**
   * Returns the heading of a backup of these topics. Everything that was acknowledged before the
   * call lies below the ends in it. No removal of records that was decided earlier is still on its
   * way when this returns.
   */
  static ServiceResult<BackupHeader> of(Cluster cluster, List<Topic> topics, boolean wholeCluster) {
    Instant now = Instant.now().truncatedTo(ChronoUnit.SECONDS);
    SortedSet<Integer> groups = new TreeSet<>();
    topics.forEach(topic -> groups.addAll(topic.groupOfPartition()));
    for (int group : groups) {
      Optional<ServiceError> refusal = settle(cluster, cluster.dataGroup(group));
      if (refusal.isPresent()) {
        return ServiceResult.rejected(refusal.get());
      }
    }
    List<BackupHeader.BackedUpTopic> described = new ArrayList<>();
    for (Topic topic : topics) {
      List<BackedUpRange> ranges = new ArrayList<>();
      for (int partition = 0; partition < topic.partitions(); partition++) {
        int number = partition;
        ServiceResult<BackedUpRange> range =
            LeaderRetry.call(cluster, () -> range(cluster, topic, number));
        switch (range) {
          case ServiceResult.Ok<BackedUpRange>(BackedUpRange found) -> ranges.add(found);
          case ServiceResult.Rejected<BackedUpRange>(ServiceError refusal) -> {
            return ServiceResult.rejected(refusal);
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
    return ServiceResult.ok(
        new BackupHeader(now.toString(), describe(cluster), wholeCluster, described)
            .withQueues(queues));
  }

  /**
   * Appends an empty entry to the group. Once it is applied, all entries before it are applied or
   * will never be.
   */
  private static Optional<ServiceError> settle(Cluster cluster, DataGroup group) {
    ServiceResult<CommandResult> settled =
        LeaderRetry.call(
            cluster,
            () ->
                group.accumulator().submitAndAwait(List.of()).equals(CommandResult.DONE)
                    ? ServiceResult.ok(CommandResult.DONE)
                    : ServiceResult.rejected(noLeader(group)));
    return settled instanceof ServiceResult.Rejected<?>(ServiceError refusal)
        ? Optional.of(refusal)
        : Optional.empty();
  }

  private static ServiceError noLeader(DataGroup group) {
    return CoordinatorErrors.noLeader("data group " + group.number());
  }

  /** Returns the partition's offsets; none if the partition is about to be created. */
  private static ServiceResult<BackedUpRange> range(Cluster cluster, Topic topic, int partition) {
    DataGroup group = cluster.dataGroup(topic, partition);
    Optional<PartitionReader> leader = group.leaderReader();
    Optional<BackedUpRange> found =
        leader
            .flatMap(reader -> reader.range(topic.id(), partition))
            .map(range -> new BackedUpRange(range.startOffset(), range.endOffset()));
    return found.isPresent()
            || (leader.isPresent() && cluster.confirmOwnership(group, topic, partition))
        ? ServiceResult.ok(found.orElse(new BackedUpRange(0, 0)))
        : ServiceResult.rejected(noLeader(group));
  }

  private static BackupHeader.BackedUpTopic describe(Topic topic, List<BackedUpRange> ranges) {
    TopicConfig config = topic.config();
    return new BackupHeader.BackedUpTopic(
        topic.name(),
        config.retentionHours(),
        config.retentionBytes(),
        config.segmentBytes(),
        config.compression().configName(),
        config.cleanupPolicy().text(),
        config.maxRecordBytes(),
        config.timestampType().text(),
        ranges);
  }

  private static BackupHeader.BackedUpCluster describe(Cluster cluster) {
    ClusterIdentity identity = cluster.identity();
    ClusterView view = cluster.view();
    return new BackupHeader.BackedUpCluster(
        identity.name(),
        identity.number(),
        identity.brokers().size(),
        identity.defaultPartitions(),
        identity.retentionHours(),
        view.consumersRegistered(),
        view.producersRegistered());
  }
}
