package io.ottla.storage.log;

import io.ottla.storage.record.BatchFormat;
import io.ottla.storage.record.BatchPatch;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.storage.record.RecordBatches;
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
 * Writes the remaining records of a run of closed segments into a new segment. The apply thread
 * uses it once.
 *
 * <p>Every record that stays keeps its offset, time, key, value and headers, and the epoch of its
 * batch. The new batches cover the run's offsets without a gap: the offset of a removed record lies
 * within a batch. Batches of one epoch are joined up to {@link #BATCH_BYTES}. A time of appending
 * belongs to a whole batch, so batches with different ones stay apart. Where an epoch has no record
 * left, a batch without records covers its offsets. Records below the log's start are removed
 * without being read. A large batch that loses no record is copied unchanged. Other batches lose
 * the producer fields of their headers, which nobody reads from files. So aborted batches are
 * always left out, whatever the compaction says.
 *
 * <p>The written bytes depend only on the segments, the compaction, the epochs, the log's start and
 * the codecs' versions.
 */
final class SegmentRewriter {
  /** The most bytes of records, before compression, up to which batches are joined. */
  static final int BATCH_BYTES = 256 * 1024;

  /** The size from which a batch is copied, since joining it with others is not worthwhile. */
  static final int COPY_FROM_BYTES = 32 * 1024;

  private static final int READ_BYTES = 1 << 20;

  private final Segment target;
  private final KeptOffsets.OffsetScan kept;
  private final RecordBatchBuilder builder;
  private final LogRepair repair;
  private final Predicate<RecordBatch> isAborted;
  private final LeaderEpochCache epochs;
  private final long startOffset;

  /** The base offset of the batch that is being built. */
  private long batchBaseOffset;

  private int batchEpoch;

  /** The time of appending of the records in the batch that is being built. */
  private long batchAppendTimeMs = RecordBatch.OWN_TIMES;

  SegmentRewriter(
      Segment target, Compaction compaction, LogRepair repair, Predicate<RecordBatch> isAborted) {
    this.isAborted = isAborted;
    BatchVerifier judge = repair.judgeNow();
    this.target = target;
    this.repair = repair;
    this.kept = compaction.kept().from(compaction.firstBaseOffset());
    this.builder = new RecordBatchBuilder(compaction.compression());
    this.epochs = Objects.requireNonNull(judge.epochs(), "a log knows its epochs");
    this.startOffset = judge.startOffset();
    this.batchBaseOffset = compaction.firstBaseOffset();
    this.batchEpoch = epochs.epochAt(Math.max(batchBaseOffset, startOffset));
  }

  /**
   * Rewrites the sources into the target.
   *
   * @return false if one file cannot hold the remaining records; the target is of no use then
   * @throws CorruptBatchException if a batch of the sources is damaged and cannot be repaired
   */
  boolean rewrite(List<Segment> sources) throws IOException {
    try {
      for (Segment source : sources) {
        take(source);
      }
      flush(sources.getLast().nextOffset());
      return true;
    } catch (SegmentFullException e) {
      return false;
    }
  }

  private void take(Segment source) throws IOException {
    long offset = Math.max(source.baseOffset(), startOffset);
    while (offset < source.nextOffset()) {
      long from = offset;
      ByteBuffer read =
          repair.reading(
              source,
              Long.MAX_VALUE,
              () -> source.read(from, READ_BYTES, repair.judgeNow(), ReadTarget.HEAP));
      for (RecordBatch batch : RecordBatches.in(read)) {
        take(batch, epochs.epochAt(offset));
        offset = batch.nextOffset();
      }
    }
  }

  private void take(RecordBatch batch, int epoch) throws IOException {
    long baseOffset = batch.baseOffset();

    if (epoch != batchEpoch) {
      flush(baseOffset);
      batchEpoch = epoch;
    }
    if (isAborted.test(batch)) {
      return;
    }
    if (batch.sizeBytes() >= COPY_FROM_BYTES
        && baseOffset >= startOffset
        && kept.keepsAll(baseOffset, batch.nextOffset())) {
      flush(baseOffset);
      write(batch.bytes(), batch.nextOffset());
      return;
    }
    for (StoredRecord record : batch.records()) {
      if (record.offset() >= startOffset && kept.keeps(record.offset())) {
        add(record, batch.appendTimeMs());
      }
    }
  }

  private void add(StoredRecord record, long appendTimeMs) throws IOException {
    int sizeBytes =
        RecordBatchBuilder.recordSizeBytes(record.key(), record.value(), record.headers());
    boolean fits =
        appendTimeMs == batchAppendTimeMs
            && sizeBytes <= BATCH_BYTES - builder.uncompressedSizeBytes();
    if (builder.recordCount() > 0 && !fits) {
      flush(record.offset());
    }
    batchAppendTimeMs = appendTimeMs;
    builder.append(
        (int) (record.offset() - batchBaseOffset),
        record.timestampMs(),
        record.key(),
        record.value(),
        record.headers());
  }

  /** Ends the current batch in front of {@code nextOffset}. */
  private void flush(long nextOffset) throws IOException {
    if (nextOffset > batchBaseOffset) {
      boolean isStamped = builder.recordCount() > 0 && batchAppendTimeMs != RecordBatch.OWN_TIMES;
      ByteBuffer built = builder.buildOver((int) (nextOffset - batchBaseOffset));
      ByteBuffer batch = isStamped ? BatchPatch.withAppendTime(built, batchAppendTimeMs) : built;
      batch.putLong(BatchFormat.BASE_OFFSET, batchBaseOffset);
      batch.putInt(BatchFormat.LEADER_EPOCH, batchEpoch);
      write(batch, nextOffset);
    }
  }

  private void write(ByteBuffer batch, long nextOffset) throws IOException {
    if (batch.remaining() > BatchFormat.MAX_BATCH_BYTES
        || target.summary().sizeBytes() + batch.remaining() > Integer.MAX_VALUE) {
      throw new SegmentFullException();
    }
    target.append(batch, batch.remaining(), 0);
    batchBaseOffset = nextOffset;
  }

  /**
   * Signals that the target is full: positions in a segment have 32 bits, and batches have a
   * maximum size.
   */
  private static final class SegmentFullException extends IOException {
    private static final long serialVersionUID = 1L;
  }
}
