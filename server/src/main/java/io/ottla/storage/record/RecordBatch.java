package io.ottla.storage.record;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * A view on the bytes of exactly one record batch v2, as {@link BatchFormat} describes them.
 * Immutable and thread-safe as long as nobody changes the bytes.
 *
 * <p>The method {@link #wrap} only checks that the lengths fit. Only {@link #verifyChecksum} proves
 * that the bytes are the written ones.
 */
public final class RecordBatch {
  /**
   * The most bytes that a batch's records may take when decompressed. Neither the builder nor
   * decoding exceeds it.
   */
  public static final int MAX_UNCOMPRESSED_BYTES = 32 * 1024 * 1024;

  /** The most bytes that a stored batch may take; a longer one is treated as damage. */
  public static final int MAX_BYTES = BatchFormat.MAX_BATCH_BYTES;

  /** Stands for the time of appending where records have times of their own, as in Kafka. */
  public static final long OWN_TIMES = -1;

  private static final Compression[] COMPRESSIONS = Compression.values();

  private final ByteBuffer bytes;

  private RecordBatch(ByteBuffer bytes) {
    this.bytes = bytes;
  }

  /** Returns a view on {@code [position, limit)}, which must be one batch; nothing is copied. */
  public static RecordBatch wrap(ByteBuffer bytes) throws CorruptBatchException {
    ByteBuffer view = bytes.slice();
    int size = BatchFormat.sizeBytesAt(view, 0);
    if (size == 0 || size != view.limit()) {
      throw new CorruptBatchException(
          "a batch of %d bytes in %d bytes".formatted(size, view.limit()));
    }
    int compression = view.getShort(BatchFormat.ATTRIBUTES) & BatchFormat.COMPRESSION_MASK;
    if (compression >= COMPRESSIONS.length) {
      throw new CorruptBatchException("unknown compression " + compression);
    }
    int lastOffsetDelta = view.getInt(BatchFormat.LAST_OFFSET_DELTA);
    int count = view.getInt(BatchFormat.RECORD_COUNT);
    if (lastOffsetDelta < 0 || count < 0 || count > lastOffsetDelta + 1L) {
      throw new CorruptBatchException(
          "%d records in %d offsets".formatted(count, lastOffsetDelta + 1L));
    }
    return new RecordBatch(view);
  }

  public long baseOffset() {
    return bytes.getLong(BatchFormat.BASE_OFFSET);
  }

  /** The last offset, inclusive. */
  public long lastOffset() {
    return baseOffset() + bytes.getInt(BatchFormat.LAST_OFFSET_DELTA);
  }

  /** The offset behind the last one. */
  public long nextOffset() {
    return lastOffset() + 1;
  }

  /** The epoch of the leader that appended the batch; -1 before the append. */
  public int leaderEpoch() {
    return bytes.getInt(BatchFormat.LEADER_EPOCH);
  }

  /** The number of records present; after compaction it may be lower than the number of offsets. */
  public int recordCount() {
    return bytes.getInt(BatchFormat.RECORD_COUNT);
  }

  public int sizeBytes() {
    return bytes.limit();
  }

  public Compression compression() {
    return COMPRESSIONS[attributes() & BatchFormat.COMPRESSION_MASK];
  }

  /** The first record's time. */
  public long baseTimestampMs() {
    return bytes.getLong(BatchFormat.BASE_TIMESTAMP);
  }

  /** The largest time of the records. */
  public long maxTimestampMs() {
    return bytes.getLong(BatchFormat.MAX_TIMESTAMP);
  }

  /** The id of the producer that numbered the records; -1 if none did. */
  public long producerId() {
    return bytes.getLong(BatchFormat.PRODUCER_ID);
  }

  /** The epoch of the producer; -1 without a producer's id. */
  public short producerEpoch() {
    return bytes.getShort(BatchFormat.PRODUCER_EPOCH);
  }

  /** The producer's number for the first record; -1 without a producer's id. */
  public int baseSequence() {
    return bytes.getInt(BatchFormat.BASE_SEQUENCE);
  }

  /** Returns whether the batch belongs to a transaction. None such is appended yet. */
  public boolean isTransactional() {
    return (attributes() & BatchFormat.TRANSACTIONAL_FLAG) != 0;
  }

  public boolean isControl() {
    return (attributes() & BatchFormat.CONTROL_FLAG) != 0;
  }

  /** Compares the stored CRC32C with the bytes. */
  public void verifyChecksum() throws CorruptBatchException {
    int stored = bytes.getInt(BatchFormat.CRC);
    int computed = checksum(bytes, 0, bytes.limit());
    if (stored != computed) {
      throw new CorruptBatchException(
          "checksum is %08x, stored is %08x".formatted(computed, stored));
    }
  }

  /** The whole batch, read-only. */
  public ByteBuffer bytes() {
    return bytes.asReadOnlyBuffer();
  }

  /**
   * Returns the batch's records, decompressed. Keys and values are views, on this batch's bytes if
   * the batch is not compressed.
   *
   * @throws CorruptBatchException if the records cannot be decoded or would take more than {@link
   *     #MAX_UNCOMPRESSED_BYTES}. Call {@link #verifyChecksum} first to distinguish damage from
   *     malice
   */
  public List<StoredRecord> records() throws CorruptBatchException {
    return new RecordDecoder(plain(), this).decode();
  }

  /**
   * Returns a walk over the batch's records, decompressed, which makes no objects of them.
   *
   * @throws CorruptBatchException as {@link #records} does
   */
  public RecordScan scan() throws CorruptBatchException {
    return new RecordScan(plain(), this);
  }

  private ByteBuffer plain() throws CorruptBatchException {
    ByteBuffer stored =
        bytes.slice(BatchFormat.HEADER_BYTES, bytes.limit() - BatchFormat.HEADER_BYTES);
    return Codec.of(compression()).decompress(stored, MAX_UNCOMPRESSED_BYTES);
  }

  /**
   * Returns the time of appending, which all records have; {@link #OWN_TIMES} if they have their
   * own.
   */
  public long appendTimeMs() {
    return hasAppendTime() ? maxTimestampMs() : OWN_TIMES;
  }

  /** Returns whether every record's time is {@link #maxTimestampMs}. */
  boolean hasAppendTime() {
    return (attributes() & BatchFormat.APPEND_TIME_FLAG) != 0;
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

  /** Decodes all records of one batch. Has one owner and is used once. */
  private static final class RecordDecoder extends RecordBytes {
    private final RecordBatch batch;

    /**
     * @param plain the decompressed records, which nobody may change
     */
    RecordDecoder(ByteBuffer plain, RecordBatch batch) {
      super(plain);
      this.batch = batch;
    }

    List<StoredRecord> decode() throws CorruptBatchException {
      int count = batch.recordCount();
      requireRoomFor(count);
      long baseOffset = batch.baseOffset();
      long lastOffset = batch.lastOffset();
      long baseTimestampMs = batch.baseTimestampMs();
      boolean hasAppendTime = batch.hasAppendTime();
      List<StoredRecord> records = new ArrayList<>(count);
      long previous = baseOffset - 1;
      for (int i = 0; i < count; i++) {
        int length = varint();
        if (length < 0 || length > end - at) {
          throw new CorruptBatchException("record %d has length %d".formatted(i, length));
        }
        int recordEnd = at + length;
        nextByte();
        long timestampMs = baseTimestampMs + varlong();
        long offset = baseOffset + varint();
        ByteBuffer key = bytesOrNull();
        ByteBuffer value = bytesOrNull();
        List<Header> headers = headers();
        if (at != recordEnd) {
          throw new CorruptBatchException("record %d does not fill its length".formatted(i));
        }
        if (offset <= previous || offset > lastOffset) {
          throw new CorruptBatchException(
              "record %d has offset delta %d".formatted(i, offset - baseOffset));
        }
        previous = offset;
        long timeMs = hasAppendTime ? batch.maxTimestampMs() : timestampMs;
        records.add(new StoredRecord(offset, timeMs, key, value, headers));
      }
      if (at != end) {
        throw new CorruptBatchException(end - at + " bytes behind the last record");
      }
      return records;
    }
  }
}
