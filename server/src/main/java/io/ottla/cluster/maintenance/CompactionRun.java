package io.ottla.cluster.maintenance;

import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.partition.PartitionId;
import io.ottla.storage.log.Compaction;
import io.ottla.storage.log.RetainedOffsets;
import io.ottla.storage.log.SegmentErasure;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.storage.record.StoredRecord;
import io.ottla.storage.segment.SegmentSummary;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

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
  private final List<SegmentSummary> segments = new ArrayList<>();
  private long nextOffset;
  private long sizeBytes;
  private long decodedBytes;
  private long removedDecodedBytes;
  private boolean hasRemovals;
  private boolean full;
  private boolean ended;

  /** The segment whose records are being added. The next three fields describe it. */
  private SegmentSummary segment;

  private long segmentNextOffset;
  private long segmentDecodedBytes;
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
    segmentDecodedBytes = 0;
    segmentHasRemovals = false;
  }

  /**
   * Adds the next record of the current segment.
   *
   * @param remove whether to remove the record; it is retained anyway if no more removals can be
   *     tracked
   */
  void addRecord(StoredRecord record, boolean remove) {
    int bytes =
        RecordBatchBuilder.maxRecordSizeBytes(record.key(), record.value(), record.headers());
    segmentDecodedBytes += bytes;
    if (remove && retainedOffsets.remove(record.offset())) {
      segmentHasRemovals = true;
      removedDecodedBytes += bytes;
    } else {
      retainedOffsets.retain(record.offset());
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
    decodedBytes += segmentDecodedBytes;
    segments.add(segment);
    hasRemovals |= segmentHasRemovals;
  }

  /**
   * Returns whether some removals could not be tracked. Later segments must then wait for the next
   * pass.
   */
  boolean isFull() {
    return full;
  }

  /**
   * Returns the commands that rewrite the run, in order; none if they would neither remove records
   * nor merge segments. The run cannot be used afterwards.
   *
   * <p>One entry applies a {@code Compact}, so its uncompressed records are limited to twice the
   * size of a segment. A larger run loses its records by an erasure, which is prepared in steps but
   * merges no batches. A {@code Compact} follows if the remaining records are within the limit.
   */
  List<DataCommand.OfPartition> build(PartitionId id) {
    if (!hasRemovals && segments.size() <= 1) {
      return List.of();
    }
    RetainedOffsets retained = retainedOffsets.build();
    List<DataCommand.OfPartition> commands = new ArrayList<>();
    if (decodedBytes > 2 * maxBytes) {
      var erasure = SegmentErasure.of(segments, firstBaseOffset, nextOffset, retained);
      commands.add(new DataCommand.EraseRecords(id.topicId(), id.partition(), erasure, Map.of()));
    }
    if (decodedBytes - removedDecodedBytes <= 2 * maxBytes) {
      var compaction = new Compaction(firstBaseOffset, nextOffset, policy.compression(), retained);
      commands.add(new DataCommand.Compact(id.topicId(), id.partition(), compaction));
    }
    return commands;
  }
}
