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
 * Tracks the open and aborted transactions of one log. Unlike in Kafka, the log itself contains no
 * transaction markers. Modified by the log's writer; any thread may read it.
 *
 * <p>Invariant: a transaction is recorded as open before its first batch is appended, and as
 * aborted before it stops being open. The outcome of every record below the last stable offset is
 * therefore known and final.
 */
public final class LogTransactions {
  private static final Comparator<TransactionRange> ORDER =
      Comparator.comparingLong(TransactionRange::producerId)
          .thenComparingLong(TransactionRange::firstOffset);

  /** Accessed only by the writer. */
  private final Map<Long, TransactionRange> openByProducerId = new TreeMap<>();

  private volatile long firstOpenOffset = TransactionRange.OPEN;

  /**
   * Ranges are added in place, but a removal replaces the set, because a reader may still hold
   * batches that it has to filter.
   */
  private volatile NavigableSet<TransactionRange> aborted = new ConcurrentSkipListSet<>(ORDER);

  /**
   * The offset range in which a producer's transactional batches belong to one transaction.
   *
   * @param endOffset the exclusive end, or {@link #OPEN} if the transaction has not ended
   */
  public record TransactionRange(long producerId, long firstOffset, long endOffset) {
    public static final long OPEN = Long.MAX_VALUE;

    public boolean contains(RecordBatch batch) {
      return batch.isTransactional()
          && batch.producerId() == producerId
          && firstOffset <= batch.baseOffset()
          && batch.baseOffset() < endOffset;
    }
  }

  /**
   * Begins a transaction at the log end offset. Returns false if the producer already has an open
   * transaction.
   */
  public boolean begin(long producerId, long endOffset) {
    firstOpenOffset = Math.min(firstOpenOffset, endOffset);
    return openByProducerId.putIfAbsent(
            producerId, new TransactionRange(producerId, endOffset, TransactionRange.OPEN))
        == null;
  }

  /** Commits or aborts the producer's open transaction, if any, at the log end offset. */
  public void end(long producerId, boolean commit, long endOffset) {
    TransactionRange ended = openByProducerId.remove(producerId);
    if (ended != null && !commit) {
      aborted.add(new TransactionRange(producerId, ended.firstOffset(), endOffset));
    }
    firstOpenOffset =
        openByProducerId.values().stream()
            .mapToLong(TransactionRange::firstOffset)
            .min()
            .orElse(TransactionRange.OPEN);
  }

  long firstOpenOffset() {
    return firstOpenOffset;
  }

  /**
   * Returns a predicate that matches the batches of aborted transactions. It is valid for batches
   * that were below the last stable offset before this call, and are read after it.
   */
  public Predicate<RecordBatch> abortedBatchPredicate() {
    NavigableSet<TransactionRange> ranges = aborted;
    return batch -> {
      TransactionRange range =
          batch.isTransactional()
              ? ranges.floor(new TransactionRange(batch.producerId(), batch.baseOffset(), 0))
              : null;
      return range != null && range.contains(batch);
    };
  }

  public int abortedCount() {
    return aborted.size();
  }

  /**
   * Discards the aborted transactions that lie entirely within an offset range, once their batches
   * have been removed from the log.
   */
  void removeAborted(long firstOffset, long endOffset) {
    NavigableSet<TransactionRange> remaining = new ConcurrentSkipListSet<>(aborted);
    remaining.removeIf(
        range -> firstOffset <= range.firstOffset() && range.endOffset() <= endOffset);
    aborted = remaining;
  }

  List<TransactionRange> ranges() {
    return Stream.concat(openByProducerId.values().stream(), aborted.stream()).toList();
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
