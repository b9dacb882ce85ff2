package io.ottla.storage.log;

import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.segment.ReadTarget;
import io.ottla.storage.segment.Segment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Predicate;

/**
 * An incremental copy of closed segments without the records that a {@link SegmentErasure} removes.
 * Confined to the apply thread, except that any thread may call the accessors.
 *
 * <p>Batches that lose no records are copied unchanged. The others are rebuilt by {@link
 * SegmentRewriter}, with their own codec. One that straddles the first offset is not compressed
 * again. A copy with a rewrite count also drops all aborted records; see {@link SegmentNames}.
 *
 * <p>Invariant: the finished copy depends only on the sources, the erasure and the codec versions.
 * It does not depend on the number of steps, or on what happens to the log between them. An
 * unfinished copy is therefore not replicated state, and may be discarded at any time.
 */
final class ErasureCopy {
  private static final int READ_BYTES = 1 << 20;

  /** What an uncompressed byte that is rebuilt counts as, because compressing it takes time. */
  private static final int REBUILD_COST = 2;

  private final PartitionLog log;
  private final SegmentErasure erasure;
  private final SegmentList sources;
  private final Segment target;
  private final RetainedOffsets.Cursor retained;

  /**
   * Creates a copy without starting it.
   *
   * @param target an empty segment, whose base offset is the first offset to copy
   */
  ErasureCopy(PartitionLog log, SegmentErasure erasure, List<Segment> sources, Segment target) {
    this.log = log;
    this.erasure = erasure;
    this.sources = new SegmentList(sources);
    this.target = target;
    this.retained = erasure.retained().cursor(erasure.firstOffset());
  }

  SegmentErasure erasure() {
    return erasure;
  }

  List<Segment> sources() {
    return sources;
  }

  Segment target() {
    return target;
  }

  boolean isComplete() {
    return target.nextOffset() == erasure.nextOffset();
  }

  /**
   * Copies at least one batch, unless the copy is complete.
   *
   * @param maxBytes the work to do, in bytes that are copied unchanged; at least 1
   */
  void advance(long maxBytes) throws IOException {
    long remainingBytes = maxBytes;
    while (!isComplete() && remainingBytes > 0) {
      ByteBuffer batches = read((int) Math.min(remainingBytes, READ_BYTES));
      Predicate<RecordBatch> isAborted =
          LogTransactions.findAborted(log.transactions().indexes(), batches, log.repair().source());
      for (RecordBatch batch : RecordBatches.iterate(batches)) {
        if (remainingBytes > 0) {
          remainingBytes -= write(batch, isAborted.test(batch));
        }
      }
    }
  }

  private ByteBuffer read(int maxBytes) throws IOException {
    long offset = target.nextOffset();
    Segment source = sources.floor(offset);
    return log.repair()
        .readWithRepair(
            source,
            Long.MAX_VALUE,
            () -> source.read(offset, maxBytes, log.batchVerifier(), ReadTarget.HEAP));
  }

  /** Writes what remains of a batch, and returns the work that this took. */
  private long write(RecordBatch batch, boolean isAborted) throws IOException {
    boolean isWhole = batch.baseOffset() >= erasure.firstOffset();
    if (isWhole
        && !(isAborted && erasure.rewrites() > 0)
        && retained.retainsAll(batch.baseOffset(), batch.nextOffset())) {
      target.append(batch.bytes(), 0);
      return batch.sizeBytes();
    }
    Compression compression = isWhole ? batch.compression() : Compression.NONE;
    long rebuiltBytes =
        SegmentRewriter.rebuild(batch, isAborted, retained, compression, target, log.repair());
    return batch.sizeBytes() + REBUILD_COST * rebuiltBytes;
  }

  /** Copies the remaining batches, and returns the closed copy. */
  Segment finish() throws IOException {
    advance(Long.MAX_VALUE);
    target.seal(
        sources.getFirst().summary().firstAppendTimeMs(),
        sources.stream().mapToLong(each -> each.summary().lastAppendTimeMs()).max().orElseThrow());
    return target;
  }
}
