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
 * Versions the partition summaries of a data group, so that other nodes can fetch them
 * incrementally. Thread-safe.
 */
final class PartitionChangeTracker {
  /**
   * The partitions modified since the last scan. Apply threads add to it without waiting for a
   * scan.
   */
  private final Set<PartitionId> dirty = ConcurrentHashMap.newKeySet();

  private final AtomicReference<CountDownLatch> nextChange =
      new AtomicReference<>(new CountDownLatch(1));

  /** The summaries as of the last scan. Guarded by {@code this}, as are the versions below. */
  private Map<PartitionId, VersionedSummary> lastSummaries = Map.of();

  private long version;
  private long lastDropVersion;

  private record VersionedSummary(long version, PartitionSummary summary) {}

  /**
   * Requests the partition summaries that the caller lacks.
   *
   * @param knownVersion the version of the summaries that the caller has
   * @param longPoll whether to long-poll for a change; otherwise the leader confirms its leadership
   */
  @JsonTypeName("partition_changes")
  record PartitionChangesRequest(long knownVersion, boolean longPoll)
      implements RpcRequest<PartitionChanges> {}

  /**
   * The partition summaries that changed after the requested version.
   *
   * @param isFull whether the list contains all partitions rather than only the changed ones
   */
  record PartitionChanges(long version, boolean isFull, List<PartitionSummary> summaries) {}

  /**
   * Marks the partition as changed, so that remote readers are woken even if its summary is the
   * same.
   */
  void markChanged(PartitionId id) {
    dirty.add(id);
    nextChange.get().countDown();
  }

  void markDropped(PartitionId id) {
    dirty.remove(id);
    nextChange.get().countDown();
  }

  /**
   * Returns the changes after the requested version. If there are none, a long poll waits for one.
   */
  PartitionChanges changes(LeaderReplica leader, PartitionChangesRequest request)
      throws InterruptedException {
    CountDownLatch changeSignal =
        nextChange.updateAndGet(latch -> latch.getCount() == 0 ? new CountDownLatch(1) : latch);
    PartitionChanges changes = changesSince(leader, request.knownVersion());
    return request.longPoll()
            && changes.version() == request.knownVersion()
            && changeSignal.await(LeaderRpc.MAX_WAIT.toNanos(), TimeUnit.NANOSECONDS)
        ? changesSince(leader, request.knownVersion())
        : changes;
  }

  private synchronized PartitionChanges changesSince(LeaderReplica leader, long knownVersion) {
    long nextVersion = version + 1;
    Map<PartitionId, VersionedSummary> current = new HashMap<>();
    for (PartitionSummary summary : leader.summaries()) {
      VersionedSummary previous = lastSummaries.get(summary.id());
      boolean isUnchanged =
          !dirty.remove(summary.id()) && previous != null && previous.summary().equals(summary);
      version = isUnchanged ? version : nextVersion;
      current.put(
          summary.id(), isUnchanged ? previous : new VersionedSummary(nextVersion, summary));
    }
    if (!current.keySet().containsAll(lastSummaries.keySet())) {
      version = nextVersion;
      lastDropVersion = nextVersion;
    }
    lastSummaries = current;
    boolean isFull = knownVersion < lastDropVersion;
    return new PartitionChanges(
        version,
        isFull,
        current.values().stream()
            .filter(entry -> isFull || entry.version() > knownVersion)
            .map(VersionedSummary::summary)
            .toList());
  }
}
