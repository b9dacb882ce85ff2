package io.ottla.service.admin.backup;

import io.ottla.cluster.backup.restore.ReplayedCluster;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.coordinator.CrossCoordinatorRequests.RestoredCommit;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.state.group.GroupRequest.OffsetToCommit;
import io.ottla.state.group.decision.LogBounds;
import io.ottla.state.group.model.CommittedOffset;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.metadata.Topic;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;

/**
 * Restores the committed offsets of consumer groups. Many commits run concurrently, because each
 * blocks until its Raft entry is committed. Not thread-safe.
 */
final class OffsetRestorer {
  private static final int MAX_IN_FLIGHT = 256;
  private static final int MAX_OFFSETS_PER_COMMIT = 1000;
  private static final Executor EXECUTOR = task -> Thread.ofVirtual().name("restore").start(task);

  private final Cluster cluster;
  private final GroupCoordinators coordinators;

  /** The restored topics, by their id in the backup. */
  private final Map<UUID, TopicCopy> topics;

  private final Queue<CompletableFuture<Void>> inFlight = new ArrayDeque<>();

  OffsetRestorer(Cluster cluster, GroupCoordinators coordinators, List<TopicCopy> topics) {
    this.cluster = cluster;
    this.coordinators = coordinators;
    this.topics = bySourceId(topics);
  }

  private static Map<UUID, TopicCopy> bySourceId(List<TopicCopy> topics) {
    return topics.stream().collect(Collectors.toMap(copy -> copy.source().id(), copy -> copy));
  }

  /**
   * Starts committing a group's offsets for the restored topics. Blocks if too many commits are in
   * flight.
   */
  void commitAsync(Group group, ReplayedCluster backup) {
    List<RestoredCommit> commits = new ArrayList<>();
    for (Map.Entry<TopicPartition, CommittedOffset> entry : group.offsets().entrySet()) {
      TopicCopy copy = topics.get(entry.getKey().topicId());
      int partition = entry.getKey().partition();
      CommittedOffset committed = entry.getValue();
      if (copy != null && isRestorable(copy.source(), entry)) {
        LogBounds.Bounds range = copy.ranges().get(partition);
        long offset =
            Math.min(backup.validatedOffset(entry.getKey(), committed), range.endOffset());
        commits.add(
            new RestoredCommit(
                new TopicPartition(copy.target().id(), partition),
                new OffsetToCommit(copy.target().name(), offset, committed.metadata()),
                range));
      }
      if (commits.size() == MAX_OFFSETS_PER_COMMIT) {
        submit(group.name(), commits);
        commits = new ArrayList<>();
      }
    }
    submit(group.name(), commits);
  }

  private static boolean isRestorable(
      Topic topic, Map.Entry<TopicPartition, CommittedOffset> commit) {
    return topic.hasPartition(commit.getKey().partition()) && commit.getValue().offset() >= 0;
  }

  /** Returns the groups of a backup that have offsets to restore in these topics. */
  static List<Group> findGroups(ReplayedCluster backup, List<TopicCopy> topics) {
    Map<UUID, TopicCopy> copies = bySourceId(topics);
    List<Group> groups = new ArrayList<>();
    for (Group group : backup.namedGroups()) {
      for (Map.Entry<TopicPartition, CommittedOffset> entry : group.offsets().entrySet()) {
        TopicCopy copy = copies.get(entry.getKey().topicId());
        if (copy != null && isRestorable(copy.source(), entry)) {
          groups.add(group);
          break;
        }
      }
    }
    return groups;
  }

  private void submit(String group, List<RestoredCommit> commits) {
    if (commits.isEmpty()) {
      return;
    }
    inFlight.add(
        CompletableFuture.runAsync(
            () -> coordinators.crossCoordinatorRequests().restore(cluster, group, commits),
            EXECUTOR));
    if (inFlight.size() >= MAX_IN_FLIGHT) {
      await(inFlight.remove());
    }
  }

  /** Waits until all offsets are committed. */
  void finish() {
    while (!inFlight.isEmpty()) {
      await(inFlight.remove());
    }
  }

  private static void await(CompletableFuture<Void> commit) {
    try {
      commit.join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof ServiceException rejection) {
        throw rejection;
      }
      throw new IllegalStateException("failed to restore committed offsets", e.getCause());
    }
  }
}
