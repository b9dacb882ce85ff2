package io.ottla.state.producer;

import io.ottla.state.producer.SequenceDedupToken.Mark;

/**
 * The part of one producer's sequence that a partition has. Immutable.
 *
 * @param mark the last event that the partition has, and the checksum up to that event
 * @param firstOffset the offset of the sequence's first event
 * @param lastOffset the offset of the sequence's last event; events in between may belong to others
 * @param count the number of the sequence's events in the partition
 * @param timestampMs the timestamp given to the events of the first batch that had none of their
 *     own
 */
public record SequenceProgress(
    Mark mark, long firstOffset, long lastOffset, long count, long timestampMs) {

  /** Returns the progress after another batch of the sequence was appended. */
  public SequenceProgress plus(Mark after, long batchOffset, int batchCount) {
    return new SequenceProgress(
        after, firstOffset, batchOffset + batchCount - 1, count + batchCount, timestampMs);
  }
}
