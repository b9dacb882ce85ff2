package io.ottla.service.admin.backup;

import io.ottla.cluster.restore.ReplayedCluster;
import io.ottla.cluster.runtime.Cluster;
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
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Function;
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
  private final Map<UUID, RestorePlan.TopicCopy> topics = new HashMap<>();

  private final Queue<CompletableFuture<Void>> inFlight = new ArrayDeque<>();
  private final Set<String> groups = new HashSet<>();

  OffsetRestorer(Cluster cluster, GroupCoordinators coordinators, RestorePlan plan) {
    this.cluster = cluster;
    this.coordinators = coordinators;
    plan.topics().forEach(copy -> topics.put(copy.source().id(), copy));
  }

  /**
   * Starts committing a group's offsets for the restored topics. Blocks if too many commits are in
   * flight.
   */
  void commitAsync(Group group, ReplayedCluster backup) {
    List<RestoredCommit> commits = new ArrayList<>();
    for (Map.Entry<TopicPartition, CommittedOffset> entry : group.offsets().entrySet()) {
      RestorePlan.TopicCopy copy = topics.get(entry.getKey().topicId());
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

  /** Returns the number of groups that have offsets to restore in these topics of a backup. */
  static long countGroups(ReplayedCluster backup, List<Topic> topics) {
    Map<UUID, Topic> byId =
        topics.stream().collect(Collectors.toMap(Topic::id, Function.identity()));
    Set<String> names = new HashSet<>();
    for (Group group : backup.namedGroups()) {
      for (Map.Entry<TopicPartition, CommittedOffset> entry : group.offsets().entrySet()) {
        Topic topic = byId.get(entry.getKey().topicId());
        if (topic != null && isRestorable(topic, entry)) {
          names.add(group.name());
        }
      }
    }
    return names.size();
  }

  private void submit(String group, List<RestoredCommit> commits) {
    if (commits.isEmpty()) {
      return;
    }
    groups.add(group);
    inFlight.add(
        CompletableFuture.runAsync(
            () -> coordinators.crossCoordinatorRequests().restore(cluster, group, commits),
            EXECUTOR));
    if (inFlight.size() >= MAX_IN_FLIGHT) {
      await(inFlight.remove());
    }
  }

  /** Waits until all offsets are committed, and returns the number of groups. */
  long finish() {
    while (!inFlight.isEmpty()) {
      await(inFlight.remove());
    }
    return groups.size();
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
