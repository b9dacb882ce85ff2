package io.ottla.storage.segment;

import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.RecordBatch;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Checks whether bytes are the batch that a log wrote at an offset. Immutable.
 *
 * <p>The checksum covers neither the base offset nor the leader's epoch. The base offset must be
 * where the batch before ended. The epoch must be the one in the log's history.
 *
 * @param epochs null if every epoch is accepted
 * @param startOffset the log's start; the history knows little of the offsets below it
 */
public record BatchVerifier(@Nullable LeaderEpochCache epochs, long startOffset) {
  /** A judge that accepts every epoch. */
  static final BatchVerifier OF_ANY_EPOCH = new BatchVerifier(null, 0);

  /** Returns whether these offsets have this epoch in the history. */
  boolean fitsEpoch(long baseOffset, long lastOffset, int leaderEpoch) {
    if (epochs == null) {
      return true;
    }
    int expected = epochs.epochAt(Math.max(baseOffset, startOffset));
    return lastOffset < startOffset ? leaderEpoch <= expected : leaderEpoch == expected;
  }

  /**
   * Returns the batch, verified.
   *
   * @param bytes exactly the bytes of the batch
   * @throws CorruptBatchException if the batch is damaged, or is another batch
   */
  public RecordBatch verify(ByteBuffer bytes, long baseOffset) throws CorruptBatchException {
    RecordBatch batch = RecordBatch.wrap(bytes);
    if (batch.baseOffset() != baseOffset) {
      throw new CorruptBatchException(
          "offset %d is expected, not %d".formatted(baseOffset, batch.baseOffset()));
    }
    if (!fitsEpoch(baseOffset, batch.lastOffset(), batch.leaderEpoch())) {
      throw new CorruptBatchException(
          "leaderEpoch=%d is not that of offset %d".formatted(batch.leaderEpoch(), baseOffset));
    }
    batch.verifyChecksum();
    return batch;
  }
}
