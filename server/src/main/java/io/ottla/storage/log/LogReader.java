package io.ottla.storage.log;

import io.ottla.storage.record.BatchFormat;
import io.ottla.storage.record.BatchPatch;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.segment.ReadResult;
import io.ottla.storage.segment.ReadTarget;
import io.ottla.storage.segment.Segment;
import io.ottla.storage.segment.SegmentChecker;
import io.ottla.storage.segment.SegmentSizes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/** Reads the batches of a partition's log. Thread-safe. */
public final class LogReader {
  private static final ByteBuffer EMPTY_BUFFER = ByteBuffer.allocate(0).asReadOnlyBuffer();

  private final PartitionLog log;

  LogReader(PartitionLog log) {
    this.log = log;
  }

  /**
   * Reads complete batches, starting with the one that contains {@code offset}. Any corruption
   * encountered is repaired first, which blocks while a copy is fetched from another replica.
   *
   * @param maxBytes the maximum number of bytes to return; the first batch is returned even if it
   *     is larger
   * @param target supplies the buffer to read into; a repaired batch may be returned in a different
   *     buffer
   * @throws ReadTarget.TargetFullException if the target cannot supply a large enough buffer
   * @throws CorruptBatchException if the batch is corrupt and cannot be repaired; the message
   *     includes the file and the offset
   */
  public ReadResult read(long offset, int maxBytes, ReadTarget target) throws IOException {
    while (true) {
      long endOffset = log.endOffset();
      if (offset < log.startOffset() || offset > endOffset) {
        return outOfRange();
      }
      if (offset == endOffset) {
        return new ReadResult.Batches(EMPTY_BUFFER, endOffset);
      }
      Segment segment = log.currentSegments().floor(offset);
      if (offset < segment.baseOffset()) {
        return outOfRange();
      }
      try {
        ByteBuffer batches = readSegment(segment, offset, maxBytes, target);
        endOffset = log.endOffset();
        return new ReadResult.Batches(batchesBelow(batches, endOffset), endOffset);
      } catch (ReadTarget.TargetFullException e) {
        throw e;
      } catch (IOException e) {
        if (offset >= log.startOffset() && log.currentSegments().floor(offset) == segment) {
          throw e instanceof CorruptBatchException corrupt ? corrupt.withOffset(offset) : e;
        }
        // The segment was concurrently trimmed or replaced, so retry the lookup.
      }
    }
  }

  /**
   * Like {@link #read}, but stops at the last stable offset (LSO), and reports it as the end
   * offset. Batches of aborted transactions are returned without their records.
   */
  public ReadResult readCommitted(long offset, int maxBytes, ReadTarget target) throws IOException {
    long lastStableOffset = log.lastStableOffset();
    if (offset >= lastStableOffset && offset <= log.endOffset()) {
      return new ReadResult.Batches(EMPTY_BUFFER, lastStableOffset);
    }
    return readWithoutAborted(offset, lastStableOffset, maxBytes, target);
  }

  /**
   * Like {@link #read}, but returns the batches of aborted transactions without their records.
   * Those of open transactions are returned unchanged.
   *
   * @param limitOffset the offset at which to stop; the reported end offset does not exceed it
   */
  public ReadResult readWithoutAborted(
      long offset, long limitOffset, int maxBytes, ReadTarget target) throws IOException {
    while (true) {
      List<AbortIndex> indexes = log.transactions().indexes();
      ReadResult result = read(offset, maxBytes, target);
      if (!(result instanceof ReadResult.Batches(ByteBuffer bytes, long endOffset))) {
        return result;
      }
      ByteBuffer batches = endOffset <= limitOffset ? bytes : batchesBelow(bytes, limitOffset);
      try {
        return new ReadResult.Batches(
            stripAborted(batches, indexes), Math.min(endOffset, limitOffset));
      } catch (IOException e) {
        if (Set.copyOf(log.transactions().indexes()).containsAll(indexes)) {
          throw e;
        }
        // An index was concurrently removed together with its batches, so read again.
      }
    }
  }

  /**
   * Returns a predicate that matches those of the given batches whose transaction has aborted.
   * Batches of open transactions do not match.
   */
  public Predicate<RecordBatch> findAborted(ByteBuffer batches) throws IOException {
    return LogTransactions.findAborted(
        log.transactions().indexes(), batches, log.repair().source());
  }

  ByteBuffer stripAborted(ByteBuffer batches, List<AbortIndex> indexes) throws IOException {
    return indexes.isEmpty()
        ? batches
        : BatchPatch.stripRecords(
            batches, LogTransactions.findAborted(indexes, batches, log.repair().source()));
  }

  /**
   * Estimates the size of the batches from {@code offset} to the end of the log. May overestimate
   * by a few KiB. Returns 0 if the offset is the end offset or out of range.
   */
  public long sizeBytesFrom(long offset) throws IOException {
    SegmentList segments = log.currentSegments();
    if (offset < log.startOffset() || offset >= log.endOffset()) {
      return 0;
    }
    int index = segments.floorIndex(offset);
    return new SegmentSizes(segments.get(index)).estimateBytesFrom(offset)
        + segments.sizeBytesFrom(index + 1);
  }

  private ReadResult.OutOfRange outOfRange() {
    return new ReadResult.OutOfRange(log.startOffset(), log.endOffset());
  }

  private ByteBuffer readSegment(Segment segment, long offset, int maxBytes, ReadTarget target)
      throws IOException {
    try {
      return log.repair()
          .readWithRepair(
              segment,
              LogRepair.MAX_REPAIR_BYTES,
              () -> segment.read(offset, maxBytes, log.batchVerifier(), target));
    } catch (CorruptBatchException e) {
      // The requested batch may be intact even if an earlier one is corrupt.
      return new SegmentChecker(segment, log::batchVerifier).batchContaining(offset);
    }
  }

  /** Returns the leading batches whose base offset is below {@code endOffset}. */
  private static ByteBuffer batchesBelow(ByteBuffer batches, long endOffset)
      throws CorruptBatchException {
    int position = 0;
    while (position < batches.limit()
        && batches.getLong(position + BatchFormat.BASE_OFFSET) < endOffset) {
      position += BatchFormat.sizeBytesAt(batches, position);
    }
    return batches.slice(0, position);
  }
}
