package io.ottla.storage.log;

import io.ottla.storage.record.BatchFormat;
import io.ottla.storage.record.BatchPatch;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.segment.ReadResult;
import io.ottla.storage.segment.ReadTarget;
import io.ottla.storage.segment.Segment;
import io.ottla.storage.segment.SegmentCheck;
import io.ottla.storage.segment.SegmentSizes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Predicate;

/** Reads the batches of a partition's log. Thread-safe. */
public final class LogReader {
  private static final ByteBuffer NOTHING = ByteBuffer.allocate(0).asReadOnlyBuffer();

  private final PartitionLog log;

  LogReader(PartitionLog log) {
    this.log = log;
  }

  /**
   * Reads whole batches, from the batch that holds {@code offset} on. Damage on the way is repaired
   * first, if another replica has a copy.
   *
   * @param maxBytes the most bytes to return, but at least one batch is returned
   * @param target the memory for the batches; a repaired batch may come in other memory
   * @throws ReadTarget.TargetFullException if the target has no memory for the read
   * @throws CorruptBatchException if the batch is damaged and cannot be repaired; the message names
   *     the file and the offset
   */
  public ReadResult read(long offset, int maxBytes, ReadTarget target) throws IOException {
    while (true) {
      long end = log.endOffset();
      if (offset < log.startOffset() || offset > end) {
        return outOfRange();
      }
      if (offset == end) {
        return new ReadResult.Batches(NOTHING, end);
      }
      Segment segment = segmentOf(log.currentSegments(), offset);
      if (offset < segment.baseOffset()) {
        return outOfRange();
      }
      try {
        ByteBuffer batches = read(segment, offset, maxBytes, target);
        end = log.endOffset();
        return new ReadResult.Batches(published(batches, end), end);
      } catch (ReadTarget.TargetFullException e) {
        throw e;
      } catch (IOException e) {
        if (offset >= log.startOffset() && log.currentSegments().contains(segment)) {
          throw e instanceof CorruptBatchException corrupt ? corrupt.forOffset(offset) : e;
        }
        // The segment was trimmed or compacted meanwhile: look it up again.
      }
    }
  }

  /**
   * Reads like {@link #read}, but only up to the stable end, which is the result's end. Aborted
   * batches have no records.
   */
  public ReadResult readCommitted(long offset, int maxBytes, ReadTarget target) throws IOException {
    long stable = log.stableOffset();
    boolean hasAborted = log.transactions().abortedCount() > 0;
    Predicate<RecordBatch> isAborted = log.transactions().abortedBatches();
    if (offset >= stable && offset <= log.endOffset()) {
      return new ReadResult.Batches(NOTHING, stable);
    }
    ReadResult read = read(offset, maxBytes, target);
    if (!(read instanceof ReadResult.Batches(ByteBuffer all, long end))) {
      return read;
    }
    ByteBuffer decided = end == stable ? all : published(all, stable);
    return new ReadResult.Batches(
        hasAborted ? BatchPatch.blanked(decided, isAborted) : decided, stable);
  }

  /**
   * Returns about the size of the batches from {@code offset} to the end, in bytes. The result may
   * be some KiB too large. It is 0 for the end and for offsets outside of the log.
   */
  public long sizeBytesFrom(long offset) throws IOException {
    List<Segment> current = log.currentSegments();
    if (offset < log.startOffset() || offset >= log.endOffset()) {
      return 0;
    }
    Segment first = segmentOf(current, offset);
    long total = new SegmentSizes(first).bytesFrom(offset);
    for (int i = current.size() - 1; current.get(i) != first; i--) {
      total += current.get(i).summary().sizeBytes();
    }
    return total;
  }

  private ReadResult.OutOfRange outOfRange() {
    return new ReadResult.OutOfRange(log.startOffset(), log.endOffset());
  }

  private ByteBuffer read(Segment segment, long offset, int maxBytes, ReadTarget target)
      throws IOException {
    try {
      return log.repair()
          .reading(
              segment,
              LogRepair.MOST_BYTES,
              () -> segment.read(offset, maxBytes, log.judge(), target));
    } catch (CorruptBatchException e) {
      // Damage in front of the wanted batch does not make that batch unreadable.
      return new SegmentCheck(segment, log::judge).batchHolding(offset);
    }
  }

  /** Returns the batches below {@code end}. */
  private static ByteBuffer published(ByteBuffer batches, long end) throws CorruptBatchException {
    int at = 0;
    while (at < batches.limit() && batches.getLong(at + BatchFormat.BASE_OFFSET) < end) {
      at += BatchFormat.sizeBytesAt(batches, at);
    }
    return batches.slice(0, at);
  }

  private static Segment segmentOf(List<Segment> current, long offset) {
    int low = 0;
    int high = current.size() - 1;
    while (low < high) {
      int middle = (low + high + 1) >>> 1;
      if (current.get(middle).baseOffset() <= offset) {
        low = middle;
      } else {
        high = middle - 1;
      }
    }
    return current.get(low);
  }
}
