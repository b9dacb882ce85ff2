package io.ottla.cluster.forwarding;

import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.replication.rpc.RpcRequest;
import io.ottla.state.partition.LeaderReplica;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionSummary;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Numbers the changes of a data group's partitions, so that other nodes can ask for those that they
 * lack. Thread-safe.
 */
final class PartitionChangeTracker {
  /**
   * The partitions that entries have changed since the last look. Apply threads add to it, and wait
   * for no look.
   */
  private final Set<PartitionId> touched = ConcurrentHashMap.newKeySet();

  private final AtomicReference<CountDownLatch> nextChange =
      new AtomicReference<>(new CountDownLatch(1));

  /** The monitor guards this and the versions. */
  private Map<PartitionId, VersionedSummary> known = Map.of();

  private long version;
  private long lastDrop;

  private record VersionedSummary(long version, PartitionSummary summary) {}

  /**
   * Requests the partition summaries that the caller lacks.
   *
   * @param known the version of the summaries that the caller has
   * @param waits whether to long-poll for a change; otherwise the leader confirms its leadership
   */
  @JsonTypeName("partition_changes")
  record PartitionChangesRequest(long known, boolean waits)
      implements RpcRequest<PartitionChanges> {}

  /**
   * @param isAll whether the summaries are those of all partitions, and not only of the changed
   *     ones
   */
  record PartitionChanges(long version, boolean isAll, List<PartitionSummary> summaries) {}

  /** Says that readers of the partition must look again, though its summary may be the same. */
  void touch(PartitionId id) {
    touched.add(id);
    nextChange.get().countDown();
  }

  void forget(PartitionId id) {
    touched.remove(id);
    nextChange.get().countDown();
  }

  PartitionChanges changes(LeaderReplica led, PartitionChangesRequest asked)
      throws InterruptedException {
    CountDownLatch next =
        nextChange.updateAndGet(latch -> latch.getCount() == 0 ? new CountDownLatch(1) : latch);
    PartitionChanges now = since(led, asked.known());
    return asked.waits()
            && now.version() == asked.known()
            && next.await(LeaderRpc.WAIT.toNanos(), TimeUnit.NANOSECONDS)
        ? since(led, asked.known())
        : now;
  }

  private synchronized PartitionChanges since(LeaderReplica led, long theirs) {
    long next = version + 1;
    Map<PartitionId, VersionedSummary> now = new HashMap<>();
    for (PartitionSummary summary : led.summaries()) {
      VersionedSummary before = known.get(summary.id());
      boolean isSame =
          !touched.remove(summary.id()) && before != null && before.summary().equals(summary);
      version = isSame ? version : next;
      now.put(summary.id(), isSame ? before : new VersionedSummary(next, summary));
    }
    if (!now.keySet().containsAll(known.keySet())) {
      version = next;
      lastDrop = next;
    }
    known = now;
    boolean isAll = theirs < lastDrop;
    return new PartitionChanges(
        version,
        isAll,
        now.values().stream()
            .filter(each -> isAll || each.version() > theirs)
            .map(VersionedSummary::summary)
            .toList());
  }
}
