package io.ottla.state.datagroup;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.security.authorization.Owner;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.limit.UsageReport;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.producer.IdWindow;
import io.ottla.state.producer.IdWindow.IdEntry;
import io.ottla.state.transaction.CommitReceipt;
import io.ottla.state.transaction.CommitReceipt.ReceiptType;
import io.ottla.state.transaction.TransactionCodec;
import io.ottla.state.transaction.TransactionResult;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * The receipts of the HTTP transactions that a data group has recently committed. Each owner has
 * one {@link IdWindow} per receipt type. Thread-safe; only the apply thread modifies it.
 *
 * <h2>Invariants</h2>
 *
 * <ul>
 *   <li>A receipt is added by the entry that commits its transaction, and by no other.
 *   <li>All idempotency keys of an owner that are younger than {@link #keyWindowMs} are retained.
 *   <li>After {@link #add}, the usage is within the limit. Only the largest window is shortened for
 *       that, so a busy owner does not shorten the window of a quiet one. No window is empty.
 * </ul>
 */
public final class DataGroupReceipts implements StateComponent {
  /** The heap usage of a window without its receipts: its owner and its partially filled blocks. */
  private static final int WINDOW_OVERHEAD_BYTES = 1536;

  /** An eviction rebuilds the window's index, so it removes one in this many receipts at once. */
  private static final int EVICTION_DIVISOR = 8;

  /** Orders windows so that the maximum is the largest, and of several the oldest. */
  private static final Comparator<IdWindow> EVICTION_PRIORITY =
      Comparator.comparingInt(IdWindow::size)
          .thenComparingLong(window -> -window.get(0).appendTimeMs());

  private final SortedMap<WindowKey, IdWindow> windows =
      new TreeMap<>(Comparator.comparing(WindowKey::owner).thenComparing(WindowKey::type));

  /** The commit time of the newest key in any window that has been removed, or 0. */
  private long removedUpToMs;

  private record WindowKey(Owner owner, ReceiptType type) {}

  /** The receipt section of a checkpoint. */
  record Snapshot(
      @JsonProperty("windows") List<SavedWindow> windows,
      @JsonProperty("removed_up_to_ms") long removedUpToMs) {}

  /** A window, with its receipts in the format of {@link IdWindow.Snapshot}. */
  record SavedWindow(
      @JsonProperty("owner") Owner owner,
      @JsonProperty("type") ReceiptType type,
      @JsonProperty("receipts") ByteBuffer receipts) {}

  /**
   * Looks up a receipt.
   *
   * @return {@code DUPLICATE} if it is present, {@code KEY_REUSED} if its identifier belongs to a
   *     different transaction, and otherwise {@code DONE}
   */
  public synchronized TransactionResult check(CommitReceipt receipt) {
    IdWindow window = windows.get(new WindowKey(receipt.owner(), receipt.type()));
    IdEntry original = window == null ? null : window.find(receipt.idHash());
    if (original == null) {
      return TransactionResult.DONE;
    }
    return original.checksum() == receipt.checksum()
        ? TransactionResult.DUPLICATE
        : TransactionResult.KEY_REUSED;
  }

  /** Returns the age in milliseconds below which all of an owner's keys are retained. */
  public synchronized long keyWindowMs(Owner owner, long nowMs) {
    IdWindow window = windows.get(new WindowKey(owner, ReceiptType.KEY));
    long evictedUpToMs = window == null ? removedUpToMs : window.evictedUpToMs();
    return Math.clamp(nowMs - evictedUpToMs, 0, EventIdTracker.WINDOW_MS);
  }

  /** Adds a receipt unless it is present, and evicts old receipts. */
  synchronized void add(CommitReceipt receipt, long nowMs, StateLimits limits) {
    IdWindow window =
        windows.computeIfAbsent(
            new WindowKey(receipt.owner(), receipt.type()), _ -> new IdWindow());
    if (window.size() == 0) {
      window.markEvictedUpTo(removedUpToMs);
    }
    if (window.find(receipt.idHash()) == null) {
      // A receipt has no offset, so it takes the next serial number in its window.
      long serial = window.size() == 0 ? 0 : window.get(window.size() - 1).offset() + 1;
      window.add(
          new IdEntry(
              receipt.idHash(), receipt.checksum(), nowMs, serial, nowMs, IdWindow.JobLoss.NONE));
    }
    expireBefore(nowMs - EventIdTracker.WINDOW_MS);
    enforceLimit(limits.of(StateKind.IDEMPOTENCY_KEYS));
  }

  private void expireBefore(long timeMs) {
    for (IdWindow window : windows.values()) {
      if (window.get(0).appendTimeMs() < timeMs - EventIdTracker.GRACE_MS) {
        window.evictBefore(timeMs);
      }
    }
    removeEmptyWindows();
  }

  synchronized void enforceLimit(long limitBytes) {
    while (windows.values().stream().mapToLong(DataGroupReceipts::heapBytes).sum() > limitBytes) {
      IdWindow largest = Collections.max(windows.values(), EVICTION_PRIORITY);
      largest.keepLast(largest.size() - Math.ceilDiv(largest.size(), EVICTION_DIVISOR));
      removeEmptyWindows();
    }
  }

  private void removeEmptyWindows() {
    windows.forEach(
        (key, window) -> {
          if (window.size() == 0 && key.type() == ReceiptType.KEY) {
            removedUpToMs = Math.max(removedUpToMs, window.evictedUpToMs());
          }
        });
    windows.values().removeIf(window -> window.size() == 0);
  }

  private static long heapBytes(IdWindow window) {
    return WINDOW_OVERHEAD_BYTES + (long) window.size() * IdWindow.HEAP_BYTES_PER_ID;
  }

  @Override
  public Tag tag() {
    return Tag.RECEIPTS;
  }

  @Override
  public synchronized Supplier<byte[]> capture() {
    if (windows.isEmpty() && removedUpToMs == 0) {
      return () -> new byte[0];
    }
    Map<WindowKey, IdWindow.Snapshot> captured = new LinkedHashMap<>();
    windows.forEach((key, window) -> captured.put(key, window.snapshot()));
    long capturedRemovedUpToMs = removedUpToMs;
    return () -> {
      List<SavedWindow> saved = new ArrayList<>();
      captured.forEach(
          (key, receipts) ->
              saved.add(
                  new SavedWindow(key.owner(), key.type(), ByteBuffer.wrap(receipts.toBytes()))));
      return TransactionCodec.write(new Snapshot(saved, capturedRemovedUpToMs));
    };
  }

  @Override
  public synchronized void restore(byte[] section) throws IOException {
    if (section.length == 0) {
      return;
    }
    Snapshot snapshot = TransactionCodec.read(ByteBuffer.wrap(section), Snapshot.class);
    removedUpToMs = snapshot.removedUpToMs();
    for (SavedWindow saved : snapshot.windows()) {
      IdWindow.Snapshot receipts = IdWindow.Snapshot.readFrom(saved.receipts());
      IdWindow window = new IdWindow();
      window.markEvictedUpTo(receipts.evictedUpToMs());
      receipts.ids().forEach(window::add);
      windows.put(new WindowKey(saved.owner(), saved.type()), window);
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
  public synchronized void reportUsage(UsageReport report) {
    windows.forEach(
        (key, window) ->
            report.add(StateKind.IDEMPOTENCY_KEYS, key.owner().id(), heapBytes(window)));
  }
}
