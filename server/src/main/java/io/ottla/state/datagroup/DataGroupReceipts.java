package io.ottla.state.datagroup;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.security.authorization.Owner;
import io.ottla.state.limit.LimitExceeded;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.limit.UsageCounter;
import io.ottla.state.limit.UsageReport;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.producer.IdHash;
import io.ottla.state.producer.IdWindow;
import io.ottla.state.producer.IdWindow.IdEntry;
import io.ottla.state.transaction.CommitHistory;
import io.ottla.state.transaction.CommitReceipt;
import io.ottla.state.transaction.CommitReceipt.KeyLookup;
import io.ottla.state.transaction.CommitReceipt.ReceiptType;
import io.ottla.state.transaction.TransactionCodec;
import io.ottla.state.transaction.TransactionResult;
import io.ottla.storage.ids.IdLog;
import io.ottla.storage.ids.IdRecord;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * The receipts of the HTTP transactions that a data group has recently committed. Idempotency keys
 * are in an {@linkplain IdLogs id log}. For the other receipts, and the keys of feature level 1,
 * each owner has one {@link IdWindow} per type and minimum window. Thread-safe; only the apply
 * thread modifies it.
 *
 * <h2>Invariants</h2>
 *
 * <ul>
 *   <li>A receipt is added by the entry that commits its transaction, and by no other. Its offset
 *       is the commit number. If a transaction has committed twice, the higher number applies.
 *   <li>All idempotency keys of an owner that are younger than {@link #keyWindowMs} are retained.
 *   <li>A receipt is <i>protected</i> for its minimum window, and is not evicted in that time.
 *       Instead, {@link #checkLimit} rejects the receipts that an owner's share has no space for.
 *   <li>Receipts with a minimum window above the default are accepted only within half of the
 *       limit, so they cannot lock out the transactions of other topics.
 *   <li>After {@link #add}, the usage is within the limit, unless all receipts are protected. Only
 *       the window with the most unprotected receipts is shortened for that, so a busy owner does
 *       not shorten the window of a quiet one.
 *   <li>No window is empty.
 * </ul>
 */
public final class DataGroupReceipts implements StateComponent {
  /** The heap usage of a window without its receipts: its owner and its partially filled blocks. */
  private static final int WINDOW_OVERHEAD_BYTES = 1536;

  /** An eviction rebuilds the window's index, so it removes one in this many receipts at once. */
  private static final int EVICTION_DIVISOR = 8;

  /** Is out of date for any id log. */
  private static final KeyLookup NO_LOOKUP = new KeyLookup(0, 0, -1, 0, 0);

  private final SortedMap<WindowKey, IdWindow> windows =
      new TreeMap<>(
          Comparator.comparing(WindowKey::owner)
              .thenComparing(WindowKey::type)
              .thenComparingLong(WindowKey::minWindowMs));

  private final CommitHistory history = new CommitHistory();
  private final IdLogs idLogs;

  /** The commit time of the newest key in any window that has been removed, or 0. */
  private long removedUpToMs;

  private record WindowKey(Owner owner, ReceiptType type, long minWindowMs) {
    static WindowKey of(CommitReceipt receipt) {
      return new WindowKey(receipt.owner(), receipt.type(), receipt.minWindowMs());
    }
  }

  /** The receipt section of a checkpoint. */
  record Snapshot(
      @JsonProperty("windows") List<SavedWindow> windows,
      @JsonProperty("removed_up_to_ms") long removedUpToMs,
      @JsonProperty("history") CommitHistory.Snapshot history) {}

  /** A window, with its receipts in the format of {@link IdWindow.Snapshot}. */
  record SavedWindow(
      @JsonProperty("owner") Owner owner,
      @JsonProperty("type") ReceiptType type,
      @JsonProperty("min_window_ms") long minWindowMs,
      @JsonProperty("receipts") ByteBuffer receipts) {}

  DataGroupReceipts(IdLogs idLogs) {
    this.idLogs = idLogs;
  }

  /** Looks up a key in the id log. Blocks for the disk; see {@link IdLog#find}. */
  public KeyLookup lookUp(IdHash key, long nowMs) throws IOException {
    IdLogs.OpenLog log = idLogs.keys().orElse(null);
    IdLog.Found found =
        log == null
            ? new IdLog.Found(List.of(), 0)
            : log.ids().find(new long[] {key.high()}, nowMs);
    return withNewest(
        new KeyLookup(key.high(), key.extension(), found.recordCount(), 0, 0),
        found.records().stream()
            .filter(record -> record.timeMs() + IdLogs.KEY_WINDOW_MS >= nowMs)
            .toList());
  }

  private static KeyLookup withNewest(KeyLookup lookup, List<IdRecord> records) {
    KeyLookup newest = lookup;
    for (IdRecord record : records) {
      if (record.hash() == lookup.hash() && record.hashExtension() == lookup.hashExtension()) {
        newest = newest.orNewer(record.offset(), record.checksum());
      }
    }
    return newest;
  }

  /** Returns the commit numbers and losses, which also apply to transactions with a sequence. */
  public CommitHistory history() {
    return history;
  }

  /**
   * Looks up a receipt.
   *
   * @param topics the names of the topics that the transaction changes
   * @return {@code DONE} if it is absent, {@code KEY_REUSED} if its identifier belongs to a
   *     different transaction, {@code BUSY} if its key needs another {@link #lookUp}, and otherwise
   *     the result of {@link CommitHistory#checkRetry}
   */
  public synchronized TransactionResult check(CommitReceipt receipt, List<String> topics) {
    KeyLookup original = receipt.lookup().orElse(NO_LOOKUP);
    IdLogs.OpenLog keys = idLogs.keys().orElse(null);
    if (keys != null && receipt.type() == ReceiptType.KEY) {
      Optional<List<IdRecord>> unchecked = keys.ids().since(original.checkedCount());
      if (unchecked.isEmpty()) {
        return TransactionResult.BUSY;
      }
      original = withNewest(original, unchecked.get());
    }
    for (IdWindow window : windowsOf(receipt.owner(), receipt.type())) {
      IdEntry entry = window.find(receipt.idHash());
      original = entry == null ? original : original.orNewer(entry.offset(), entry.checksum());
    }

    if (original.commitNumber() == 0) {
      return TransactionResult.DONE;
    }
    return original.checksum() == receipt.checksum()
        ? history.checkRetry(original.commitNumber(), topics)
        : TransactionResult.KEY_REUSED;
  }

  private Collection<IdWindow> windowsOf(Owner owner, ReceiptType type) {
    return windows
        .subMap(new WindowKey(owner, type, 0), new WindowKey(owner, type, Long.MAX_VALUE))
        .values();
  }

  /**
   * Checks that new receipts fit into their owners' shares without evicting a protected one. Has no
   * side effects.
   *
   * @param limitBytes the limit that the owners share
   */
  public synchronized Optional<LimitExceeded> checkLimit(
      List<CommitReceipt> added, long nowMs, long limitBytes) {
    return checkWindowsAbove(TopicConfig.DEFAULT_HEAP_ID_WINDOW_MS, added, nowMs, limitBytes / 2)
        .or(() -> checkWindowsAbove(0, added, nowMs, limitBytes));
  }

  /** Checks a limit that counts only the receipts whose minimum window exceeds a threshold. */
  private Optional<LimitExceeded> checkWindowsAbove(
      long thresholdMs, List<CommitReceipt> added, long nowMs, long limitBytes) {
    if (added.stream().allMatch(receipt -> receipt.minWindowMs() <= thresholdMs)) {
      return Optional.empty();
    }
    StateLimits limits = StateLimits.UNLIMITED.with(StateKind.IDEMPOTENCY_KEYS, limitBytes);
    UsageCounter usage = new UsageCounter(StateKind.IDEMPOTENCY_KEYS);
    Set<WindowKey> protectedWindows = new HashSet<>();
    for (var entry : windows.entrySet()) {
      int count = protectedCount(entry, nowMs);
      if (count > 0 && entry.getKey().minWindowMs() > thresholdMs) {
        protectedWindows.add(entry.getKey());
        usage.add(entry.getKey().owner().id(), heapBytes(count));
      }
    }
    for (CommitReceipt receipt : added) {
      if (receipt.minWindowMs() > thresholdMs) {
        long bytes =
            protectedWindows.add(WindowKey.of(receipt)) ? heapBytes(1) : IdWindow.HEAP_BYTES_PER_ID;
        Optional<LimitExceeded> exceeded = usage.check(limits, receipt.owner().id(), bytes);
        if (exceeded.isPresent()) {
          return exceeded;
        }
        usage.add(receipt.owner().id(), bytes);
      }
    }
    return Optional.empty();
  }

  private static int protectedCount(Map.Entry<WindowKey, IdWindow> entry, long nowMs) {
    long minWindowMs = entry.getKey().minWindowMs();
    return minWindowMs == 0 ? 0 : entry.getValue().countSince(nowMs - minWindowMs);
  }

  private static int evictableCount(Map.Entry<WindowKey, IdWindow> entry, long nowMs) {
    return entry.getValue().size() - protectedCount(entry, nowMs);
  }

  /** Returns the age in milliseconds below which all of an owner's keys are retained. */
  public synchronized long keyWindowMs(Owner owner, long nowMs) {
    long evictedUpToMs =
        windowsOf(owner, ReceiptType.KEY).stream()
            .mapToLong(IdWindow::evictedUpToMs)
            .max()
            .orElse(removedUpToMs);
    return Math.clamp(nowMs - evictedUpToMs, 0, EventIdTracker.WINDOW_MS);
  }

  /** Adds a receipt that has passed {@link #checkLimit}, and evicts old receipts. */
  synchronized void add(CommitReceipt receipt, long nowMs, StateLimits limits) throws IOException {
    long number = history.nextNumber(nowMs);
    if (receipt.lookup().isPresent()) {
      KeyLookup key = receipt.lookup().get();
      idLogs.appendKey(
          new IdRecord(key.hash(), key.hashExtension(), nowMs, receipt.checksum(), nowMs, number));
      return;
    }
    IdWindow window = windows.computeIfAbsent(WindowKey.of(receipt), _ -> new IdWindow());
    if (window.size() == 0) {
      window.markEvictedUpTo(removedUpToMs);
    }
    window.add(
        new IdEntry(
            receipt.idHash(), receipt.checksum(), nowMs, number, nowMs, IdWindow.JobLoss.NONE));
    expireBefore(nowMs - EventIdTracker.WINDOW_MS);
    enforceLimit(limits.of(StateKind.IDEMPOTENCY_KEYS), nowMs);
  }

  private void expireBefore(long timeMs) {
    for (IdWindow window : windows.values()) {
      if (window.get(0).appendTimeMs() < timeMs - EventIdTracker.GRACE_MS) {
        window.evictBefore(timeMs);
      }
    }
    removeEmptyWindows();
  }

  synchronized void enforceLimit(long limitBytes, long nowMs) {
    while (windows.values().stream().mapToLong(window -> heapBytes(window.size())).sum()
        > limitBytes) {
      var largest = Collections.max(windows.entrySet(), evictionPriority(nowMs));
      int count = Math.ceilDiv(evictableCount(largest, nowMs), EVICTION_DIVISOR);
      if (count == 0) {
        return;
      }
      largest.getValue().keepLast(largest.getValue().size() - count);
      removeEmptyWindows();
    }
  }

  /** The maximum is the window with the most evictable receipts, and of several the oldest. */
  private static Comparator<Map.Entry<WindowKey, IdWindow>> evictionPriority(long nowMs) {
    return Comparator.<Map.Entry<WindowKey, IdWindow>>comparingInt(
            entry -> evictableCount(entry, nowMs))
        .thenComparingLong(entry -> -entry.getValue().get(0).appendTimeMs());
  }

  private void removeEmptyWindows() {
    windows.forEach((key, window) -> {
      if (window.size() == 0 && key.type() == ReceiptType.KEY) {
        removedUpToMs = Math.max(removedUpToMs, window.evictedUpToMs());
        windowsOf(key.owner(), key.type())
            .forEach(other -> other.markEvictedUpTo(window.evictedUpToMs()));
      }
    });
    windows.values().removeIf(window -> window.size() == 0);
  }

  private static long heapBytes(int receiptCount) {
    return WINDOW_OVERHEAD_BYTES + (long) receiptCount * IdWindow.HEAP_BYTES_PER_ID;
  }

  @Override
  public Tag tag() {
    return Tag.RECEIPTS;
  }

  @Override
  public synchronized Supplier<byte[]> capture() {
    CommitHistory.Snapshot capturedHistory = history.snapshot();
    if (capturedHistory.equals(CommitHistory.Snapshot.EMPTY)) {
      return () -> new byte[0];
    }
    Map<WindowKey, IdWindow.Snapshot> captured = new LinkedHashMap<>();
    windows.forEach((key, window) -> captured.put(key, window.snapshot()));
    long capturedRemovedUpToMs = removedUpToMs;
    return () -> {
      List<SavedWindow> saved = new ArrayList<>();
      captured.forEach((key, receipts) ->
          saved.add(
              new SavedWindow(
                  key.owner(),
                  key.type(),
                  key.minWindowMs(),
                  ByteBuffer.wrap(IdWindow.Snapshot.CODEC.encode(receipts)))));
      return TransactionCodec.write(new Snapshot(saved, capturedRemovedUpToMs, capturedHistory));
    };
  }

  @Override
  public synchronized void restore(byte[] section) throws IOException {
    if (section.length == 0) {
      return;
    }
    Snapshot snapshot = TransactionCodec.read(ByteBuffer.wrap(section), Snapshot.class);
    removedUpToMs = snapshot.removedUpToMs();
    history.restore(snapshot.history());
    for (SavedWindow saved : snapshot.windows()) {
      IdWindow.Snapshot receipts = IdWindow.Snapshot.CODEC.read(saved.receipts());
      IdWindow window = new IdWindow();
      window.markEvictedUpTo(receipts.evictedUpToMs());
      receipts.ids().forEach(window::add);
      windows.put(new WindowKey(saved.owner(), saved.type(), saved.minWindowMs()), window);
    }
  }

  /** Gives the child a copy, since it receives the retries for leases in its partitions. */
  @Override
  public byte[] split(int child, int groupCount, Set<PartitionId> moved) {
    return capture().get();
  }

  @Override
  public void dropPartition(PartitionId partition) {
    // A transaction stays committed when its input or its events are deleted.
  }

  @Override
  public void trim(PartitionId partition, long startOffset) {
    // A transaction stays committed when its input or its events are deleted.
  }

  @Override
  public void erase(PartitionId partition, long[] offsets) {
    // A receipt holds no part of an event.
  }

  @Override
  public synchronized void reportUsage(UsageReport report) {
    windows.forEach((key, window) ->
        report.add(StateKind.IDEMPOTENCY_KEYS, key.owner().id(), heapBytes(window.size())));
  }
}
