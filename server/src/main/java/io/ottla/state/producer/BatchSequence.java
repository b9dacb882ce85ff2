package io.ottla.state.producer;

import io.ottla.storage.record.RecordBatch;

/**
 * The producer id, epoch and sequence range of a batch from an idempotent Kafka producer. Sequence
 * numbers start at 0 for each partition and epoch, and wrap around to 0 after {@link
 * Integer#MAX_VALUE}. Immutable.
 *
 * @param producerId the producer id, at least 0
 * @param epoch the producer epoch, at least 0
 * @param first the sequence number of the first record
 * @param last the sequence number of the last record, inclusive; less than {@code first} if the
 *     sequence wraps around within the batch
 */
public record BatchSequence(long producerId, short epoch, int first, int last) {
  /** Rejects negative values. */
  public BatchSequence {
    if (producerId < 0 || epoch < 0 || first < 0 || last < 0) {
      throw new IllegalArgumentException(
          "producerId=%d epoch=%d first=%d last=%d".formatted(producerId, epoch, first, last));
    }
  }

  /**
   * Returns whether the batch is non-empty and has a producer id, epoch and sequence number.
   * Otherwise it cannot be deduplicated.
   */
  public static boolean isPresentIn(RecordBatch batch) {
    return batch.producerId() >= 0
        && batch.producerEpoch() >= 0
        && batch.baseSequence() >= 0
        && batch.recordCount() > 0;
  }

  /** Reads the sequence range from the header of a batch for which {@link #isPresentIn} is true. */
  public static BatchSequence of(RecordBatch batch) {
    return new BatchSequence(
        batch.producerId(),
        batch.producerEpoch(),
        batch.baseSequence(),
        increment(batch.baseSequence(), batch.recordCount() - 1));
  }

  /** Adds {@code delta} to a sequence number, with wraparound. */
  public static int increment(int sequence, int delta) {
    return (sequence + delta) & Integer.MAX_VALUE;
  }
}
