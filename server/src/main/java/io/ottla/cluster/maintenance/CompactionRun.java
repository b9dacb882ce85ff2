package io.ottla.cluster.maintenance;

import io.ottla.storage.log.Compaction;
import io.ottla.storage.log.RetainedOffsets;
import io.ottla.storage.segment.SegmentSummary;

/**
 * A sequence of adjacent segments that compaction rewrites as one segment, and the records to
 * remove from them. Not thread-safe.
 *
 * <p>Small segments are merged. A large segment with nothing to remove ends the run and is left
 * unchanged. If retention applies, the time span of a run is limited: the merged segment takes the
 * append time of its newest record, so repeated merging would keep it from ever expiring.
 */
final class CompactionRun {

  private final long firstBaseOffset;
  private final long maxBytes;
  private final long firstAppendTimeMs;
  private final CompactionPolicy policy;
  private final RetainedOffsets.Builder retainedOffsets;
  private long nextOffset;
  private long sizeBytes;
  private int segmentCount;
  private boolean hasRemovals;
  private boolean full;
  private boolean ended;

  /** The segment whose records are being added. The next two fields describe it. */
  private SegmentSummary segment;

  private long segmentNextOffset;
  private boolean segmentHasRemovals;

  /**
   * Creates an empty run.
   *
   * @param first the segment that will be added first
   */
  CompactionRun(SegmentSummary first, CompactionPolicy policy) {
    this.segment = first;
    this.firstBaseOffset = first.baseOffset();
    this.maxBytes = policy.maxMergedBytes();
    this.firstAppendTimeMs = first.firstAppendTimeMs();
    this.policy = policy;
    this.retainedOffsets = new RetainedOffsets.Builder(firstBaseOffset);
    this.nextOffset = firstBaseOffset;
  }

  /** Returns whether the next segment can be merged into this run. */
  boolean canAdd(SegmentSummary next, long endOffset) {
    return !ended
        && !full
        && sizeBytes + next.sizeBytes() <= maxBytes
        && endOffset - firstBaseOffset <= Integer.MAX_VALUE
        && next.lastAppendTimeMs() - firstAppendTimeMs <= policy.maxMergedSpanMs();
  }

  /**
   * Starts a segment. Call {@link #addRecord} for each of its records, then {@link #endSegment}.
   */
  void beginSegment(SegmentSummary next, long endOffset) {
    segment = next;
    segmentNextOffset = endOffset;
    segmentHasRemovals = false;
  }

  /**
   * Adds the next record of the current segment.
   *
   * @param remove whether to remove the record; it is retained anyway if no more removals can be
   *     tracked
   */
  void addRecord(long offset, boolean remove) {
    if (remove && retainedOffsets.remove(offset)) {
      segmentHasRemovals = true;
    } else {
      retainedOffsets.retain(offset);
      full |= remove;
    }
  }

  /** Finishes the current segment. A rewrite always removes its aborted records. */
  void endSegment(boolean hasAbortedRecords) {
    segmentHasRemovals |= hasAbortedRecords;
    if (!segmentHasRemovals && segment.sizeBytes() > maxBytes / 2) {
      ended = true;
      return;
    }
    nextOffset = segmentNextOffset;
    sizeBytes += segment.sizeBytes();
    segmentCount++;
    hasRemovals |= segmentHasRemovals;
  }

  /**
   * Returns whether some removals could not be tracked. Later segments must then wait for the next
   * pass.
   */
  boolean isFull() {
    return full;
  }

  /** Returns whether a rewrite would remove records or merge segments. */
  boolean needsRewrite() {
    return hasRemovals || segmentCount > 1;
  }

  /** Builds the compaction to execute. The run cannot be used afterwards. */
  Compaction build() {
    return new Compaction(
        firstBaseOffset, nextOffset, policy.compression(), retainedOffsets.build());
  }
}
