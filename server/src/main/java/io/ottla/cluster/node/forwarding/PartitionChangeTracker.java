package io.ottla.cluster.node.forwarding;

import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.replication.rpc.RpcRequest;
import io.ottla.state.datagroup.LeaderReplica;
import io.ottla.state.datagroup.PartitionChangeLog;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionSummary;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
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

  /**
   * The summaries as of the last scan, in ascending order of version. Guarded by {@code this}, as
   * are the versions below.
   */
  private final SequencedMap<PartitionId, VersionedSummary> lastSummaries = new LinkedHashMap<>();

  private final PartitionChangeLog.Cursor cursor = new PartitionChangeLog.Cursor();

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
    scan(leader);
    boolean isFull = knownVersion < lastDropVersion;
    return new PartitionChanges(
        version,
        isFull,
        lastSummaries.reversed().values().stream()
            .takeWhile(entry -> isFull || entry.version() > knownVersion)
            .map(VersionedSummary::summary)
            .toList());
  }

  /** Updates the summaries of the partitions that may have changed. */
  private void scan(LeaderReplica leader) {
    long nextVersion = version + 1;
    Set<PartitionId> candidates = new HashSet<>(dirty);
    Optional<List<PartitionId>> changed = cursor.poll(leader.changes());
    if (changed.isPresent()) {
      candidates.addAll(changed.get());
    } else {
      candidates.addAll(leader.configs().keySet());
      candidates.addAll(lastSummaries.keySet());
    }
    for (PartitionId id : candidates) {
      boolean isDirty = dirty.remove(id);
      VersionedSummary previous = lastSummaries.get(id);
      Optional<PartitionSummary> summary =
          leader.partition(id.topicId(), id.partition()).map(leader::summary);
      if (summary.isEmpty()) {
        if (lastSummaries.remove(id) != null) {
          version = nextVersion;
          lastDropVersion = nextVersion;
        }
      } else if (isDirty || previous == null || !previous.summary().equals(summary.get())) {
        version = nextVersion;
        lastSummaries.putLast(id, new VersionedSummary(nextVersion, summary.get()));
      }
    }
  }
}
