package io.ottla.storage.record;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * A view of exactly one v2 record batch, laid out as described in {@link BatchFormat}. Immutable
 * and thread-safe, provided that the underlying bytes are not modified.
 *
 * <p>{@link #wrap} checks only that the header is consistent. Call {@link #verifyChecksum} to
 * detect corruption.
 *
 * <p>Records are decoded one {@link BatchPart} at a time, so that no batch can exhaust the heap.
 * Background tasks, whose number is bounded, use {@link #partAt} and {@link #scanner}. Threads that
 * serve clients use {@link #tryPartAt} and {@link #tryScanner}, unless something else bounds the
 * memory that they hold while they wait.
 */
public final class RecordBatch {
  /** The maximum size of a stored batch. A larger one is treated as corrupt. */
  public static final int MAX_BYTES = BatchFormat.MAX_BATCH_BYTES;

  /** The log append time of a batch whose records use create time, as in Kafka. */
  public static final long NO_LOG_APPEND_TIME = -1;

  private static final Compression[] COMPRESSIONS = Compression.values();

  private final ByteBuffer bytes;

  private RecordBatch(ByteBuffer bytes) {
    this.bytes = bytes;
  }

  /**
   * Wraps the remaining bytes of a buffer without copying them.
   *
   * @throws CorruptBatchException if they are not exactly one batch with a consistent header
   */
  public static RecordBatch wrap(ByteBuffer bytes) throws CorruptBatchException {
    ByteBuffer view = bytes.slice();
    int size = BatchFormat.sizeBytesAt(view, 0);
    if (size == 0 || size != view.limit()) {
      throw new CorruptBatchException(
          "batch size %d does not match buffer size %d".formatted(size, view.limit()));
    }
    int codecId = view.getShort(BatchFormat.ATTRIBUTES) & BatchFormat.COMPRESSION_MASK;
    if (codecId >= COMPRESSIONS.length) {
      throw new CorruptBatchException("unknown compression type " + codecId);
    }
    int lastOffsetDelta = view.getInt(BatchFormat.LAST_OFFSET_DELTA);
    int count = view.getInt(BatchFormat.RECORD_COUNT);
    if (lastOffsetDelta < 0 || count < 0 || count > lastOffsetDelta + 1L) {
      throw new CorruptBatchException(
          "invalid record count %d for a batch of %d offsets"
              .formatted(count, lastOffsetDelta + 1L));
    }
    return new RecordBatch(view);
  }

  public long baseOffset() {
    return bytes.getLong(BatchFormat.BASE_OFFSET);
  }

  /** Returns the last offset of the batch, inclusive. */
  public long lastOffset() {
    return baseOffset() + bytes.getInt(BatchFormat.LAST_OFFSET_DELTA);
  }

  /** Returns the offset that follows {@link #lastOffset}. */
  public long nextOffset() {
    return lastOffset() + 1;
  }

  /** Returns the epoch of the leader that appended the batch, or -1 before it is appended. */
  public int leaderEpoch() {
    return bytes.getInt(BatchFormat.LEADER_EPOCH);
  }

  /** Returns the number of records. After compaction, it may be less than the number of offsets. */
  public int recordCount() {
    return bytes.getInt(BatchFormat.RECORD_COUNT);
  }

  public int sizeBytes() {
    return bytes.limit();
  }

  public Compression compression() {
    return COMPRESSIONS[attributes() & BatchFormat.COMPRESSION_MASK];
  }

  /** Returns the timestamp of the first record. */
  public long baseTimestampMs() {
    return bytes.getLong(BatchFormat.BASE_TIMESTAMP);
  }

  /** Returns the largest record timestamp. */
  public long maxTimestampMs() {
    return bytes.getLong(BatchFormat.MAX_TIMESTAMP);
  }

  /** Returns the id of the idempotent producer, or -1 if there is none. */
  public long producerId() {
    return bytes.getLong(BatchFormat.PRODUCER_ID);
  }

  /** Returns the producer epoch, or -1 if there is no producer id. */
  public short producerEpoch() {
    return bytes.getShort(BatchFormat.PRODUCER_EPOCH);
  }

  /** Returns the sequence number of the first record, or -1 if there is no producer id. */
  public int baseSequence() {
    return bytes.getInt(BatchFormat.BASE_SEQUENCE);
  }

  /** Returns whether the batch belongs to a transaction. */
  public boolean isTransactional() {
    return (attributes() & BatchFormat.TRANSACTIONAL_FLAG) != 0;
  }

  public boolean isControl() {
    return (attributes() & BatchFormat.CONTROL_FLAG) != 0;
  }

  /** Verifies the stored CRC32C against the content of the batch. */
  public void verifyChecksum() throws CorruptBatchException {
    int stored = storedChecksum();
    int computed = checksum(bytes, 0, bytes.limit());
    if (stored != computed) {
      throw new CorruptBatchException(
          "checksum mismatch: computed %08x, stored %08x".formatted(computed, stored));
    }
  }

  /** Returns a read-only view of the entire batch. */
  public ByteBuffer bytes() {
    return bytes.asReadOnlyBuffer();
  }

  /**
   * Returns the part that covers an offset, or the nearest part if the batch does not cover it. May
   * block while other large batches are decompressed.
   *
   * @throws CorruptBatchException if any record of the batch is malformed, or the batch exceeds the
   *     limits of {@link DecodedSize}. Call {@link #verifyChecksum} first to distinguish corruption
   *     from malicious input
   */
  public BatchPart partAt(long offset) throws CorruptBatchException {
    return new BatchPart(this, BatchSplitter.partAt(this, offset));
  }

  /** Like {@link #partAt}, but throws instead of waiting for large batches and values. */
  public BatchPart tryPartAt(long offset) throws CorruptBatchException, DecompressionBusyException {
    return new BatchPart(this, BatchSplitter.tryPartAt(this, offset));
  }

  /**
   * Like {@link #tryPartAt}, for a caller that needs no record from {@code endOffset} on. The part
   * may end there, and the rest of the batch is then neither decompressed nor checked. The batch
   * must therefore have been decoded before, as one that an index covers has.
   *
   * @param endOffset greater than {@code offset} and than the base offset
   */
  public BatchPart tryPartAt(long offset, long endOffset)
      throws CorruptBatchException, DecompressionBusyException {
    BatchPart.Content prefix =
        endOffset < nextOffset() ? BatchSplitter.prefixOf(this, endOffset) : null;
    return prefix == null ? tryPartAt(offset) : new BatchPart(this, prefix);
  }

  /** Returns a cursor over the records of all parts. Blocks and throws like {@link #partAt}. */
  public RecordScanner scanner() throws CorruptBatchException {
    return new RecordScanner(this, partAt(baseOffset()).content(), nextOffset());
  }

  /**
   * Like {@link #scanner}, but throws instead of blocking. The cursor blocks only if the batch is
   * evicted from the cache while it is in use.
   */
  public RecordScanner tryScanner() throws CorruptBatchException, DecompressionBusyException {
    return new RecordScanner(this, tryPartAt(baseOffset()).content(), nextOffset());
  }

  /** Returns a view of the records as they are stored. */
  ByteBuffer payload() {
    return bytes.slice(BatchFormat.HEADER_BYTES, bytes.limit() - BatchFormat.HEADER_BYTES);
  }

  /** Returns a view of the bytes that the checksum covers. */
  ByteBuffer checksummedBytes() {
    return bytes.slice(BatchFormat.ATTRIBUTES, bytes.limit() - BatchFormat.ATTRIBUTES);
  }

  int storedChecksum() {
    return bytes.getInt(BatchFormat.CRC);
  }

  /**
   * Returns the log append time of all records, or {@link #NO_LOG_APPEND_TIME} if they use create
   * time.
   */
  public long logAppendTimeMs() {
    return hasLogAppendTime() ? maxTimestampMs() : NO_LOG_APPEND_TIME;
  }

  /**
   * Returns whether the batch uses log append time, in which case every record's timestamp is
   * {@link #maxTimestampMs}.
   */
  boolean hasLogAppendTime() {
    return (attributes() & BatchFormat.LOG_APPEND_TIME_FLAG) != 0;
  }

  /** Returns the CRC32C of the batch in {@code [start, end)}. */
  static int checksum(ByteBuffer bytes, int start, int end) {
    CRC32C crc = new CRC32C();
    crc.update(bytes.slice(start + BatchFormat.ATTRIBUTES, end - start - BatchFormat.ATTRIBUTES));
    return (int) crc.getValue();
  }

  private short attributes() {
    return bytes.getShort(BatchFormat.ATTRIBUTES);
  }
}
