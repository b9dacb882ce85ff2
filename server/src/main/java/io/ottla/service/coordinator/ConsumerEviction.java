package io.ottla.service.coordinator;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.service.coordinator.CoordinatorRuntime.DecisionContext;
import io.ottla.state.group.DisposableConsumers;
import io.ottla.state.group.DisposableConsumers.Candidate;
import io.ottla.state.group.GroupReply.MemberKey;
import io.ottla.state.group.GroupReply.RemovedMembers;
import io.ottla.state.limit.StateKind;
import io.ottla.state.metadata.ClusterView;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Keeps the {@link DisposableConsumers} of one coordinator from taking space that others need: they
 * neither cause a rejection, nor the pressure under which committed offsets expire. Thread-safe.
 *
 * @param deleteConsumer unregisters a consumer that has been removed from its group
 */
record ConsumerEviction(
    ServingCluster cluster,
    DataGroup dataGroup,
    CoordinatorRuntime runtime,
    Consumer<MemberKey> deleteConsumer) {
  /** How long a disposable consumer may be idle while more than half of a limit is in use. */
  static final Duration MAX_IDLE = Duration.ofMinutes(3);

  /** Each eviction frees this part of the limit too, so that the following requests need none. */
  private static final int SPARE_DIVISOR = 64;

  /**
   * Makes space for a rejected request, and blocks until it is free. An owner evicts only its own
   * consumers and those of larger owners, so it gains nothing by exceeding its share.
   *
   * @return whether any consumer was evicted
   */
  boolean makeSpace(String owner, long bytes) {
    long spareBytes = cluster.view().limits().of(StateKind.CONSUMER_GROUPS) / SPARE_DIVISOR;
    long heldBytes = heldBy(owner);
    return evict(
        candidate -> {
          String holder = candidate.group().owner().id();
          return holder.equals(owner) || heldBy(holder) > heldBytes;
        },
        bytes + spareBytes);
  }

  private long heldBy(String owner) {
    return dataGroup.localLeader().map(leader -> leader.groups().usage().heldBy(owner)).orElse(0L);
  }

  /**
   * Evicts those that have been idle for {@link #MAX_IDLE}, if more than half of a limit is used.
   */
  void evictIdle(long nowMs) {
    if (exceedsHalf(List.of())) {
      evict(candidate -> nowMs - candidate.lastSeenMs() > MAX_IDLE.toMillis(), Long.MAX_VALUE);
    }
  }

  private boolean evict(Predicate<Candidate> selector, long bytes) {
    Predicate<Candidate> notReading =
        selector.and(candidate -> !runtime.polls().contains(candidate.member()));
    List<MemberKey> removed =
        runtime
            .tryDecideNow(context ->
                context.http().disposableConsumers().evict(notReading, bytes, context.nowMs()))
            .map(RemovedMembers::members)
            .orElse(List.of());
    removed.forEach(deleteConsumer);
    return !removed.isEmpty();
  }

  /** Returns whether the other consumers or groups use more than half of their limit. */
  boolean isUnderPressure(DecisionContext context) {
    return exceedsHalf(List.of())
        && exceedsHalf(context.http().disposableConsumers().list(context.nowMs()));
  }

  /**
   * Names are hashed to coordinators, so each has about as many consumers to ignore as this one.
   */
  private boolean exceedsHalf(List<Candidate> ignored) {
    ClusterView view = cluster.view();
    long consumers = view.consumers().size() - (long) ignored.size() * cluster.coordinatorCount();
    long bytes =
        dataGroup.localLeader().map(leader -> leader.groups().usage().used()).orElse(0L)
            - ignored.stream().mapToLong(Candidate::heapBytes).sum();
    return consumers > view.limits().of(StateKind.CONSUMERS) / 2
        || bytes > view.limits().of(StateKind.CONSUMER_GROUPS) / 2;
  }
}
