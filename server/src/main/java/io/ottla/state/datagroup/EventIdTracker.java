package io.ottla.state.datagroup;

import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.UsageReport;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.producer.IdDedupToken;
import io.ottla.state.producer.IdDedupToken.Fingerprint;
import io.ottla.state.producer.IdWindow;
import io.ottla.state.producer.IdWindow.IdEntry;
import io.ottla.state.producer.IdWindow.JobLoss;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Tracks the recent event ids of a data group's partitions, to deduplicate appends.
 *
 * <h2>Invariants</h2>
 *
 * A partition retains every id appended within {@link #windowMs}. The state is deterministic,
 * because both the time and the size limit come from the applied entries. No window is empty.
 *
 * <h2>Threads</h2>
 *
 * Modified only by the apply thread. Other threads call {@link #snapshot} and {@link #lookUp}, so
 * all modifications of the windows are synchronized.
 */
final class EventIdTracker {
  static final long WINDOW_MS = IdWindow.MAX_AGE_MS;

  /** How long expired ids may linger, so that they are evicted in bulk. */
  static final long GRACE_MS = Duration.ofMinutes(1).toMillis();

  /**
   * The heap overhead of a window in addition to its ids: its objects and partially filled chunks.
   */
  private static final int WINDOW_OVERHEAD_BYTES = 1024;

  private final Map<PartitionId, IdWindow> windows = new HashMap<>();
  private final DataGroupLimits limits;
  private long idCount;

  /** The earliest append time of any window's oldest id. */
  private long oldestMs = Long.MAX_VALUE;

  EventIdTracker(DataGroupLimits limits) {
    this.limits = limits;
  }

  /** Evicts the ids that have expired as of an entry's append time. */
  void expire(long nowMs) {
    if (oldestMs < nowMs - WINDOW_MS - GRACE_MS) {
      evict(window -> window.evictBefore(nowMs - WINDOW_MS));
    }
  }

  /** Returns the original event for each duplicate id, keyed by the id's index in the list. */
  Map<Integer, IdEntry> findDuplicates(PartitionId partition, List<Fingerprint> events) {
    IdWindow window = windows.get(partition);
    Map<Integer, IdEntry> duplicates = new HashMap<>();
    for (int i = 0; window != null && i < events.size(); i++) {
      IdEntry original = window.find(events.get(i).idHash());
      if (original != null) {
        duplicates.put(i, original);
      }
    }
    return duplicates;
  }

  /** Looks up ids without appending anything. */
  synchronized CommandResult.IdsChecked lookUp(
      PartitionId partition, List<Fingerprint> events, long nowMs) {
    return new CommandResult.IdsChecked(
        null, findDuplicates(partition, events), windowMs(partition, nowMs));
  }

  /**
   * Records the ids of an appended batch, for which {@link #findDuplicates} found no duplicates.
   */
  synchronized void recordAppend(
      PartitionId partition, IdDedupToken token, CommandResult.Appended batch, long nowMs) {
    long offset = batch.baseOffset();
    for (Fingerprint event : token.events()) {
      add(
          partition,
          new IdEntry(
              event.idHash(),
              event.checksum(),
              batch.effectiveTimestamp(event.timestampMs()),
              offset++,
              nowMs,
              JobLoss.NONE));
    }
    enforceLimit();
  }

  /**
   * Loads ids from a checkpoint or a backup. Ids that are already loaded are ignored.
   *
   * @param maxAppendTimeMs caps the append times, which may come from another machine's clock
   */
  synchronized void restore(
      PartitionId partition, IdWindow.Snapshot snapshot, long maxAppendTimeMs) {
    for (IdEntry id : snapshot.ids()) {
      add(
          partition,
          new IdEntry(
              id.idHash(),
              id.checksum(),
              id.timestampMs(),
              id.offset(),
              Math.min(id.appendTimeMs(), maxAppendTimeMs),
              id.jobLoss()));
    }
    if (windows.containsKey(partition)) {
      windows.get(partition).markEvictedUpTo(Math.min(snapshot.evictedUpToMs(), maxAppendTimeMs));
    }
  }

  private void add(PartitionId partition, IdEntry id) {
    if (id.idHash() != Fingerprint.NO_ID) {
      IdWindow window = windows.computeIfAbsent(partition, _ -> new IdWindow());
      int sizeBefore = window.size();
      window.add(id);
      idCount += window.size() - sizeBefore;
      if (sizeBefore == 0) {
        oldestMs = Math.min(oldestMs, id.appendTimeMs());
      }
    }
  }

  /**
   * If the limit is exceeded, evicts ids down to 7/8 of it. Only the largest windows of the largest
   * topics shrink, so that a busy topic does not shorten the window of a quiet one (max-min
   * fairness).
   */
  synchronized void enforceLimit() {
    long bytesForIds =
        limits.get().of(StateKind.EVENT_IDS) - (long) windows.size() * WINDOW_OVERHEAD_BYTES;
    int maxIds = Math.clamp(bytesForIds / IdWindow.HEAP_BYTES_PER_ID, 1, Integer.MAX_VALUE);
    if (idCount <= maxIds) {
      return;
    }
    Map<UUID, List<IdWindow>> byTopic = new HashMap<>();
    windows.forEach(
        (partition, window) ->
            byTopic.computeIfAbsent(partition.topicId(), _ -> new ArrayList<>()).add(window));
    int topicLimit =
        fairLimit(
            byTopic.values().stream().mapToInt(ofTopic -> sizesOf(ofTopic).sum()),
            maxIds - maxIds / 8);
    for (List<IdWindow> ofTopic : byTopic.values()) {
      int windowLimit = fairLimit(sizesOf(ofTopic), topicLimit);
      ofTopic.forEach(window -> window.keepLast(windowLimit));
    }
    recount();
  }

  private static IntStream sizesOf(List<IdWindow> ofTopic) {
    return ofTopic.stream().mapToInt(IdWindow::size);
  }

  /** Returns the limit on each size at which their sum fits into the capacity, but at least 1. */
  private static int fairLimit(IntStream unsortedSizes, int capacity) {
    int[] sizes = unsortedSizes.sorted().toArray();
    int remaining = capacity;
    for (int i = 0; i < sizes.length; i++) {
      int limit = remaining / (sizes.length - i);
      if (sizes[i] > limit) {
        return Math.max(1, limit);
      }
      remaining -= sizes[i];
    }
    return Integer.MAX_VALUE;
  }

  /** Returns whether any id has an offset in {@code [first, end)}. */
  boolean hasIdWithin(PartitionId partition, long first, long end) {
    IdWindow window = windows.get(partition);
    return window != null && window.indexFrom(first) < window.indexFrom(end);
  }

  synchronized void markJobLoss(PartitionId partition, long first, long end, JobLoss loss) {
    IdWindow window = windows.get(partition);
    if (window != null) {
      window.markJobLoss(first, end, loss);
    }
  }

  synchronized void drop(PartitionId partition) {
    if (windows.remove(partition) != null) {
      recount();
    }
  }

  private synchronized void evict(Consumer<IdWindow> eviction) {
    windows.values().forEach(eviction);
    windows.values().removeIf(window -> window.size() == 0);
    recount();
  }

  private void recount() {
    idCount = 0;
    oldestMs = Long.MAX_VALUE;
    for (IdWindow window : windows.values()) {
      idCount += window.size();
      oldestMs = Math.min(oldestMs, window.get(0).appendTimeMs());
    }
  }

  synchronized void reportUsage(UsageReport report) {
    windows.forEach(
        (partition, window) ->
            report.add(
                StateKind.EVENT_IDS,
                partition.topicId().toString(),
                WINDOW_OVERHEAD_BYTES + (long) window.size() * IdWindow.HEAP_BYTES_PER_ID));
  }

  /**
   * Returns the effective deduplication window: the partition retains all ids strictly younger than
   * this.
   */
  long windowMs(PartitionId partition, long nowMs) {
    IdWindow window = windows.get(partition);
    return window == null ? WINDOW_MS : Math.clamp(nowMs - window.evictedUpToMs(), 0, WINDOW_MS);
  }

  /** Returns, in chunks, a snapshot of the partition's ids. */
  synchronized List<IdWindow.Snapshot> snapshot(PartitionId partition) {
    IdWindow window = windows.get(partition);
    return window == null ? List.of() : window.snapshot().chunksBelow(Long.MAX_VALUE);
  }
}
