package io.ottla.storage.segment;

import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.RecordBatch;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Verifies that stored bytes are the batch that the log wrote at a given offset. Immutable.
 *
 * <p>The checksum covers neither the base offset nor the leader epoch, so these are checked
 * separately. The base offset must follow the previous batch, and the epoch must match the leader
 * epoch cache.
 *
 * @param epochs the log's leader epochs, or null to accept any epoch
 * @param startOffset the log start offset; below it, and below the first of the epochs, only an
 *     upper bound on the epoch is known
 */
public record BatchVerifier(@Nullable LeaderEpochCache epochs, long startOffset) {
  /** A verifier that skips the leader epoch check. */
  static final BatchVerifier ANY_EPOCH = new BatchVerifier(null, 0);

  /** Returns whether a batch's leader epoch is consistent with the leader epoch cache. */
  boolean matchesEpoch(long baseOffset, long lastOffset, int leaderEpoch) {
    if (epochs == null) {
      return true;
    }
    int expected = epochs.epochAt(Math.max(baseOffset, startOffset));
    return lastOffset < Math.max(startOffset, epochs.firstKnownOffset())
        ? leaderEpoch <= expected
        : leaderEpoch == expected;
  }

  /**
   * Verifies a batch and returns a view of it.
   *
   * @param bytes exactly one batch
   * @param baseOffset the expected base offset
   * @throws CorruptBatchException if the batch is corrupt, or is not the expected one
   */
  public RecordBatch verify(ByteBuffer bytes, long baseOffset) throws CorruptBatchException {
    RecordBatch batch = RecordBatch.wrap(bytes);
    if (batch.baseOffset() != baseOffset) {
      throw new CorruptBatchException(
          "expected base offset %d, but found %d".formatted(baseOffset, batch.baseOffset()));
    }
    if (!matchesEpoch(baseOffset, batch.lastOffset(), batch.leaderEpoch())) {
      throw new CorruptBatchException(
          "unexpected leader epoch %d at offset %d".formatted(batch.leaderEpoch(), baseOffset));
    }
    batch.verifyChecksum();
    return batch;
  }
}
