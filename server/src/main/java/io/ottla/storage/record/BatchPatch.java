package io.ottla.storage.record;

import java.nio.ByteBuffer;
import java.util.function.Predicate;

/**
 * Rewrites batch header fields, such as those assigned on append. Thread-safe; the scratch buffer
 * is thread-local.
 */
public final class BatchPatch {
  /** The most that {@link #withOffsetAndEpoch} copies. Each calling thread retains this much. */
  public static final int MAX_COPY_BYTES = 128 * 1024;

  /** Direct, to avoid an extra copy when it is written to a file. */
  private static final ThreadLocal<ByteBuffer> SCRATCH =
      ThreadLocal.withInitial(() -> ByteBuffer.allocateDirect(MAX_COPY_BYTES));

  private BatchPatch() {}

  /**
   * Checks that the buffer contains exactly one batch. Does not verify the checksum.
   *
   * @throws IllegalArgumentException if it does not
   */
  public static void requireSingleBatch(ByteBuffer batch) {
    int sizeBytes;
    try {
      sizeBytes = BatchFormat.sizeBytesAt(batch, batch.position());
    } catch (CorruptBatchException e) {
      throw new IllegalArgumentException("invalid batch header", e);
    }
    if (sizeBytes != batch.remaining()) {
      throw new IllegalArgumentException(
          "expected exactly one batch: batchBytes=%d bufferBytes=%d"
              .formatted(sizeBytes, batch.remaining()));
    }
  }

  /**
   * Returns a copy of the batch's first bytes, with the given base offset and leader epoch. The
   * copy is valid only until the same thread calls this method again.
   *
   * @param sizeBytes at least the size of the header, and at most {@link #MAX_COPY_BYTES}
   */
  public static ByteBuffer withOffsetAndEpoch(
      ByteBuffer batch, int sizeBytes, long baseOffset, int leaderEpoch) {
    ByteBuffer scratch = SCRATCH.get();
    scratch.clear().put(0, batch, batch.position(), sizeBytes).limit(sizeBytes);
    scratch.putLong(BatchFormat.BASE_OFFSET, baseOffset);
    scratch.putInt(BatchFormat.LEADER_EPOCH, leaderEpoch);
    return scratch;
  }

  /**
   * Returns a copy of the batch with the given log append time. Readers then ignore the per-record
   * timestamps, so the records need not be rewritten or decompressed. Unlike Kafka, this also sets
   * the base timestamp, because timestamp lookups use it.
   */
  public static ByteBuffer withLogAppendTime(ByteBuffer batch, long timeMs) {
    ByteBuffer copy = ByteBuffer.allocate(batch.remaining()).put(batch.duplicate()).flip();
    copy.putShort(
        BatchFormat.ATTRIBUTES,
        (short) (copy.getShort(BatchFormat.ATTRIBUTES) | BatchFormat.LOG_APPEND_TIME_FLAG));
    copy.putLong(BatchFormat.BASE_TIMESTAMP, timeMs).putLong(BatchFormat.MAX_TIMESTAMP, timeMs);
    return copy.putInt(BatchFormat.CRC, RecordBatch.checksum(copy, 0, copy.limit()));
  }

  /** Gives a rebuilt batch the producer, sequence and transactional flag of its original. */
  public static void copyProducer(RecordBatch original, ByteBuffer rebuilt) {
    ByteBuffer batch = rebuilt.slice();
    int flag = original.isTransactional() ? BatchFormat.TRANSACTIONAL_FLAG : 0;
    batch.putShort(BatchFormat.ATTRIBUTES, (short) (batch.getShort(BatchFormat.ATTRIBUTES) | flag));
    batch.putLong(BatchFormat.PRODUCER_ID, original.producerId());
    batch.putShort(BatchFormat.PRODUCER_EPOCH, original.producerEpoch());
    batch.putInt(BatchFormat.BASE_SEQUENCE, original.baseSequence());
    batch.putInt(BatchFormat.CRC, RecordBatch.checksum(batch, 0, batch.limit()));
  }

  /**
   * Replaces each matching batch with an empty batch that covers the same offsets, as a compaction
   * would, and returns all batches. Works in place unless the buffer is read-only.
   */
  public static ByteBuffer stripRecords(ByteBuffer batches, Predicate<RecordBatch> shouldStrip) {
    ByteBuffer out =
        batches.isReadOnly() ? ByteBuffer.allocate(batches.remaining()) : batches.slice();
    int position = 0;
    for (RecordBatch batch : RecordBatches.iterate(batches)) {
      boolean strip = shouldStrip.test(batch);
      int sizeBytes = strip ? BatchFormat.HEADER_BYTES : batch.sizeBytes();
      out.put(position, batch.bytes(), 0, sizeBytes);
      if (strip) {
        out.putInt(position + BatchFormat.LENGTH, sizeBytes - BatchFormat.LOG_OVERHEAD);
        out.putShort(position + BatchFormat.ATTRIBUTES, (short) 0)
            .putInt(position + BatchFormat.RECORD_COUNT, 0);
        out.putInt(
            position + BatchFormat.CRC, RecordBatch.checksum(out, position, position + sizeBytes));
      }
      position += sizeBytes;
    }
    return out.slice(0, position);
  }

  /**
   * Returns the batches that have records, which leaves gaps between their offsets. Works in place
   * unless the buffer is read-only.
   */
  public static ByteBuffer removeEmpty(ByteBuffer batches) {
    ByteBuffer out =
        batches.isReadOnly() ? ByteBuffer.allocate(batches.remaining()) : batches.slice();
    int position = 0;
    for (RecordBatch batch : RecordBatches.iterate(batches)) {
      if (batch.recordCount() > 0) {
        int sizeBytes = batch.sizeBytes();
        out.put(position, batch.bytes(), 0, sizeBytes);
        position += sizeBytes;
      }
    }
    return out.slice(0, position);
  }
}
