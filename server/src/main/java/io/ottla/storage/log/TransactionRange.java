package io.ottla.storage.log;

import io.ottla.storage.record.RecordBatch;

/**
 * The offset range in which a producer's transactional batches belong to one transaction.
 * Immutable.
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
