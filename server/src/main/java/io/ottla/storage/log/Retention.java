package io.ottla.storage.log;

import io.ottla.storage.segment.SegmentSummary;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.LongUnaryOperator;

/**
 * The time and size retention limits of a partition. Immutable.
 *
 * <p>The data group's leader computes the new start offset and proposes it as a journal entry. No
 * replica deletes data based on its own clock.
 *
 * @param retentionMs how long a segment is retained after its last append, or -1 for unlimited
 * @param retentionBytes the limit on the total size of a partition's segments, or -1 for unlimited
 */
public record Retention(long retentionMs, long retentionBytes) {
  public Retention {
    if (retentionMs < -1 || retentionBytes < -1) {
      throw new IllegalArgumentException(
          "retention limits must be at least -1: retentionMs=%d retentionBytes=%d"
              .formatted(retentionMs, retentionBytes));
    }
  }

  /**
   * Returns the offset to which the log should be trimmed, or empty if no segment can be deleted.
   *
   * <p>Only entire segments are deleted, oldest first. A segment, including the active one, is
   * eligible if its last append is older than {@link #retentionMs}; an append time in the future
   * does not count as expired. A closed segment is also eligible if the segments after it hold at
   * least {@link #retentionBytes}.
   *
   * @param segments the segments in offset order; the last is the active segment
   * @param endOffset the log end offset. Read it before the segments, so that records appended in
   *     between are retained
   * @param ageMs converts an append time to an age, which lets the caller discount times that it
   *     does not trust
   */
  public OptionalLong newStartOffset(
      List<SegmentSummary> segments, long endOffset, LongUnaryOperator ageMs) {
    long remainingBytes = segments.stream().mapToLong(SegmentSummary::sizeBytes).sum();
    long newStartOffset = -1;
    for (int i = 0; i < segments.size(); i++) {
      SegmentSummary segment = segments.get(i);
      boolean active = i == segments.size() - 1;
      remainingBytes -= segment.sizeBytes();
      boolean expired =
          retentionMs >= 0
              && segment.sizeBytes() > 0
              && ageMs.applyAsLong(segment.lastAppendTimeMs()) > retentionMs;
      boolean overSizeLimit = retentionBytes >= 0 && !active && remainingBytes >= retentionBytes;
      if (!expired && !overSizeLimit) {
        break;
      }
      newStartOffset = active ? endOffset : segments.get(i + 1).baseOffset();
    }
    return newStartOffset < 0 ? OptionalLong.empty() : OptionalLong.of(newStartOffset);
  }
}
