package io.ottla.storage.log;

import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.DecompressionBusyException;
import io.ottla.storage.segment.Segment;
import io.ottla.storage.segment.SegmentTimestamps;
import io.ottla.storage.segment.TimestampAndOffset;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.LongStream;

/** Looks up offsets by timestamp, and timestamps by offset, in a partition log. Thread-safe. */
public final class LogTimestamps {
  private final PartitionLog log;

  LogTimestamps(PartitionLog log) {
    this.log = log;
  }

  /** A lookup within one segment. */
  @FunctionalInterface
  private interface SegmentLookup<T> {
    Optional<T> apply(SegmentTimestamps timestamps, long startOffset) throws IOException;
  }

  /**
   * Returns the offset and timestamp of the first record whose timestamp is at least {@code
   * timestampMs}, or empty if there is none.
   */
  public Optional<TimestampAndOffset> findFirstAtOrAfter(long timestampMs) throws IOException {
    return search(
        0,
        timestampMs,
        (timestamps, startOffset) -> timestamps.findFirstAtOrAfter(timestampMs, startOffset));
  }

  /**
   * Returns the offset and timestamp of the first record with the largest timestamp, or empty if
   * the log is empty.
   */
  public Optional<TimestampAndOffset> findMaxTimestamp() throws IOException {
    long maxTimestampMs = -1;
    long startOffset = log.startOffset();
    for (Segment segment : log.currentSegments()) {
      boolean partiallyTrimmed =
          segment.baseOffset() < startOffset && startOffset < segment.nextOffset();
      if (partiallyTrimmed && segment.summary().maxTimestampMs() > maxTimestampMs) {
        maxTimestampMs =
            DecompressionBusyException.retry(
                () -> new SegmentTimestamps(segment).maxTimestamp(startOffset));
      } else if (segment.baseOffset() >= startOffset) {
        maxTimestampMs = Math.max(maxTimestampMs, segment.summary().maxTimestampMs());
      }
    }
    return findFirstAtOrAfter(maxTimestampMs);
  }

  /**
   * Approximates the offset of {@link #findFirstAtOrAfter} from indexes and batch headers, and
   * rarely from records. The result lies between the start and end offsets, and is monotonic in the
   * timestamp as long as the log does not change. Corruption reduces its accuracy.
   */
  OptionalLong estimateOffset(long timestampMs) throws IOException {
    return searchAsLong(
        0,
        timestampMs,
        (timestamps, startOffset) -> {
          long offset;
          try {
            offset =
                timestamps.estimateOffset(timestampMs).orElse(timestamps.segment().nextOffset());
          } catch (CorruptBatchException e) {
            offset = timestamps.segment().baseOffset();
          }
          return Optional.of(Math.max(startOffset, offset));
        });
  }

  /**
   * Returns the base timestamp of the first batch that ends at or after an offset, or empty if
   * there is none. Does not read records. Falls back to the segment's first append time if the
   * batch is corrupt or has no timestamp.
   */
  public OptionalLong firstTimestampMs(long fromOffset) throws IOException {
    return searchAsLong(
        fromOffset,
        Long.MIN_VALUE,
        (timestamps, startOffset) -> {
          if (timestamps.segment().nextOffset() <= fromOffset) {
            return Optional.empty();
          }
          long firstAppendTimeMs = timestamps.segment().summary().firstAppendTimeMs();
          try {
            return timestamps.estimateTimestamp(Math.max(startOffset, fromOffset)).stream()
                .mapToObj(timeMs -> timeMs < 0 ? firstAppendTimeMs : timeMs)
                .findAny();
          } catch (CorruptBatchException e) {
            return Optional.of(firstAppendTimeMs);
          }
        });
  }

  /**
   * Estimates the number of offsets below the last stable offset in each time bucket; see {@link
   * TimestampHistogram}.
   *
   * @param boundariesMs at least two ascending times; each bucket includes its start and excludes
   *     its end
   * @param maxLookups the maximum number of offsets to sample, in addition to five initial ones
   */
  public List<Long> histogram(List<Long> boundariesMs, int maxLookups) throws IOException {
    long lastStableOffset = log.lastStableOffset();
    long firstOffset = estimateOffset(boundariesMs.getFirst()).orElse(lastStableOffset);
    // This is either the end of the time range or an outlier, so sample both of its neighbors.
    long firstLater = estimateOffset(boundariesMs.getLast()).orElse(lastStableOffset);
    long[] initialOffsets =
        LongStream.of(firstOffset, firstLater - 1, firstLater, firstLater + 1, lastStableOffset - 1)
            .filter(offset -> firstOffset <= offset && offset < lastStableOffset)
            .sorted()
            .distinct()
            .toArray();
    return new TimestampHistogram(this::interpolateTimestamp, boundariesMs)
        .count(initialOffsets, maxLookups);
  }

  /**
   * Estimates the timestamp at an offset. Returns -1 if all records have been deleted concurrently.
   */
  private long interpolateTimestamp(long offset) throws IOException {
    return searchAsLong(
            offset,
            Long.MIN_VALUE,
            (timestamps, startOffset) -> {
              if (timestamps.segment().nextOffset() <= offset) {
                return Optional.empty();
              }
              try {
                return timestamps.interpolateTimestamp(Math.max(startOffset, offset));
              } catch (CorruptBatchException e) {
                return Optional.of(timestamps.segment().summary().firstAppendTimeMs());
              }
            })
        .orElse(-1);
  }

  private OptionalLong searchAsLong(long fromOffset, long timestampMs, SegmentLookup<Long> lookup)
      throws IOException {
    Optional<Long> result = search(fromOffset, timestampMs, lookup);
    return result.isPresent() ? OptionalLong.of(result.get()) : OptionalLong.empty();
  }

  /**
   * Applies a lookup to each segment whose maximum timestamp is at least {@code timestampMs}, and
   * returns the first non-empty result. Begins with the segment that holds {@code fromOffset}.
   */
  private <T> Optional<T> search(long fromOffset, long timestampMs, SegmentLookup<T> lookup)
      throws IOException {
    while (true) {
      SegmentList segments = log.currentSegments();
      try {
        return search(
            segments.subList(segments.floorIndex(fromOffset), segments.size()),
            timestampMs,
            lookup);
      } catch (IOException e) {
        if (segments.equals(log.currentSegments())) {
          throw e;
        }
        // The segment was concurrently trimmed or replaced, so retry the lookup.
      }
    }
  }

  private <T> Optional<T> search(List<Segment> segments, long timestampMs, SegmentLookup<T> lookup)
      throws IOException {
    for (Segment segment : segments) {
      long startOffset = log.startOffset();
      if (segment.summary().maxTimestampMs() < timestampMs || segment.nextOffset() <= startOffset) {
        continue;
      }
      Optional<T> result =
          log.repair()
              .readWithRepair(
                  segment,
                  LogRepair.MAX_REPAIR_BYTES,
                  () ->
                      DecompressionBusyException.retry(
                          () -> lookup.apply(new SegmentTimestamps(segment), startOffset)));
      if (result.isPresent()) {
        return result;
      }
    }
    return Optional.empty();
  }
}
