package io.ottla.cluster.maintenance;

import io.ottla.storage.log.Compaction;
import io.ottla.storage.log.RetainedOffsets;
import io.ottla.storage.record.Compression;
import io.ottla.storage.segment.SegmentSummary;

/**
 * A run of neighbouring segments that are rewritten as one segment, and the records to remove from
 * them. A run has one owner.
 *
 * <p>Small segments are joined into one. A large segment that loses no records ends the run and
 * stays as it is. A segment whose tombstones must stay is not joined with much younger segments.
 * The new segment takes the append time of its youngest record, so the tombstones would never be
 * old enough to be removed.
 */
final class CompactionRun {
  private static final int AGES_PER_TOMBSTONE_LIFE = 4;
  private static final long OLD = Long.MIN_VALUE;

  private final long firstBaseOffset;
  private final long maxBytes;
  private final CompactionPass.PassLimits limits;
  private final long age;
  private final RetainedOffsets.Builder kept;
  private long nextOffset;
  private long sizeBytes;
  private int segments;
  private boolean loses;
  private boolean full;
  private boolean ended;

  /** The segment whose records are being added. The next two fields belong to it. */
  private SegmentSummary segment;

  private long segmentNextOffset;
  private boolean segmentLoses;

  /**
   * Creates a run that has no segment yet.
   *
   * @param first the first segment of the run
   * @param maxBytes the most bytes that several segments may have together
   */
  CompactionRun(SegmentSummary first, long maxBytes, CompactionPass.PassLimits limits) {
    this.segment = first;
    this.firstBaseOffset = first.baseOffset();
    this.maxBytes = maxBytes;
    this.limits = limits;
    this.age = ageOf(first);
    this.kept = new RetainedOffsets.Builder(firstBaseOffset);
    this.nextOffset = firstBaseOffset;
  }

  /** Returns whether the next segment may join the run. */
  boolean takes(SegmentSummary next, long itsNextOffset) {
    return !ended
        && !full
        && sizeBytes + next.sizeBytes() <= maxBytes
        && itsNextOffset - firstBaseOffset <= Integer.MAX_VALUE
        && ageOf(next) == age;
  }

  /** Begins the next segment, whose records follow. */
  void begin(SegmentSummary next, long itsNextOffset) {
    segment = next;
    segmentNextOffset = itsNextOffset;
    segmentLoses = false;
  }

  /**
   * Adds the next record of the segment.
   *
   * @param goes whether the record is to be removed; it stays if there is no room to note that
   */
  void add(long offset, boolean goes) {
    if (goes && kept.remove(offset)) {
      segmentLoses = true;
    } else {
      kept.retain(offset);
      full |= goes;
    }
  }

  /** Ends the segment, after its last record. */
  void end() {
    if (!segmentLoses && segment.sizeBytes() > maxBytes / 2) {
      ended = true;
      return;
    }
    nextOffset = segmentNextOffset;
    sizeBytes += segment.sizeBytes();
    segments++;
    loses |= segmentLoses;
  }

  /**
   * Returns whether there was no room to note every removal. The segments that follow must then
   * wait.
   */
  boolean isFull() {
    return full;
  }

  /** Returns whether rewriting the run gains anything. */
  boolean isWorthIt() {
    return loses || segments > 1;
  }

  /** Returns the compaction to carry out. The run cannot be used afterwards. */
  Compaction compaction(Compression compression) {
    return new Compaction(firstBaseOffset, nextOffset, compression, kept.build());
  }

  /**
   * Returns the age class of a segment; only segments of one class may be joined. The segments
   * whose tombstones may be removed form one class. Each other class covers a period of time.
   */
  private long ageOf(SegmentSummary of) {
    if (limits.ageMs().applyAsLong(of.lastAppendTimeMs()) > limits.tombstoneRetentionMs()) {
      return OLD;
    }
    long stretchMs = Math.max(1, limits.tombstoneRetentionMs() / AGES_PER_TOMBSTONE_LIFE);
    return Math.floorDiv(of.lastAppendTimeMs(), stretchMs);
  }
}
