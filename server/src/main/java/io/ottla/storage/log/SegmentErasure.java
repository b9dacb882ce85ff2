package io.ottla.storage.log;

import io.ottla.storage.segment.SegmentNames;
import io.ottla.storage.segment.SegmentSummary;
import java.util.List;

/**
 * A request for {@link SegmentEraser} to replace consecutive closed segments with one that lacks
 * some of their records. Immutable.
 *
 * @param firstOffset the base offset of the new segment. It is that of the first source, or at most
 *     the log start offset
 * @param nextOffset the base offset of the segment after the last source
 * @param rewrites the {@link SegmentSummary#compactions} of the new segment. It follows from those
 *     of the sources, so a request has no effect once they have been rewritten
 * @param retained the offsets to retain, relative to {@code firstOffset}
 */
public record SegmentErasure(
    long firstOffset, long nextOffset, int rewrites, RetainedOffsets retained) {
  /** A request that applies to no log. */
  public static final SegmentErasure NONE = new SegmentErasure(0, 0, 0, RetainedOffsets.ALL);

  /** Returns the request that removes the records below an offset from a closed segment. */
  public static SegmentErasure ofPrefix(SegmentSummary source, long offset, long nextOffset) {
    return of(List.of(source), offset, nextOffset, RetainedOffsets.ALL);
  }

  /** Returns the request for the given sources, of which there is at least one. */
  public static SegmentErasure of(
      List<SegmentSummary> sources, long firstOffset, long nextOffset, RetainedOffsets retained) {
    int rewrites =
        sources.size() == 1 && retained.equals(RetainedOffsets.ALL)
            ? SegmentNames.rewritesOfPart(sources.getFirst(), firstOffset)
            : SegmentNames.rewritesAfter(sources);
    return new SegmentErasure(firstOffset, nextOffset, rewrites, retained);
  }
}
