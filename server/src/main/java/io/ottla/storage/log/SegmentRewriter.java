package io.ottla.storage.log;

import io.ottla.storage.record.BatchFormat;
import io.ottla.storage.record.BatchPatch;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.record.RecordScanner;
import io.ottla.storage.record.StoredRecord;
import io.ottla.storage.segment.BatchVerifier;
import io.ottla.storage.segment.LeaderEpochCache;
import io.ottla.storage.segment.ReadTarget;
import io.ottla.storage.segment.Segment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;

/**
 * Writes the records that a compaction retains from consecutive closed segments into a new segment.
 * Single use; runs on the apply thread.
 *
 * <ul>
 *   <li>A retained record keeps its offset, timestamp, key, value, headers and leader epoch. One
 *       that is older than the {@link LeaderEpochCache} gets its first epoch.
 *   <li>The new batches cover the source offsets without gaps, so every removed offset lies within
 *       a batch. An epoch without retained records is covered by an empty batch.
 *   <li>Batches of the same epoch are merged up to {@link #MAX_MERGED_BYTES}. A log append time
 *       applies to an entire batch, so batches with different ones are not merged.
 *   <li>Records below the log start offset are dropped without being read.
 *   <li>A large batch that retains all its records is copied unchanged. Other batches lose their
 *       producer fields, since producer state is not rebuilt from segments. Aborted batches could
 *       then no longer be identified, so they are always dropped, regardless of the retained
 *       offsets.
 *   <li>A batch that has a valid checksum but cannot be decoded is copied unchanged. It is the same
 *       on all replicas, so failing would stop all of them, and again at every start.
 * </ul>
 *
 * <p>The output is deterministic: it depends only on the source segments, the compaction, the
 * epochs, the log start offset and the codec versions.
 */
final class SegmentRewriter {
  /** The maximum uncompressed size of the records in a merged batch. */
  static final int MAX_MERGED_BYTES = 256 * 1024;

  /**
   * Batches of at least this size are copied unchanged if possible, because merging them gains
   * little.
   */
  static final int MIN_COPY_BYTES = 32 * 1024;

  /** The maximum uncompressed size of the records in a rebuilt batch, which is certain to fit. */
  private static final int MAX_REBUILT_BYTES =
      BatchFormat.MAX_BATCH_BYTES - BatchFormat.HEADER_BYTES;

  private static final int READ_BYTES = 1 << 20;

  private final Segment target;
  private final RetainedOffsets.Cursor retained;
  private final RecordBatchBuilder builder;
  private final LogRepair repair;
  private final List<AbortIndex> abortIndexes;
  private final LeaderEpochCache epochs;
  private final long startOffset;
  private final int maxRecordsBytes;

  /** The base offset of the batch that is being built. */
  private long batchBaseOffset;

  private int batchEpoch;

  /** The log append time of the batch being built. */
  private long batchAppendTimeMs = RecordBatch.NO_LOG_APPEND_TIME;

  /** The uncompressed size of the records that have been decoded. */
  private long decodedBytes;

  SegmentRewriter(
      Segment target, Compaction compaction, LogRepair repair, List<AbortIndex> abortIndexes) {
    this(
        target,
        compaction.retained().cursor(compaction.firstBaseOffset()),
        compaction.compression(),
        repair,
        abortIndexes,
        repair.currentVerifier(),
        MAX_MERGED_BYTES);
  }

  private SegmentRewriter(
      Segment target,
      RetainedOffsets.Cursor retained,
      Compression compression,
      LogRepair repair,
      List<AbortIndex> abortIndexes,
      BatchVerifier verifier,
      int maxRecordsBytes) {
    this.maxRecordsBytes = maxRecordsBytes;
    this.abortIndexes = abortIndexes;
    this.target = target;
    this.repair = repair;
    this.retained = retained;
    this.builder = new RecordBatchBuilder(compression);
    this.epochs =
        Objects.requireNonNull(verifier.epochs(), "the log's verifier has no leader epochs");
    this.startOffset = verifier.startOffset();
    this.batchBaseOffset = target.nextOffset();
    this.batchEpoch = epochs.epochAt(Math.max(batchBaseOffset, startOffset));
  }

  /**
   * Writes the retained records of one batch, from the end of the target on. They stay in one batch
   * if possible, because they compress better together. The output does not depend on the log start
   * offset.
   *
   * @return the uncompressed size of the records that were decoded
   */
  static long rebuild(
      RecordBatch batch,
      boolean isAborted,
      RetainedOffsets.Cursor retained,
      Compression compression,
      Segment target,
      LogRepair repair)
      throws IOException {
    long offset = target.nextOffset();
    var epochs = new LeaderEpochCache(List.of()).withAppend(batch.leaderEpoch(), offset);
    var rewriter =
        new SegmentRewriter(
            target,
            retained,
            compression,
            repair,
            List.of(),
            new BatchVerifier(epochs, offset),
            MAX_REBUILT_BYTES);
    rewriter.rewriteBatch(batch, batch.leaderEpoch(), isAborted);
    rewriter.finishBatch(batch.nextOffset());
    return rewriter.decodedBytes;
  }

