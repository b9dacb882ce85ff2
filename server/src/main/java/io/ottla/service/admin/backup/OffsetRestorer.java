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
 * Restores the committed offsets of consumer groups. Many commits run concurrently, because each
 * blocks until its Raft entry is committed. Not thread-safe.
 */
final class OffsetRestorer {
  private static final int MAX_IN_FLIGHT = 256;
  private static final Executor EXECUTOR = task -> Thread.ofVirtual().name("restore").start(task);

  private final Cluster cluster;
  private final GroupCoordinators coordinators;

  /** The restored partitions, by topic name in the backup and partition index. */
  private final Map<String, Map<Integer, RestoredPartition>> partitions = new HashMap<>();

  private final Map<TopicPartition, LogBounds.Bounds> bounds = new HashMap<>();
  private final Queue<CompletableFuture<ServiceResult<?>>> inFlight = new ArrayDeque<>();
  private final Set<String> groups = new HashSet<>();

  private record RestoredPartition(TopicPartition partition, String topic) {}

  OffsetRestorer(Cluster cluster, GroupCoordinators coordinators) {
    this.cluster = cluster;
    this.coordinators = coordinators;
  }

  /**
   * Registers a partition whose committed offsets are to be restored.
   *
   * @param nameInBackup the topic's name in the backup
   * @param topic the topic's name after the restore
   */
  void addPartition(
      String nameInBackup, String topic, TopicPartition partition, LogBounds.Bounds offsets) {
    partitions
        .computeIfAbsent(nameInBackup, _ -> new HashMap<>())
        .put(partition.partition(), new RestoredPartition(partition, topic));
    bounds.put(partition, offsets);
  }

  /**
   * Starts committing a group's offsets for the registered partitions. Blocks if too many commits
   * are in flight.
   */
  void commitAsync(GroupCommits group) throws RestoreRejectedException {
    List<RestoredCommit> commits = new ArrayList<>();
    for (BackedUpCommit commit : group.offsets()) {
      RestoredPartition restored =
          partitions.getOrDefault(commit.topic(), Map.of()).get(commit.partition());
      if (restored != null) {
        commits.add(
            new RestoredCommit(
                restored.partition(),
                new OffsetToCommit(restored.topic(), commit.offset(), commit.metadata()),
                bounds.get(restored.partition())));
      }
    }
    if (commits.isEmpty()) {
      return;
    }
    groups.add(group.group());
    inFlight.add(
        CompletableFuture.supplyAsync(
            () -> coordinators.crossCoordinatorRequests().restore(cluster, group.group(), commits),
            EXECUTOR));
    if (inFlight.size() >= MAX_IN_FLIGHT) {
      await(inFlight.remove());
    }
  }

  /** Waits until all offsets are committed, and returns the number of groups. */
  long finish() throws RestoreRejectedException {
    while (!inFlight.isEmpty()) {
      await(inFlight.remove());
    }
    return groups.size();
  }

  private static void await(CompletableFuture<ServiceResult<?>> commit)
      throws RestoreRejectedException {
    try {
      if (commit.join() instanceof ServiceResult.Rejected<?>(ServiceError error)) {
        throw new RestoreRejectedException(error);
      }
    } catch (CompletionException e) {
      throw new IllegalStateException("failed to restore committed offsets", e.getCause());
    }
  }
}
