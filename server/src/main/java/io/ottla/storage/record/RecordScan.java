package io.ottla.storage.record;

import java.nio.ByteBuffer;
import java.util.List;

/**
 * Walks over the records of one batch without making objects of them, for readers that want few of
 * them. Keys and values are ranges of {@link #array}. Has one owner and is used once.
 */
public final class RecordScan extends RecordBytes {
  private static final int NONE = -1;

  private final RecordBatch batch;
  private final int recordsFrom;
  private int seen;
  private long offset;
  private long timestampMs;
  private int keyFrom;
  private int keyBytes;
  private int valueFrom;
  private int valueBytes;
  private int headersFrom;

  /**
   * @param plain the decompressed records, which nobody may change
   */
  RecordScan(ByteBuffer plain, RecordBatch batch) throws CorruptBatchException {
    super(plain);
    this.batch = batch;
    this.recordsFrom = at;
    this.offset = batch.baseOffset() - 1;
    requireRoomFor(batch.recordCount());
  }

  /** Moves to the next record; returns false behind the last one. */
  public boolean next() throws CorruptBatchException {
    if (seen == batch.recordCount()) {
      return false;
    }
    seen++;
    int length = varint();
    if (length < 0 || length > end - at) {
      throw new CorruptBatchException("a record has length " + length);
    }
    int recordEnd = at + length;
    nextByte();
    long ownTimestampMs = batch.baseTimestampMs() + varlong();
    timestampMs = batch.hasAppendTime() ? batch.maxTimestampMs() : ownTimestampMs;
    long next = batch.baseOffset() + varint();
    if (next <= offset || next > batch.lastOffset()) {
      throw new CorruptBatchException("a record has offset " + next);
    }
    offset = next;
    keyBytes = varint();
    keyFrom = at;
    skip(keyBytes, recordEnd);
    valueBytes = varint();
    valueFrom = at;
    skip(valueBytes, recordEnd);
    headersFrom = at;
    at = recordEnd;
    return true;
  }

  private void skip(int count, int recordEnd) throws CorruptBatchException {
    if (count > recordEnd - at) {
      throw new CorruptBatchException("a field of %d bytes is too long".formatted(count));
    }
    at += Math.max(count, 0);
  }

  /** The array with the decompressed records; nobody may change it. */
  public byte[] array() {
    return bytes;
  }

  /** The position of the first record in {@link #array}. */
  public int recordsFrom() {
    return recordsFrom;
  }

  /** The position behind the last record in {@link #array}. */
  public int recordsTo() {
    return end;
  }

  /** The present record's offset. */
  public long offset() {
    return offset;
  }

  /** The present record's own time, milliseconds since the epoch. */
  public long timestampMs() {
    return timestampMs;
  }

  /** Returns whether the present record has a key, which may be empty. */
  public boolean hasKey() {
    return keyBytes > NONE;
  }

  public int keyFrom() {
    return keyFrom;
  }

  /** The position behind the key. */
  public int keyTo() {
    return keyFrom + Math.max(keyBytes, 0);
  }

  /** Returns whether the present record has a value; a tombstone has none. */
  public boolean hasValue() {
    return valueBytes > NONE;
  }

  public int valueFrom() {
    return valueFrom;
  }

  /** The position behind the value. */
  public int valueTo() {
    return valueFrom + Math.max(valueBytes, 0);
  }

  /** Decodes the present record's headers. */
  public List<Header> recordHeaders() throws CorruptBatchException {
    int next = at;
    at = headersFrom;
    List<Header> headers = headers();
    if (at != next) {
      throw new CorruptBatchException("a record does not fill its length");
    }
    return headers;
  }

  /** Returns the present record with bytes of its own, so that it does not keep the batch. */
  public StoredRecord copy() throws CorruptBatchException {
    return new StoredRecord(
        offset,
        timestampMs,
        hasKey() ? copyOf(keyFrom, keyBytes) : null,
        hasValue() ? copyOf(valueFrom, valueBytes) : null,
        recordHeaders());
  }

  private ByteBuffer copyOf(int from, int count) {
    return ByteBuffer.allocate(count).put(bytes, from, count).flip().asReadOnlyBuffer();
  }
}
