package io.ottla.storage.log;

import io.ottla.storage.record.RecordBatch;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The open and the aborted transactions of one log, which has no markers. The log's writer changes
 * them; any thread may read them.
 *
 * <p>Always true: a transaction is noted as open before its first batch is appended, and as aborted
 * before it ceases to be open. So the fate of each record below the stable end is known and final.
 */
public final class LogTransactions {
  private static final Comparator<TransactionRange> ORDER =
      Comparator.comparingLong(TransactionRange::producerId)
          .thenComparingLong(TransactionRange::firstOffset);

  /** By producer id. Only the writer uses it. */
  private final Map<Long, TransactionRange> open = new TreeMap<>();

  private volatile long firstOpenOffset = TransactionRange.OPEN;

  /** Only grows. A removal replaces the set, as a reader may still have the batches in hand. */
  private volatile NavigableSet<TransactionRange> aborted = new ConcurrentSkipListSet<>(ORDER);

  /**
   * The offsets between which a producer's transactional batches belong to one transaction.
   *
   * @param endOffset exclusive, or {@link #OPEN}
   */
  public record TransactionRange(long producerId, long firstOffset, long endOffset) {
    public static final long OPEN = Long.MAX_VALUE;

    public boolean has(RecordBatch batch) {
      return batch.isTransactional()
          && batch.producerId() == producerId
          && firstOffset <= batch.baseOffset()
          && batch.baseOffset() < endOffset;
    }
  }

  /** Opens a transaction at the log's end. Returns false if the producer has one open already. */
  public boolean begin(long producerId, long endOffset) {
    firstOpenOffset = Math.min(firstOpenOffset, endOffset);
    return open.putIfAbsent(
            producerId, new TransactionRange(producerId, endOffset, TransactionRange.OPEN))
        == null;
  }

  /** Ends the producer's transaction at the log's end, if one is open. */
  public void end(long producerId, boolean commits, long endOffset) {
    TransactionRange ended = open.remove(producerId);
    if (ended != null && !commits) {
      aborted.add(new TransactionRange(producerId, ended.firstOffset(), endOffset));
    }
    firstOpenOffset =
        open.values().stream()
            .mapToLong(TransactionRange::firstOffset)
            .min()
            .orElse(TransactionRange.OPEN);
  }

  long firstOpenOffset() {
    return firstOpenOffset;
  }

  /**
   * Returns a test for aborted batches. It is right for batches that were stable before this call,
   * and are read after it.
   */
  public Predicate<RecordBatch> abortedBatches() {
    NavigableSet<TransactionRange> ranges = aborted;
    return batch -> {
      TransactionRange range =
          batch.isTransactional()
              ? ranges.floor(new TransactionRange(batch.producerId(), batch.baseOffset(), 0))
              : null;
      return range != null && range.has(batch);
    };
  }

  public int abortedCount() {
    return aborted.size();
  }

  /** Forgets the aborted transactions between these offsets, whose batches have left the log. */
  void forget(long firstOffset, long endOffset) {
    NavigableSet<TransactionRange> left = new ConcurrentSkipListSet<>(aborted);
    left.removeIf(range -> firstOffset <= range.firstOffset() && range.endOffset() <= endOffset);
    aborted = left;
  }

  List<TransactionRange> ranges() {
    return Stream.concat(open.values().stream(), aborted.stream()).toList();
  }

  void restore(List<TransactionRange> ranges) {
    for (TransactionRange range : ranges) {
      if (range.endOffset() == TransactionRange.OPEN) {
        begin(range.producerId(), range.firstOffset());
      } else {
        aborted.add(range);
      }
    }
  }
}