  /**
   * Rewrites the source segments into the target.
   *
   * @return false in the cases of {@link CannotRewriteException}; the target must then be discarded
   * @throws CorruptBatchException if a source batch is corrupt and cannot be repaired
   */
  boolean rewrite(List<Segment> sources) throws IOException {
    try {
      for (Segment source : sources) {
        rewriteSegment(source);
      }
      finishBatch(sources.getLast().nextOffset());
      return true;
    } catch (CannotRewriteException e) {
      return false;
    }
  }

  private void rewriteSegment(Segment source) throws IOException {
    long offset = Math.max(source.baseOffset(), startOffset);
    while (offset < source.nextOffset()) {
      long readOffset = offset;
      ByteBuffer batches =
          repair.readWithRepair(
              source,
              Long.MAX_VALUE,
              () -> source.read(readOffset, READ_BYTES, repair.currentVerifier(), ReadTarget.HEAP));
      Predicate<RecordBatch> isAborted =
          LogTransactions.findAborted(abortIndexes, batches, repair.source());
      for (RecordBatch batch : RecordBatches.iterate(batches)) {
        rewriteBatch(batch, epochs.epochAt(offset), isAborted.test(batch));
        offset = batch.nextOffset();
      }
    }
  }

  private void rewriteBatch(RecordBatch batch, int epoch, boolean isAborted) throws IOException {
    long baseOffset = batch.baseOffset();

    if (epoch != batchEpoch) {
      finishBatch(baseOffset);
      batchEpoch = epoch;
    }
    if (isAborted) {
      return;
    }
    if (batch.sizeBytes() >= MIN_COPY_BYTES
        && baseOffset >= startOffset
        && retained.retainsAll(baseOffset, batch.nextOffset())) {
      copy(batch);
      return;
    }
    RecordScanner records;
    try {
      records = batch.scanner();
    } catch (CorruptBatchException e) {
      if (baseOffset < startOffset) {
        throw new CannotRewriteException(e.getMessage());
      }
      copy(batch);
      return;
    }
    while (records.next()) {
      decodedBytes += records.recordBytes();
      if (records.offset() >= startOffset && retained.isRetained(records.offset())) {
        appendRecord(records.record(), batch.logAppendTimeMs());
      }
    }
  }

  private void copy(RecordBatch batch) throws IOException {
    finishBatch(batch.baseOffset());
    write(batch.bytes(), batch.nextOffset());
  }

  private void appendRecord(StoredRecord record, long appendTimeMs) throws IOException {
    int sizeBytes =
        RecordBatchBuilder.maxRecordSizeBytes(record.key(), record.value(), record.headers());
    boolean fits =
        appendTimeMs == batchAppendTimeMs
            && sizeBytes <= maxRecordsBytes - builder.uncompressedSizeBytes()
            && builder.hasSpaceFor(record.key(), record.value(), record.headers());
    if (builder.recordCount() > 0 && !fits) {
      finishBatch(record.offset());
    }
    batchAppendTimeMs = appendTimeMs;
    builder.append(
        (int) (record.offset() - batchBaseOffset),
        record.timestampMs(),
        record.key(),
        record.value(),
        record.headers());
  }

  /**
   * Writes the current batch, extended to cover all offsets up to {@code nextOffset}, exclusive.
   */
  private void finishBatch(long nextOffset) throws IOException {
    if (nextOffset > batchBaseOffset) {
      boolean usesLogAppendTime =
          builder.recordCount() > 0 && batchAppendTimeMs != RecordBatch.NO_LOG_APPEND_TIME;
      ByteBuffer built = builder.buildSparse((int) (nextOffset - batchBaseOffset));
      ByteBuffer batch =
          usesLogAppendTime ? BatchPatch.withLogAppendTime(built, batchAppendTimeMs) : built;
      batch.putLong(BatchFormat.BASE_OFFSET, batchBaseOffset);
      batch.putInt(BatchFormat.LEADER_EPOCH, batchEpoch);
      write(batch, nextOffset);
    }
  }

  private void write(ByteBuffer batch, long nextOffset) throws IOException {
    if (batch.remaining() > BatchFormat.MAX_BATCH_BYTES
        || target.summary().sizeBytes() + batch.remaining() > Integer.MAX_VALUE) {
      throw new CannotRewriteException("the output exceeds the size of a segment or batch");
    }
    target.append(batch, 0);
    batchBaseOffset = nextOffset;
  }

  /**
   * Thrown when the output exceeds the 32-bit position range of a segment or the maximum batch
   * size, or if records would have to be dropped from a batch that cannot be decoded.
   */
  static final class CannotRewriteException extends IOException {
    private static final long serialVersionUID = 1L;

    CannotRewriteException(String message) {
      super(message);
    }
  }
}
