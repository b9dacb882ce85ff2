package io.ottla.storage.record;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * A view of exactly one v2 record batch, laid out as described in {@link BatchFormat}. Immutable
 * and thread-safe, provided that the underlying bytes are not modified.
 *
 * <p>{@link #wrap} checks only that the header is consistent. Call {@link #verifyChecksum} to
 * detect corruption.
 */
public final class RecordBatch {
  /**
   * The maximum uncompressed size of a batch's records, enforced when building and when decoding.
   */
  public static final int MAX_UNCOMPRESSED_BYTES = 32 * 1024 * 1024;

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
    int stored = bytes.getInt(BatchFormat.CRC);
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
   * Decompresses and decodes all records. Keys and values are views; for an uncompressed batch,
   * they may be backed by the batch's own bytes.
   *
   * @throws CorruptBatchException if the records are malformed or exceed {@link
   *     #MAX_UNCOMPRESSED_BYTES}. Call {@link #verifyChecksum} first to distinguish corruption from
   *     malicious input
   */
  public List<StoredRecord> records() throws CorruptBatchException {
    return new RecordDecoder(decompress(), this).decode();
  }

  /**
   * Decompresses the records and returns a cursor over them that does not allocate per record.
   *
   * @throws CorruptBatchException under the same conditions as {@link #records}
   */
  public RecordScanner scanner() throws CorruptBatchException {
    return new RecordScanner(decompress(), this);
  }

  private ByteBuffer decompress() throws CorruptBatchException {
    ByteBuffer payload =
        bytes.slice(BatchFormat.HEADER_BYTES, bytes.limit() - BatchFormat.HEADER_BYTES);
    return Codec.of(compression()).decompress(payload, MAX_UNCOMPRESSED_BYTES);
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

  /** Decodes all records of one batch. Single use; not thread-safe. */
  private static final class RecordDecoder extends RecordFieldReader {
    private final RecordBatch batch;

    /** Creates a decoder for the uncompressed records, which must not be modified afterwards. */
    RecordDecoder(ByteBuffer uncompressed, RecordBatch batch) {
      super(uncompressed);
      this.batch = batch;
    }

    List<StoredRecord> decode() throws CorruptBatchException {
      int count = batch.recordCount();
      checkRecordCount(count);
      long baseOffset = batch.baseOffset();
      long lastOffset = batch.lastOffset();
      long baseTimestampMs = batch.baseTimestampMs();
      boolean hasLogAppendTime = batch.hasLogAppendTime();
      List<StoredRecord> records = new ArrayList<>(count);
      long previousOffset = baseOffset - 1;
      for (int i = 0; i < count; i++) {
        int length = readVarint();
        if (length < 0 || length > end - position) {
          throw new CorruptBatchException("record %d has invalid length %d".formatted(i, length));
        }
        int recordEnd = position + length;
        readByte();
        long createTimeMs = baseTimestampMs + readVarlong();
        long offset = baseOffset + readVarint();
        ByteBuffer key = readNullableBytes();
        ByteBuffer value = readNullableBytes();
        List<Header> headers = readHeaders();
        if (position != recordEnd) {
          throw new CorruptBatchException(
              "record %d does not match its declared length".formatted(i));
        }
        if (offset <= previousOffset || offset > lastOffset) {
          throw new CorruptBatchException(
              "record %d has invalid offset delta %d".formatted(i, offset - baseOffset));
        }
        previousOffset = offset;
        long timestampMs = hasLogAppendTime ? batch.maxTimestampMs() : createTimeMs;
        records.add(new StoredRecord(offset, timestampMs, key, value, headers));
      }
      if (position != end) {
        throw new CorruptBatchException(end - position + " unexpected bytes after the last record");
      }
      return records;
    }
  }
}
