package io.ottla.storage.record;

import java.nio.ByteBuffer;
import java.util.function.Predicate;

/**
 * Sets the header fields that are known only when a batch is appended. Stateless; each thread has
 * its own buffer.
 */
public final class BatchPatch {
  /** A direct buffer, so that the file system needs no copy. */
  private static final ThreadLocal<ByteBuffer> SCRATCH =
      ThreadLocal.withInitial(() -> ByteBuffer.allocateDirect(64 * 1024));

  private BatchPatch() {}

  /** Throws an exception if the bytes are not exactly one batch. */
  public static void requireWhole(ByteBuffer batch) {
    int sizeBytes;
    try {
      sizeBytes = BatchFormat.sizeBytesAt(batch, batch.position());
    } catch (CorruptBatchException e) {
      throw new IllegalArgumentException("not a batch", e);
    }
    if (sizeBytes != batch.remaining()) {
      throw new IllegalArgumentException(
          "not one batch: sizeBytes=%d of %d".formatted(sizeBytes, batch.remaining()));
    }
  }

  /**
   * Returns a copy of the batch with its base offset and epoch; valid until this thread's next
   * call.
   */
  public static ByteBuffer patched(
      ByteBuffer batch, int sizeBytes, long baseOffset, int leaderEpoch) {
    ByteBuffer scratch = SCRATCH.get();
    if (scratch.capacity() < sizeBytes) {
      scratch = ByteBuffer.allocateDirect(Math.max(sizeBytes, scratch.capacity() * 2));
      SCRATCH.set(scratch);
    }
    scratch.clear().put(0, batch, batch.position(), sizeBytes).limit(sizeBytes);
    scratch.putLong(BatchFormat.BASE_OFFSET, baseOffset);
    scratch.putInt(BatchFormat.LEADER_EPOCH, leaderEpoch);
    return scratch;
  }

  /**
   * Returns a copy of a batch whose records all have this time. Readers then ignore the times in
   * the records, so these stay as they are, also compressed. Unlike Kafka, this sets the first
   * time, too: searches by time look at it.
   */
  public static ByteBuffer withAppendTime(ByteBuffer batch, long timeMs) {
    ByteBuffer copy = ByteBuffer.allocate(batch.remaining()).put(batch.duplicate()).flip();
    copy.putShort(
        BatchFormat.ATTRIBUTES,
        (short) (copy.getShort(BatchFormat.ATTRIBUTES) | BatchFormat.APPEND_TIME_FLAG));
    copy.putLong(BatchFormat.BASE_TIMESTAMP, timeMs).putLong(BatchFormat.MAX_TIMESTAMP, timeMs);
    return copy.putInt(BatchFormat.CRC, RecordBatch.checksum(copy, 0, copy.limit()));
  }

  /**
   * Returns whole batches, of which the chosen ones keep only their offsets, as after a compaction.
   * Works in place unless the buffer is read-only.
   */
  public static ByteBuffer blanked(ByteBuffer batches, Predicate<RecordBatch> isChosen) {
    ByteBuffer out =
        batches.isReadOnly() ? ByteBuffer.allocate(batches.remaining()) : batches.slice();
    int at = 0;
    for (RecordBatch batch : RecordBatches.in(batches)) {
      boolean isBlank = isChosen.test(batch);
      int sizeBytes = isBlank ? BatchFormat.HEADER_BYTES : batch.sizeBytes();
      out.put(at, batch.bytes(), 0, sizeBytes);
      if (isBlank) {
        out.putInt(at + BatchFormat.LENGTH, sizeBytes - BatchFormat.LENGTH_OVERHEAD);
        out.putShort(at + BatchFormat.ATTRIBUTES, (short) 0)
            .putInt(at + BatchFormat.RECORD_COUNT, 0);
        out.putInt(at + BatchFormat.CRC, RecordBatch.checksum(out, at, at + sizeBytes));
      }
      at += sizeBytes;
    }
    return out.slice(0, at);
  }
}
