package io.ottla.storage.log;

import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.segment.ReadTarget;
import io.ottla.storage.segment.Segment;
import io.ottla.storage.segment.SegmentSummary;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * An incremental copy of a closed segment's records from one offset on, which replaces the segment
 * to erase its deleted prefix. Confined to the apply thread.
 *
 * <p>Batches are copied unchanged. Only one that also contains earlier records is rebuilt.
 *
 * <p>Invariant: the finished copy depends only on the source and the offset. It does not depend on
 * the number of steps, or on what happens to the log between them. An unfinished copy is therefore
 * not replicated state, and may be discarded at any time.
 */
final class SuffixCopy {
  private static final int READ_BYTES = 1 << 20;

  private final PartitionLog log;
  private final Segment source;
  private final Segment target;

  /**
   * Creates a copy without starting it.
   *
   * @param target an empty segment, whose base offset is the first offset to copy
   */
  SuffixCopy(PartitionLog log, Segment source, Segment target) {
    this.log = log;
    this.source = source;
    this.target = target;
  }

  Segment source() {
    return source;
  }

  Segment target() {
    return target;
  }

  boolean isComplete() {
    return target.nextOffset() == source.nextOffset();
  }

  /** Copies about {@code maxBytes}, and at least one batch unless the copy is complete. */
  void advance(long maxBytes) throws IOException {
    int readBytes = (int) Math.min(maxBytes, READ_BYTES);
    long copiedBytes = 0;
    while (!isComplete() && copiedBytes < maxBytes) {
      ByteBuffer batches =
          log.repair()
              .readWithRepair(
                  source,
                  Long.MAX_VALUE,
                  () ->
                      source.read(
                          target.nextOffset(), readBytes, log.batchVerifier(), ReadTarget.HEAP));
      copiedBytes += batches.remaining();
      for (RecordBatch batch : RecordBatches.iterate(batches)) {
        if (batch.baseOffset() < target.baseOffset()) {
          SegmentRewriter.writeSuffix(batch, target, log.repair(), log.transactions().indexes());
        } else {
          target.append(batch.bytes(), 0);
        }
      }
    }
  }

  /** Copies the remaining batches, and returns the closed copy. */
  Segment finish() throws IOException {
    advance(Long.MAX_VALUE);
    SegmentSummary summary = source.summary();
    target.seal(summary.firstAppendTimeMs(), summary.lastAppendTimeMs());
    return target;
  }
}
