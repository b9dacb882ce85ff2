package io.ottla.cluster.maintenance;

import io.ottla.state.partition.DataCommand;
import io.ottla.state.partition.LogOffsets;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionRead;
import io.ottla.state.partition.PartitionReader;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.record.StoredRecord;
import io.ottla.storage.segment.SegmentSummary;
import java.io.IOException;
import java.util.List;
import java.util.function.LongUnaryOperator;
import java.util.function.Predicate;

/**
 * One compaction pass over a partition, run on its group's leader. It first builds a map from each
 * key to its latest offset in the dirty closed segments. It then scans the closed segments, oldest
 * first, and submits a command for each {@link CompactionRun} to rewrite it without superseded
 * records. An instance is used once, by one thread.
 *
 * <h2>Removal rules</h2>
 *
 * A record is removed if a later record below {@link #mapEndOffset} has the same key. A tombstone
 * that is the latest record for its key is removed once its entire segment is older than the
 * tombstone retention. Records without a key are retained.
 *
 * <h2>Why deleted values cannot reappear</h2>
 *
 * A tombstone is never removed before the older records for its key, because the pass starts at the
 * oldest segment and waits for each command to be applied. Keys are unique below the clean offset.
 * A command may still be applied late, under another leader, but it removes only records that were
 * already superseded when it was created.
 */
final class CompactionPass {
  private static final int READ_BYTES = 1 << 20;

  private final PartitionId id;
  private final long segmentBytes;
  private final PartitionReader reader;
  private final Compression compression;
  private final PassLimits limits;
  private final Predicate<DataCommand.Compact> submitter;
  private final LatestOffsets offsetMap;

  /** The exclusive end of the range covered by the offset map. */
  private long mapEndOffset;

  /**
   * The limits of a pass. Immutable.
   *
   * @param ageMs maps an append time to its age in milliseconds
   * @param tombstoneRetentionMs the minimum time for which tombstones are retained
   * @param memoryBytes the maximum size of the offset map
   */
  record PassLimits(LongUnaryOperator ageMs, long tombstoneRetentionMs, int memoryBytes) {}

  /**
   * Creates a pass without running it.
   *
   * @param segmentBytes the maximum total size of segments that are merged
   * @param reader reads the leader replica
   * @param submitter replicates a command, waits for it, and returns whether it succeeded
   */
  CompactionPass(
      PartitionId id,
      long segmentBytes,
      PartitionReader reader,
      Compression compression,
      PassLimits limits,
      Predicate<DataCommand.Compact> submitter) {
    this.id = id;
    this.segmentBytes = segmentBytes;
    this.reader = reader;
    this.compression = compression;
    this.limits = limits;
    this.submitter = submitter;
    this.offsetMap = new LatestOffsets(limits.memoryBytes());
  }

  /**
   * Compacts the partition if at least half of the bytes in closed segments are dirty.
   *
   * @param cleanOffset the offset below which keys are unique
   * @return the new clean offset, or the old one if the pass was skipped or incomplete
   * @throws IOException if the replica cannot be read
   */
  long run(long cleanOffset) throws IOException {
    // Treat the segment that contains the last stable offset as active, so it is not compacted.
    long lastStableOffset =
        reader.offsets(id.topicId(), id.partition()).map(LogOffsets::lastStableOffset).orElse(0L);
    List<SegmentSummary> segments =
        reader.segments(id.topicId(), id.partition()).stream()
            .filter(segment -> segment.baseOffset() <= lastStableOffset)
            .toList();
    if (!isDirtyEnough(segments, cleanOffset)) {
      return cleanOffset;
    }
    mapEndOffset = buildOffsetMap(Math.max(cleanOffset, startOffset()), activeBaseOffset(segments));
    CompactionRun run = null;
    for (int i = 0; i < segments.size() - 1 && segments.get(i).baseOffset() < mapEndOffset; i++) {
      SegmentSummary segment = segments.get(i);
      long nextOffset = segments.get(i + 1).baseOffset();
      if (run != null && !run.canAdd(segment, nextOffset)) {
        if (!rewrite(run)) {
          return cleanOffset;
        }
        run = null;
      }
      if (run == null) {
        run = new CompactionRun(segment, segmentBytes, limits);
      }
      addSegment(run, segment, nextOffset);
      if (run.isFull()) {
        rewrite(run);
        return cleanOffset;
      }
    }
    return run == null || rewrite(run) ? mapEndOffset : cleanOffset;
  }

