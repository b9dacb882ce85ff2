package io.ottla.state.datagroup;

import io.ottla.state.limit.FairShare;
import io.ottla.state.limit.LimitExceeded;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.UsageCounter;
import io.ottla.state.limit.UsageReport;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.producer.IdDedupToken;
import io.ottla.state.producer.IdDedupToken.Fingerprint;
import io.ottla.state.producer.IdWindow;
import io.ottla.state.producer.IdWindow.IdEntry;
import io.ottla.state.producer.IdWindow.JobLoss;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the recent event ids of a data group's partitions on the heap, as the commands of feature
 * level 1 require. At level 2, each window is moved to its partition's {@link IdLogs id log}.
 *
 * <h2>Invariants</h2>
 *
 * <ul>
 *   <li>A partition retains every id appended within {@link #windowMs}.
 *   <li>An id is <i>protected</i> for its partition's minimum window, rounded up to the next second
 *       of append time. No append and no change of the limit evicts a protected id. Instead, {@link
 *       #checkLimit} rejects the ids that a topic's share has no space for.
 *   <li>The state is deterministic, because the time, the limit and the minimum windows all come
 *       from the applied entries.
 *   <li>No window is empty. Only its ids count toward the limit. The rest belongs to the footprint
 *       of its partition, because it cannot be evicted, and many windows would leave no space.
 * </ul>
 *
 * <h2>Threads</h2>
 *
 * Modified only by the apply thread. Other threads look up ids, so all modifications of the windows
 * are synchronized.
 */
final class EventIdTracker {
  static final long WINDOW_MS = IdWindow.MAX_AGE_MS;

  /** How long expired ids may linger, so that they are evicted in bulk. */
  static final long GRACE_MS = Duration.ofMinutes(1).toMillis();

  private static final long SECOND_MS = 1000;

  private final Map<PartitionId, IdWindow> windows = new HashMap<>();
  private final DataGroupLimits limits;
  private final PartitionTable partitions;
  private long idCount;

  /** The append time of the entry that is being applied, rounded down to a second. */
  private long secondMs;

  /**
   * A cache of the bytes of protected ids by topic, or null if they must be counted again. Apply
   * thread only.
   */
  private @Nullable UsageCounter protectedBytes;

  /** The earliest append time of any window's oldest id. */
  private long oldestMs = Long.MAX_VALUE;

  EventIdTracker(DataGroupLimits limits, PartitionTable partitions) {
    this.limits = limits;
    this.partitions = partitions;
  }

  /**
   * Begins an entry with this append time. Evicts the ids that have expired, and those above a
   * lowered limit that are no longer protected.
   */
  void advanceTo(long nowMs) {
    long newSecondMs = nowMs - Math.floorMod(nowMs, SECOND_MS);
    if (newSecondMs != secondMs) {
      secondMs = newSecondMs;
      protectedBytes = null;
    }
    if (oldestMs < nowMs - WINDOW_MS - GRACE_MS) {
      evict(window -> window.evictBefore(nowMs - WINDOW_MS));
    }
    enforceLimit();
  }

  /** Takes note that the minimum window of a partition may have changed. */
  void onConfigChange() {
    protectedBytes = null;
  }

  /** Returns the original event for each duplicate id, keyed by the id's index in the list. */
  synchronized Map<Integer, IdEntry> findDuplicates(
      PartitionId partition, List<Fingerprint> events) {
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

  /**
   * Checks that a batch's ids fit into the topic's share without evicting a protected id. A reserve
   * keeps space for topics with few protected ids, however many others are at their limit.
   */
  Optional<LimitExceeded> checkLimit(PartitionId partition, IdDedupToken token) {
    long requested = bytesOf(token);
    return requested <= availableBytes(partition, 0)
        ? Optional.empty()
        : Optional.of(
            new LimitExceeded(
                StateKind.EVENT_IDS,
                holderOf(partition),
                protectedBytes().heldBy(holderOf(partition)),
                unevictableBytes(partition),
                requested,
                limits.get().of(StateKind.EVENT_IDS)));
  }

  /** Returns the space for a partition's new ids, if it had this many fewer protected bytes. */
  private long availableBytes(PartitionId partition, long releasedBytes) {
    return FairShare.availableWithReserve(
        protectedBytes().heldBy(holderOf(partition)) - releasedBytes,
        unevictableBytes(partition) - releasedBytes,
        limits.get().of(StateKind.EVENT_IDS),
        partitions.size());
  }

  /** Returns the usage that eviction cannot free, once the given partition has a window. */
  private long unevictableBytes(PartitionId partition) {
    long windowCount = (long) windows.size() + (windows.containsKey(partition) ? 0 : 1);
    return protectedBytes().used() + bytesOf(windowCount);
  }

  private UsageCounter protectedBytes() {
    if (protectedBytes == null) {
      UsageCounter counted = new UsageCounter(StateKind.EVENT_IDS);
      windows.keySet().forEach(id -> counted.add(holderOf(id), bytesOf(protectedCount(id))));
      protectedBytes = counted;
    }
    return protectedBytes;
  }

  private int protectedCount(PartitionId partition) {
    long minWindowMs = Objects.requireNonNull(partitions.get(partition)).config().minIdWindowMs();
    return windowOf(partition).countSince(secondMs - minWindowMs);
  }

  /** A window keeps its newest id until that expires, and so remembers what it has evicted. */
  private int evictableCount(PartitionId partition) {
    return windowOf(partition).size() - Math.max(1, protectedCount(partition));
  }

  private IdWindow windowOf(PartitionId partition) {
    return Objects.requireNonNull(windows.get(partition));
  }

  private static String holderOf(PartitionId partition) {
    return partition.topicId().toString();
  }

  private static long bytesOf(IdDedupToken token) {
    return bytesOf(token.events().stream().filter(id -> id.idHash() != Fingerprint.NO_ID).count());
  }

  private static long bytesOf(long idCount) {
    return idCount * IdWindow.HEAP_BYTES_PER_ID;
  }

  /**
   * Records the ids of an appended batch, which has passed {@link #findDuplicates} and {@link
   * #checkLimit}.
   */
  synchronized void recordAppend(
      PartitionId partition, IdDedupToken token, CommandResult.Appended batch, long nowMs) {
    protectedBytes().add(holderOf(partition), bytesOf(token));
    long offset = batch.baseOffset();
    for (Fingerprint event : token.events()) {
      add(partition, event.toEntry(offset++, batch.effectiveTimestamp(event.timestampMs()), nowMs));
    }
    enforceLimit();
  }

  /**
   * Loads ids without regard to the limit. Ids that are already loaded are ignored.
   *
   * @param maxAppendTimeMs caps the append times, which may come from another machine's clock
   */
  synchronized void restore(
      PartitionId partition, IdWindow.Snapshot snapshot, long maxAppendTimeMs) {
    protectedBytes = null;
    for (IdEntry id : snapshot.ids()) {
      add(partition, id.withAppendTime(Math.min(id.appendTimeMs(), maxAppendTimeMs)));
    }
    if (windows.containsKey(partition)) {
      windows.get(partition).markEvictedUpTo(Math.min(snapshot.evictedUpToMs(), maxAppendTimeMs));
    }
  }

  /**
   * Loads ids from a backup into a partition that is being restored. A restore must neither fail
   * nor block other topics, so the partition keeps only the newest ids that fit its topic's share.
   */
  synchronized void restoreFromBackup(
      PartitionId partition, IdWindow.Snapshot snapshot, long nowMs) {
    restore(partition, snapshot, nowMs);
    if (windows.containsKey(partition)) {
      long neededBytes = bytesOf(protectedCount(partition));
      long allowedBytes = availableBytes(partition, neededBytes);
      if (neededBytes > allowedBytes) {
        windowOf(partition).keepLast(Math.max(1, (int) (allowedBytes / bytesOf(1))));
        recount();
      }
    }
    enforceLimit();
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
   * If the limit is exceeded, evicts unprotected ids until they use 7/8 of the space that the
   * protected ones leave. Only the windows and topics with the most unprotected ids shrink, so that
   * a busy topic does not shorten the window of a quiet one (max-min fairness).
   */
  synchronized void enforceLimit() {
    long limitBytes = limits.get().of(StateKind.EVENT_IDS);
    int maxIds = Math.clamp(limitBytes / IdWindow.HEAP_BYTES_PER_ID, 1, Integer.MAX_VALUE);
    if (idCount <= maxIds) {
      return;
    }
    Map<UUID, List<PartitionId>> byTopic =
        windows.keySet().stream().collect(Collectors.groupingBy(PartitionId::topicId));
    long keptCount = idCount - evictableCounts(windows.keySet()).sum();
    int space = Math.clamp(maxIds - keptCount, 0, maxIds);
    int topicLimit =
        fairLimit(
            byTopic.values().stream().mapToInt(ofTopic -> evictableCounts(ofTopic).sum()),
            space - space / 8);
    for (List<PartitionId> ofTopic : byTopic.values()) {
      int windowLimit = fairLimit(evictableCounts(ofTopic), topicLimit);
      for (PartitionId partition : ofTopic) {
        IdWindow window = windowOf(partition);
        window.keepLast(window.size() - Math.max(0, evictableCount(partition) - windowLimit));
      }
    }
    recount();
  }

  private IntStream evictableCounts(Collection<PartitionId> ids) {
    return ids.stream().mapToInt(this::evictableCount);
  }

  /** Returns the limit on each size at which their sum fits into the capacity. */
  private static int fairLimit(IntStream unsortedSizes, int capacity) {
    int[] sizes = unsortedSizes.sorted().toArray();
    int remaining = capacity;
    for (int i = 0; i < sizes.length; i++) {
      int limit = remaining / (sizes.length - i);
      if (sizes[i] > limit) {
        return limit;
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
    protectedBytes = null;
    idCount = 0;
    oldestMs = Long.MAX_VALUE;
    for (IdWindow window : windows.values()) {
      idCount += window.size();
      oldestMs = Math.min(oldestMs, window.get(0).appendTimeMs());
    }
  }

  synchronized void reportUsage(UsageReport report) {
    windows.forEach((partition, window) ->
        report.add(StateKind.EVENT_IDS, holderOf(partition), bytesOf(window.size())));
  }

  /**
   * Returns the effective deduplication window: the partition retains all ids strictly younger than
   * this.
   */
  synchronized long windowMs(PartitionId partition, long nowMs) {
    IdWindow window = windows.get(partition);
    if (window != null) {
      return Math.clamp(nowMs - window.evictedUpToMs(), 0, WINDOW_MS);
    }
    PartitionReplica replica = partitions.get(partition);
    return replica == null ? WINDOW_MS : Math.max(WINDOW_MS, replica.config().minIdWindowMs());
  }

  /** Returns the partitions that have ids. */
  synchronized List<PartitionId> partitions() {
    return List.copyOf(windows.keySet());
  }

  /** Returns, in chunks, a snapshot of the partition's ids. */
  synchronized List<IdWindow.Snapshot> snapshot(PartitionId partition) {
    IdWindow window = windows.get(partition);
    return window == null ? List.of() : window.snapshot().chunksBelow(Long.MAX_VALUE);
  }
}
