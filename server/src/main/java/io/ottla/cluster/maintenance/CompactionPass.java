package io.ottla.cluster.maintenance;

import io.ottla.state.partition.DataCommand;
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
 * Compacts one partition once, at its group's leader. First it finds the latest offset of every key
 * in the closed segments that are dirty. Then it goes through the closed segments, the oldest
 * first, and has each run of segments rewritten without superseded records. Used once, by one
 * thread.
 *
 * <h2>What goes</h2>
 *
 * A record is removed if a later record below {@link #upTo} has the same key. A tombstone that is
 * the latest record of its key is removed if its whole segment is older than the tombstone
 * retention. Records without a key stay.
 *
 * <h2>Why no older value comes back</h2>
 *
 * A tombstone is removed in the same entry as the older records of its key, or in a later entry.
 * The pass begins with the oldest segment, and continues only after the entry that it submitted was
 * applied. Below the clean offset, no two records have the same key. An entry may still be applied
 * late, under another leader. It then removes only records that were superseded when it was
 * decided, and these stay superseded.
 */
final class CompactionPass {
  private static final int READ_BYTES = 1 << 20;

  private final PartitionId id;
  private final long segmentBytes;
  private final PartitionReader reader;
  private final Compression compression;
  private final PassLimits limits;
  private final Predicate<DataCommand.Compact> submit;
  private final LatestOffsets latest;

  /** The offset below which the latest offset of every key is known. */
  private long upTo;

  /**
   * The limits of a pass. Immutable.
   *
   * @param ageMs returns the age, in milliseconds, of an append time
   * @param tombstoneRetentionMs the least time, in milliseconds, for which tombstones stay
   * @param memoryBytes the most memory, in bytes, for the latest offsets
   */
  record PassLimits(LongUnaryOperator ageMs, long tombstoneRetentionMs, int memoryBytes) {}

  /**
   * Creates a pass that has not started.
   *
   * @param segmentBytes the most bytes that joined segments may have together
   * @param reader reads the leader's replica
   * @param submit has all replicas carry out the command, and waits; returns false if they did not
   */
  CompactionPass(
      PartitionId id,
      long segmentBytes,
      PartitionReader reader,
      Compression compression,
      PassLimits limits,
      Predicate<DataCommand.Compact> submit) {
    this.id = id;
    this.segmentBytes = segmentBytes;
    this.reader = reader;
    this.compression = compression;
    this.limits = limits;
    this.submit = submit;
    this.latest = new LatestOffsets(limits.memoryBytes());
  }

  /**
   * Compacts the partition if at least half of the bytes in closed segments are dirty.
   *
   * @param cleanOffset the offset below which no two records have the same key
   * @return the new clean offset, or the old one if not everything was done
   * @throws IOException if the replica cannot be read
   */
  long run(long cleanOffset) throws IOException {
    // The segment with the stable end is left alone, as the active one is.
    long stableOffset =
        reader
            .stableRange(id.topicId(), id.partition())
            .map(PartitionReader.Range::endOffset)
            .orElse(0L);
    List<SegmentSummary> segments =
        reader.segments(id.topicId(), id.partition()).stream()
            .filter(segment -> segment.baseOffset() <= stableOffset)
            .toList();
    if (!isWorthIt(segments, cleanOffset)) {
      return cleanOffset;
    }
    upTo = findLatest(Math.max(cleanOffset, startOffset()), activeOffset(segments));
    CompactionRun run = null;
    for (int i = 0; i < segments.size() - 1 && segments.get(i).baseOffset() < upTo; i++) {
      SegmentSummary segment = segments.get(i);
      long nextOffset = segments.get(i + 1).baseOffset();
      if (run != null && !run.takes(segment, nextOffset)) {
        if (!rewrite(run)) {
          return cleanOffset;
        }
        run = null;
      }
      if (run == null) {
        run = new CompactionRun(segment, segmentBytes, limits);
      }
      decide(run, segment, nextOffset);
      if (run.isFull()) {
        rewrite(run);
        return cleanOffset;
      }
    }
    return run == null || rewrite(run) ? upTo : cleanOffset;
  }

  private static long activeOffset(List<SegmentSummary> segments) {
    return segments.getLast().baseOffset();
  }

  private static boolean isWorthIt(List<SegmentSummary> segments, long cleanOffset) {
    long bytes = 0;
    long dirtyBytes = 0;
    for (int i = 0; i < segments.size() - 1; i++) {
      long sizeBytes = segments.get(i).sizeBytes();
      bytes += sizeBytes;
      dirtyBytes += segments.get(i + 1).baseOffset() > cleanOffset ? sizeBytes : 0;
    }
    return dirtyBytes > 0 && dirtyBytes >= bytes - dirtyBytes;
  }

  /**
   * Records the latest offsets of keys. Returns the offset at which the memory was full, or {@code
   * nextOffset} if there was room for all keys.
   */
  private long findLatest(long offset, long nextOffset) throws IOException {
    long[] end = {nextOffset};
    read(
        offset,
        nextOffset,
        record -> {
          boolean isNoted = record.key() == null || latest.put(record.key(), record.offset());
          if (!isNoted) {
            end[0] = record.offset();
          }
          return isNoted;
        });
    return end[0];
  }

  /** Tells the run which records of its next segment are removed. */
  private void decide(CompactionRun run, SegmentSummary segment, long nextOffset)
      throws IOException {
    run.begin(segment, nextOffset);
    boolean isOld =
        limits.ageMs().applyAsLong(segment.lastAppendTimeMs()) > limits.tombstoneRetentionMs();
    read(
        Math.max(segment.baseOffset(), startOffset()),
        nextOffset,
        record -> {
          run.add(record.offset(), goes(record, isOld));
          return true;
        });
    run.end();
  }

  private boolean goes(StoredRecord record, boolean isOld) {
    if (record.key() == null || record.offset() >= upTo) {
      return false;
    }
    return latest.latest(record.key()) > record.offset() || (isOld && record.value() == null);
  }

  /** Has a run rewritten, if that gains anything. Returns false if the rewrite was not done. */
  private boolean rewrite(CompactionRun run) {
    return !run.isWorthIt()
        || submit.test(
            new DataCommand.Compact(id.topicId(), id.partition(), run.compaction(compression)));
  }

  private long startOffset() throws IOException {
    return reader
        .range(id.topicId(), id.partition())
        .orElseThrow(() -> new IOException("not there any more"))
        .startOffset();
  }

  /** Passes the records of a range of the log to {@code goOn}, until it returns false. */
  private void read(long offset, long nextOffset, Predicate<StoredRecord> goOn) throws IOException {
    long at = offset;
    while (at < nextOffset) {
      PartitionRead read = reader.read(id.topicId(), id.partition(), at, READ_BYTES);
      if (!(read instanceof PartitionRead.Batches batches) || !batches.bytes().hasRemaining()) {
        throw new IOException("not there any more: offset=%d: %s".formatted(at, read));
      }
      for (RecordBatch batch : RecordBatches.iterate(batches.bytes())) {
        for (StoredRecord record : batch.records()) {
          boolean isWanted = record.offset() >= at && record.offset() < nextOffset;
          if (isWanted && !goOn.test(record)) {
            return;
          }
        }
        at = Math.max(at, batch.nextOffset());
      }
    }
  }
}
