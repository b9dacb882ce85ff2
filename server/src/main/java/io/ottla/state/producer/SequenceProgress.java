package io.ottla.state.producer;

import io.ottla.state.producer.SequenceDedupToken.Mark;

/**
 * Describes the events that a partition has appended under one sequence number of an HTTP producer.
 * Immutable.
 *
 * @param mark the last appended event, and the cumulative checksum up to it
 * @param firstOffset the offset of the first event
 * @param lastOffset the offset of the last event, inclusive; events of other requests may be
 *     interleaved
 * @param count the number of appended events
 * @param timestampMs the default timestamp assigned to the first batch's events that did not
 *     specify one
 * @param partitionCount the partition count with which the request assigned its events
 */
public record SequenceProgress(
    Mark mark,
    long firstOffset,
    long lastOffset,
    long count,
    long timestampMs,
    int partitionCount) {

  /** Returns the progress after appending another batch with the same sequence number. */
  public SequenceProgress withBatch(Mark newMark, long baseOffset, int recordCount) {
    return new SequenceProgress(
        newMark,
        firstOffset,
        baseOffset + recordCount - 1,
        count + recordCount,
        timestampMs,
        partitionCount);
  }
}
