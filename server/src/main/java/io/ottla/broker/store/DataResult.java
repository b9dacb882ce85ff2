package io.ottla.broker.store;

import io.ottla.broker.sequence.SequenceProgress;
import io.ottla.log.batch.RecordBatch;

/** The result of one {@link DataCommand}, which is the same on every replica. Immutable. */
public sealed interface DataResult {
  /**
   * The batch was appended.
   *
   * @param baseOffset the offset of the batch's first record
   * @param appendTimeMs the time that all its records got, or {@link RecordBatch#OWN_TIMES}
   */
  record Appended(long baseOffset, long appendTimeMs) implements DataResult {
    /** Creates the result for records that keep their times. */
    public Appended(long baseOffset) {
      this(baseOffset, RecordBatch.OWN_TIMES);
    }
  }

  /** The command was carried out, now or earlier. */
  record Done() implements DataResult {}

  /** The group has no such partition: it was never created, or it was dropped. Nothing happened. */
  record NoSuchPartition() implements DataResult {}

  /**
   * The compaction does not apply any more. Either the partition is no longer compacted, or its
   * segments have changed. Nothing happened.
   */
  record NotCompacted() implements DataResult {}

  /** The bytes are not one whole record batch. Nothing happened. */
  record InvalidBatch() implements DataResult {}

  /**
   * The partition's progress in the batch's sequence differs from the claim. The partition already
   * has the batch, or more events, or other events. Nothing happened.
   */
  record Sequence(SequenceProgress progress) implements DataResult {}

  /** The progress of the batch's sequence is forgotten. Nothing happened. */
  record SequenceTooOld() implements DataResult {}

  /**
   * The partition ends before the offset at which the batch must begin. Nothing happened.
   *
   * @param endOffset the partition's end
   */
  record OffsetsMissing(long endOffset) implements DataResult {}

  /** Everything about the batch's producer is forgotten. Nothing happened. */
  record ProducerExpired() implements DataResult {}

  /**
   * The partition already has the batch, at this offset. Nothing happened.
   *
   * @param baseOffset the offset of the batch's first record
   */
  record Repeated(long baseOffset) implements DataResult {}

  /**
   * The partition already has all records of the batch, and has forgotten their offsets. Nothing
   * happened.
   */
  record AppendedBefore() implements DataResult {}

  /** The batch does not follow the last one of its producer. Nothing happened. */
  record SequenceGap() implements DataResult {}

  /** The batch's producer has already appended with a higher epoch. Nothing happened. */
  record ProducerFenced() implements DataResult {}
}
