package io.ottla.storage.log;

import io.ottla.storage.segment.SegmentSummary;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.LongUnaryOperator;

/**
 * The limits on the age and the size of a partition's records. Immutable. The group's leader asks
 * it for the offset to trim to, and proposes the trim as an entry. No replica removes anything by
 * its own clock.
 *
 * @param retentionMs the time since the last append to a segment; -1 = for ever
 * @param retentionBytes of a partition's segments; -1 = without bound
 */
public record Retention(long retentionMs, long retentionBytes) {
  public Retention {
    if (retentionMs < -1 || retentionBytes < -1) {
      throw new IllegalArgumentException(
          "retentionMs=%d retentionBytes=%d".formatted(retentionMs, retentionBytes));
    }
  }

  /**
   * Returns the offset to which these segments should be trimmed. Whole segments are removed,
   * oldest first. A segment is removed if its last append is older than {@link #retentionMs}; this
   * includes the active one. It is also removed if the segments behind it hold at least {@link
   * #retentionBytes}. A segment whose time lies in the future is not too old.
   *
   * @param segments in order; the last one is the active one
   * @param endOffset the end offset, read before the segments; a later record then stays
   * @param ageMs gives the age of an append time, as far as the caller trusts that time
   */
  public OptionalLong newStartOffset(
      List<SegmentSummary> segments, long endOffset, LongUnaryOperator ageMs) {
    long behindBytes = segments.stream().mapToLong(SegmentSummary::sizeBytes).sum();
    long newStartOffset = -1;
    for (int i = 0; i < segments.size(); i++) {
      SegmentSummary segment = segments.get(i);
      boolean active = i == segments.size() - 1;
      behindBytes -= segment.sizeBytes();
      boolean old =
          retentionMs >= 0
              && segment.sizeBytes() > 0
              && ageMs.applyAsLong(segment.lastAppendTimeMs()) > retentionMs;
      boolean tooMuch = retentionBytes >= 0 && !active && behindBytes >= retentionBytes;
      if (!old && !tooMuch) {
        break;
      }
      newStartOffset = active ? endOffset : segments.get(i + 1).baseOffset();
    }
    return newStartOffset < 0 ? OptionalLong.empty() : OptionalLong.of(newStartOffset);
  }
}
