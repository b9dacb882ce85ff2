package io.ottla.service.admin.backup;

import io.ottla.cluster.api.EndOffsets;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.backup.archive.EventRange;
import io.ottla.cluster.backup.restore.ReplayedCluster;
import io.ottla.cluster.backup.restore.SelectedBackup;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.platform.result.ServiceResult;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.MetadataCommand.FinishRestore.Undo;
import io.ottla.state.metadata.Topic;
import io.ottla.state.metadata.TopicDeletion;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * What is known about the topics of a backup after its restore point. Not thread-safe.
 *
 * <p>Invariant: a loss is counted only against end offsets that cover every acknowledged event,
 * which are those of the topic's deletion or those that it has now. Otherwise it is unknown.
 */
final class TopicHistory {
  private final Optional<Cluster> local;

  /** The metadata of the newest restore point. Empty if the cluster is local. */
  private final Optional<ClusterView> newest;

  /**
   * The loss of one restored topic.
   *
   * @param undo present if the topic is known to have been deleted
   */
  record Comparison(TopicLoss loss, Optional<Undo> undo) {}

  private TopicHistory(Optional<Cluster> local, Optional<ClusterView> newest) {
    this.local = local;
    this.newest = newest;
  }

  static TopicHistory of(Deployment deployment, SelectedBackup backup) throws IOException {
    Optional<Cluster> local = findLocalCluster(deployment, backup);
    return new TopicHistory(
        local, local.isPresent() ? Optional.empty() : backup.readNewestMetadata());
  }

  /** Returns the cluster of a backup, with a current view, if this deployment has it. */
  static Optional<Cluster> findLocalCluster(Deployment deployment, SelectedBackup backup) {
    Optional<Cluster> local =
        deployment.onlineClusters().stream()
            .filter(cluster -> cluster.identity().backupId().equals(backup.chain().archive().id()))
            .filter(cluster -> !cluster.identity().isDrill())
            .findAny();
    if (local.isPresent() && !local.get().awaitCurrentView()) {
      throw local.get().staleViewError().exception();
    }
    return local;
  }

  /** Returns the metadata that knows the most erasures by key of a backup's cluster. */
  ClusterView latestErasures(SelectedBackup backup, boolean skipsDamage) throws IOException {
    return local.isPresent() ? local.get().view() : backup.readLatestErasures(skipsDamage);
  }

  /** Compares a restored topic with what its original has had last. Blocks to query the leaders. */
  Comparison compare(ReplayedCluster backup, TopicCopy copy, QueueRestorer queues)
      throws IOException {
    Topic source = copy.source();
    Optional<ClusterView> latest = local.map(Cluster::view).or(() -> newest);
    Optional<TopicDeletion> deletion = latest.flatMap(view -> view.topicDeletion(source.id()));
    Optional<List<EventRange>> later =
        latest
            .filter(backup::precedes)
            .flatMap(_ -> deletion.map(TopicDeletion::endOffsets).or(() -> currentOffsets(source)))
            .flatMap(endOffsets -> rangesUpTo(endOffsets, copy));
    List<EventRange> damaged =
        backup.summary().lost().stream()
            .filter(range -> range.topic().equals(source.name()))
            .toList();
    long missingEvents =
        later.isEmpty() ? Long.MAX_VALUE : count(later.get()) + backup.countUndecided(source);

    // Each missing event takes at most one job from a queue that gets the others back.
    Map<Long, Long> expired =
        new HashMap<>(deletion.map(TopicDeletion::expiredBySource).orElse(Map.of()));
    expired.replaceAll(
        (id, jobs) -> queues.returnsJobsOf(id) ? Math.min(jobs, missingEvents) : jobs);

    TopicLoss loss = new TopicLoss(damaged, OptionalLong.empty(), OptionalLong.empty());
    if (later.isPresent()) {
      long missingJobs = expired.values().stream().mapToLong(Long::longValue).sum();
      loss =
          new TopicLoss(damaged, OptionalLong.of(count(damaged)), OptionalLong.of(queues.damaged()))
              .plus(
                  new TopicLoss(
                      later.get(), OptionalLong.of(missingEvents), OptionalLong.of(missingJobs)));
    }
    boolean isComplete =
        loss.events().equals(OptionalLong.of(0)) && copy.target().name().equals(source.name());
    return new Comparison(
        loss, deletion.map(_ -> new Undo(source.id(), isComplete, expired, queues.addedSources())));
  }

  private Optional<List<Long>> currentOffsets(Topic topic) {
    return local
        .filter(cluster -> cluster.view().topic(topic.id()).isPresent())
        .flatMap(cluster ->
            ServiceResult.of(() -> LeaderRetry.call(cluster, () -> EndOffsets.of(cluster, topic)))
                .toOptional());
  }

  /**
   * Returns the offsets from the end of each restored partition on. Returns empty if the end
   * offsets are unknown, or if an unclean recovery has lowered them.
   */
  private static Optional<List<EventRange>> rangesUpTo(List<Long> endOffsets, TopicCopy copy) {
    if (endOffsets.size() < copy.ranges().size()) {
      return Optional.empty();
    }
    List<EventRange> ranges = new ArrayList<>();
    for (int partition = 0; partition < endOffsets.size(); partition++) {
      long first = partition < copy.ranges().size() ? copy.ranges().get(partition).endOffset() : 0;
      long end = endOffsets.get(partition);
      if (first > end) {
        return Optional.empty();
      }
      if (first < end) {
        ranges.add(new EventRange(copy.source().name(), partition, first, end - 1));
      }
    }
    return Optional.of(ranges);
  }

  private static long count(List<EventRange> ranges) {
    return ranges.stream().mapToLong(range -> range.lastOffset() - range.firstOffset() + 1).sum();
  }
}