  private static long activeBaseOffset(List<SegmentSummary> segments) {
    return segments.getLast().baseOffset();
  }

  private static boolean isDirtyEnough(List<SegmentSummary> segments, long cleanOffset) {
    long totalBytes = 0;
    long dirtyBytes = 0;
    for (int i = 0; i < segments.size() - 1; i++) {
      long sizeBytes = segments.get(i).sizeBytes();
      totalBytes += sizeBytes;
      dirtyBytes += segments.get(i + 1).baseOffset() > cleanOffset ? sizeBytes : 0;
    }
    return dirtyBytes > 0 && dirtyBytes >= totalBytes - dirtyBytes;
  }

  /**
   * Adds the keys in the range to the offset map. Returns the offset of the first record that did
   * not fit, or {@code nextOffset} if all did.
   */
  private long buildOffsetMap(long offset, long nextOffset) throws IOException {
    long[] end = {nextOffset};
    forEachRecord(
        offset,
        nextOffset,
        record -> {
          boolean fits = record.key() == null || offsetMap.put(record.key(), record.offset());
          if (!fits) {
            end[0] = record.offset();
          }
          return fits;
        });
    return end[0];
  }

  /** Adds a segment to the run, marking each record as retained or removed. */
  private void addSegment(CompactionRun run, SegmentSummary segment, long nextOffset)
      throws IOException {
    run.beginSegment(segment, nextOffset);
    boolean tombstonesExpired =
        limits.ageMs().applyAsLong(segment.lastAppendTimeMs()) > limits.tombstoneRetentionMs();
    forEachRecord(
        Math.max(segment.baseOffset(), startOffset()),
        nextOffset,
        record -> {
          run.addRecord(record.offset(), shouldRemove(record, tombstonesExpired));
          return true;
        });
    run.endSegment();
  }

  private boolean shouldRemove(StoredRecord record, boolean tombstonesExpired) {
    if (record.key() == null || record.offset() >= mapEndOffset) {
      return false;
    }
    return offsetMap.latest(record.key()) > record.offset()
        || (tombstonesExpired && record.value() == null);
  }

  /**
   * Submits the rewrite of a run, unless it would change nothing. Returns false if the rewrite
   * failed.
   */
  private boolean rewrite(CompactionRun run) {
    return !run.needsRewrite()
        || submitter.test(
            new DataCommand.Compact(id.topicId(), id.partition(), run.build(compression)));
  }

  private long startOffset() throws IOException {
    return reader
        .offsets(id.topicId(), id.partition())
        .orElseThrow(() -> new IOException("partition no longer exists"))
        .logStartOffset();
  }

  /** Visits the records in {@code [offset, nextOffset)} until the visitor returns false. */
  private void forEachRecord(long offset, long nextOffset, Predicate<StoredRecord> visitor)
      throws IOException {
    long readOffset = offset;
    while (readOffset < nextOffset) {
      PartitionRead read = reader.read(id.topicId(), id.partition(), readOffset, READ_BYTES);
      if (!(read instanceof PartitionRead.Batches batches) || !batches.bytes().hasRemaining()) {
        throw new IOException(
            "offset is no longer available: offset=%d result=%s".formatted(readOffset, read));
      }
      for (RecordBatch batch : RecordBatches.iterate(batches.bytes())) {
        for (StoredRecord record : batch.records()) {
          boolean isInRange = record.offset() >= readOffset && record.offset() < nextOffset;
          if (isInRange && !visitor.test(record)) {
            return;
          }
        }
        readOffset = Math.max(readOffset, batch.nextOffset());
      }
    }
  }
}
