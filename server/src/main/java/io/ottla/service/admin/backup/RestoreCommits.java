package io.ottla.service.admin.backup;

import io.ottla.cluster.runtime.Cluster;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.coordinator.CrossCoordinatorRequests.RestoredCommit;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.state.group.GroupRequest.OffsetToCommit;
import io.ottla.state.group.decision.LogBounds;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.storage.archive.GroupCommits;
import io.ottla.storage.archive.GroupCommits.BackedUpCommit;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;

/**
 * Commits the offsets of consumer groups in topics that are being restored. Many groups are under
 * way at a time, since each commit waits for its entry. Used by one thread.
 */
final class RestoreCommits {
  private static final int MOST_UNDER_WAY = 256;
  private static final Executor THREADS = task -> Thread.ofVirtual().name("restore").start(task);

  private final Cluster cluster;
  private final GroupCoordinators coordinators;

  /** The restored partitions and their offsets, by the topic's name in the backup. */
  private final Map<String, Map<Integer, RestoredPartition>> partitions = new HashMap<>();

  private final Map<TopicPartition, LogBounds.Bounds> bounds = new HashMap<>();
  private final Queue<CompletableFuture<ServiceResult<?>>> underWay = new ArrayDeque<>();
  private final Set<String> groups = new HashSet<>();

  private record RestoredPartition(TopicPartition partition, String topic) {}

  RestoreCommits(Cluster cluster, GroupCoordinators coordinators) {
    this.cluster = cluster;
    this.coordinators = coordinators;
  }

  /**
   * Adds a restored partition, whose commits are restored then.
   *
   * @param nameInBackup the topic's name in the backup
   * @param topic the topic's name now
   */
  void add(String nameInBackup, String topic, TopicPartition partition, LogBounds.Bounds offsets) {
    partitions
        .computeIfAbsent(nameInBackup, _ -> new HashMap<>())
        .put(partition.partition(), new RestoredPartition(partition, topic));
    bounds.put(partition, offsets);
  }

  /** Begins to commit the group's offsets in restored partitions. */
  void commit(GroupCommits group) throws RestoreRejectedException {
    List<RestoredCommit> targets = new ArrayList<>();
    for (BackedUpCommit commit : group.offsets()) {
      RestoredPartition restored =
          partitions.getOrDefault(commit.topic(), Map.of()).get(commit.partition());
      if (restored != null) {
        targets.add(
            new RestoredCommit(
                restored.partition(),
                new OffsetToCommit(restored.topic(), commit.offset(), commit.metadata()),
                bounds.get(restored.partition())));
      }
    }
    if (targets.isEmpty()) {
      return;
    }
    groups.add(group.group());
    underWay.add(
        CompletableFuture.supplyAsync(
            () -> coordinators.anywhere().restore(cluster, group.group(), targets), THREADS));
    if (underWay.size() >= MOST_UNDER_WAY) {
      await(underWay.remove());
    }
  }

  /** Waits until all offsets are committed, and returns the number of groups. */
  long finish() throws RestoreRejectedException {
    while (!underWay.isEmpty()) {
      await(underWay.remove());
    }
    return groups.size();
  }

  private static void await(CompletableFuture<ServiceResult<?>> commit)
      throws RestoreRejectedException {
    try {
      if (commit.join() instanceof ServiceResult.Rejected<?>(ServiceError refusal)) {
        throw new RestoreRejectedException(refusal);
      }
    } catch (CompletionException e) {
      throw new IllegalStateException("a commit was not restored", e.getCause());
    }
  }
}
