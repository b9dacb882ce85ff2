package io.ottla.broker.backup;

import io.ottla.backup.GroupCommits;
import io.ottla.backup.GroupCommits.BackedUpCommit;
import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.Refusal;
import io.ottla.broker.coordinate.AnyCoordinator.RestoredCommit;
import io.ottla.broker.coordinate.GroupCoordinators;
import io.ottla.broker.host.Cluster;
import io.ottla.groups.GroupRequest.Target;
import io.ottla.groups.decision.LogBounds;
import io.ottla.groups.state.TopicPartition;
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
  private final Queue<CompletableFuture<Answer<?>>> underWay = new ArrayDeque<>();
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
  void commit(GroupCommits group) throws RestoreRefusedException {
    List<RestoredCommit> targets = new ArrayList<>();
    for (BackedUpCommit commit : group.offsets()) {
      RestoredPartition restored =
          partitions.getOrDefault(commit.topic(), Map.of()).get(commit.partition());
      if (restored != null) {
        targets.add(
            new RestoredCommit(
                restored.partition(),
                new Target(restored.topic(), commit.offset(), commit.metadata()),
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
  long finish() throws RestoreRefusedException {
    while (!underWay.isEmpty()) {
      await(underWay.remove());
    }
    return groups.size();
  }

  private static void await(CompletableFuture<Answer<?>> commit) throws RestoreRefusedException {
    try {
      if (commit.join() instanceof Answer.Refused<?>(Refusal refusal)) {
        throw new RestoreRefusedException(refusal);
      }
    } catch (CompletionException e) {
      throw new IllegalStateException("a commit was not restored", e.getCause());
    }
  }
}
