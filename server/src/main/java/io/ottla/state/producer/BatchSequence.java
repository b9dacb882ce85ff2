package io.ottla.state.producer;

import io.ottla.storage.record.RecordBatch;

/**
 * The place of a batch among the records that a Kafka producer has sent to one partition. The
 * records of an epoch are numbered from 0; {@link Integer#MAX_VALUE} is followed by 0. Immutable.
 *
 * @param producerId the producer's id, at least 0
 * @param epoch the producer's epoch, at least 0
 * @param first the sequence of the batch's first record
 * @param last the sequence of its last record, inclusive; lower than {@code first} if the sequences
 *     begin again within the batch
 */
public record BatchSequence(long producerId, short epoch, int first, int last) {
  /** Checks that the numbers are possible. */
  public BatchSequence {
    if (producerId < 0 || epoch < 0 || first < 0 || last < 0) {
      throw new IllegalArgumentException(
          "producerId=%d epoch=%d first=%d last=%d".formatted(producerId, epoch, first, last));
    }
  }

  /**
   * Returns whether the header of a batch has the sequence of a producer. Without one, there is no
   * protection against a repetition.
   */
  public static boolean isIn(RecordBatch batch) {
    return batch.producerId() >= 0
        && batch.producerEpoch() >= 0
        && batch.baseSequence() >= 0
        && batch.recordCount() > 0;
  }

  /** Returns what the header of a batch says; {@link #isIn} must hold. */
  public static BatchSequence of(RecordBatch batch) {
    return new BatchSequence(
        batch.producerId(),
        batch.producerEpoch(),
        batch.baseSequence(),
        after(batch.baseSequence(), batch.recordCount() - 1));
  }

  /** Returns the sequence that is {@code steps} behind another one. */
  public static int after(int sequence, int steps) {
    return (sequence + steps) & Integer.MAX_VALUE;
  }
}
