package io.ottla.storage.log;

import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.segment.Segment;
import io.ottla.storage.segment.SegmentTimes;
import io.ottla.storage.segment.TimedOffset;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** Finds offsets of a partition by the times of its records. Thread-safe. */
public final class LogTimes {
  private final PartitionLog log;

  LogTimes(PartitionLog log) {
    this.log = log;
  }

  /** A look at one segment. */
  @FunctionalInterface
  private interface SegmentLookup<T> {
    Optional<T> at(SegmentTimes segment, long startOffset) throws IOException;
  }

  /** Returns the offset of the first record with this time or a later one; empty if none has. */
  public OptionalLong offsetForTimestamp(long timestampMs) throws IOException {
    return firstSince(timestampMs)
        .map(found -> OptionalLong.of(found.offset()))
        .orElse(OptionalLong.empty());
  }

  /** Returns the first record with this time or a later one; empty if none has. */
  public Optional<TimedOffset> firstSince(long timestampMs) throws IOException {
    return first(timestampMs, (segment, start) -> segment.firstSince(timestampMs, start));
  }

  /** Returns the first of the records with the largest time; empty if the log is. */
  public Optional<TimedOffset> latest() throws IOException {
    long latestMs = -1;
    long start = log.startOffset();
    for (Segment segment : log.currentSegments()) {
      boolean isCut = segment.baseOffset() < start && start < segment.nextOffset();
      if (isCut && segment.summary().maxTimestampMs() > latestMs) {
        latestMs = new SegmentTimes(segment).latestTimestamp(start);
      } else if (segment.baseOffset() >= start) {
        latestMs = Math.max(latestMs, segment.summary().maxTimestampMs());
      }
    }
    return firstSince(latestMs);
  }

  /**
   * Returns about the same offset, from indexes and the headers of batches, without reading
   * records. It is between the first offset and the end. Damage makes it less exact. It grows with
   * the time, unless the log changes meanwhile.
   */
  public OptionalLong offsetNear(long timestampMs) throws IOException {
    return firstOffset(
        timestampMs,
        (segment, start) -> {
          long found;
          try {
            found = segment.offsetNear(timestampMs).orElse(segment.segment().nextOffset());
          } catch (CorruptBatchException e) {
            found = segment.segment().baseOffset();
          }
          return Optional.of(Math.max(start, found));
        });
  }

  /**
   * Returns the time at which the first batch from an offset on begins, without reading records;
   * empty if there is none. If that batch does not tell, the time is that of its segment's first
   * append.
   */
  public OptionalLong firstTimestampMs(long fromOffset) throws IOException {
    return firstOffset(
        Long.MIN_VALUE,
        (segment, start) -> {
          if (segment.segment().nextOffset() <= fromOffset) {
            return Optional.empty();
          }
          long appendedMs = segment.segment().summary().firstAppendTimeMs();
          try {
            return segment.timestampNear(Math.max(start, fromOffset)).stream()
                .mapToObj(timeMs -> timeMs < 0 ? appendedMs : timeMs)
                .findAny();
          } catch (CorruptBatchException e) {
            return Optional.of(appendedMs);
          }
        });
  }

  private OptionalLong firstOffset(long timestampMs, SegmentLookup<Long> look) throws IOException {
    Optional<Long> found = first(timestampMs, look);
    return found.isPresent() ? OptionalLong.of(found.get()) : OptionalLong.empty();
  }

  /** Returns the first answer of a segment that reaches the time. */
  private <T> Optional<T> first(long timestampMs, SegmentLookup<T> look) throws IOException {
    while (true) {
      List<Segment> current = log.currentSegments();
      try {
        return first(current, timestampMs, look);
      } catch (IOException e) {
        if (current.equals(log.currentSegments())) {
          throw e;
        }
        // The segment was trimmed or compacted meanwhile: look again.
      }
    }
  }

  private <T> Optional<T> first(List<Segment> current, long timestampMs, SegmentLookup<T> look)
      throws IOException {
    for (Segment segment : current) {
      long start = log.startOffset();
      if (segment.summary().maxTimestampMs() < timestampMs || segment.nextOffset() <= start) {
        continue;
      }
      Optional<T> found =
          log.repair()
              .reading(
                  segment, LogRepair.MOST_BYTES, () -> look.at(new SegmentTimes(segment), start));
      if (found.isPresent()) {
        return found;
      }
    }
    return Optional.empty();
  }
}
