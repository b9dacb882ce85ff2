package io.ottla.storage.segment;

import java.io.IOException;
import java.util.Optional;
import java.util.OptionalLong;

/** Finds times and offsets in a segment by its indexes. Thread-safe. */
public record SegmentTimes(Segment segment) {
  /** A look at the segment's file. */
  @FunctionalInterface
  private interface FileLookup<T> {
    T by(SegmentReader reader, SegmentIndexes indexes) throws IOException;
  }

  /** Returns the first record from {@code fromOffset} on with this time or a later one. */
  public Optional<TimedOffset> firstSince(long timestampMs, long fromOffset) throws IOException {
    return find((reader, indexes) -> reader.firstSince(indexes, timestampMs, fromOffset));
  }

  /**
   * Returns the largest time of the records from {@code fromOffset} on; -1 if there are none. Reads
   * the headers of all these batches.
   */
  public long latestTimestamp(long fromOffset) throws IOException {
    return find((reader, indexes) -> reader.latestTimestamp(indexes, fromOffset));
  }

  /**
   * Returns about the offset of that record, without reading records. Only headers of batches are
   * read, and the records of a batch count as if they had come evenly.
   */
  public OptionalLong offsetNear(long timestampMs) throws IOException {
    return find((reader, indexes) -> reader.offsetNear(indexes, timestampMs));
  }

  /**
   * Returns the time of the first record in the batch that has this offset; empty if there is none.
   */
  public OptionalLong timestampNear(long offset) throws IOException {
    return find((reader, indexes) -> reader.timestampNear(indexes, offset));
  }

  private <T> T find(FileLookup<T> look) throws IOException {
    try {
      return find(look, segment.indexes());
    } catch (WrongIndexException e) {
      return find(look, segment.rebuildAfter(e));
    }
  }

  private <T> T find(FileLookup<T> look, SegmentIndexes indexes) throws IOException {
    return segment.using(
        open -> look.by(segment.reader(open, BatchVerifier.OF_ANY_EPOCH), indexes));
  }
}
