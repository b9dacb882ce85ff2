package io.ottla.storage.record;

import java.nio.ByteBuffer;
import java.util.List;

/**
 * A cursor over the records of one batch that does not allocate per record, for readers that skip
 * many of them. Keys and values are exposed as ranges of {@link #array}. Single use; not
 * thread-safe.
 */
public final class RecordScanner extends RecordFieldReader {
  private static final int NULL_LENGTH = -1;

  private final RecordBatch batch;
  private final int recordsStart;
  private int recordsRead;
  private long offset;
  private long timestampMs;
  private int keyStart;
  private int keyBytes;
  private int valueStart;
  private int valueBytes;
  private int headersStart;

  /** Creates a scanner for the uncompressed records, which must not be modified afterwards. */
  RecordScanner(ByteBuffer uncompressed, RecordBatch batch) throws CorruptBatchException {
    super(uncompressed);
    this.batch = batch;
    this.recordsStart = position;
    this.offset = batch.baseOffset() - 1;
    checkRecordCount(batch.recordCount());
  }

  /** Advances to the next record. Returns false if there are no more records. */
  public boolean next() throws CorruptBatchException {
    if (recordsRead == batch.recordCount()) {
      return false;
    }
    recordsRead++;
    int length = readVarint();
    if (length < 0 || length > end - position) {
      throw new CorruptBatchException("invalid record length " + length);
    }
    int recordEnd = position + length;
    readByte();
    long createTimeMs = batch.baseTimestampMs() + readVarlong();
    timestampMs = batch.hasLogAppendTime() ? batch.maxTimestampMs() : createTimeMs;
    long recordOffset = batch.baseOffset() + readVarint();
    if (recordOffset <= offset || recordOffset > batch.lastOffset()) {
      throw new CorruptBatchException("invalid record offset " + recordOffset);
    }
    offset = recordOffset;
    keyBytes = readVarint();
    keyStart = position;
    skip(keyBytes, recordEnd);
    valueBytes = readVarint();
    valueStart = position;
    skip(valueBytes, recordEnd);
    headersStart = position;
    position = recordEnd;
    return true;
  }

  private void skip(int count, int recordEnd) throws CorruptBatchException {
    if (count > recordEnd - position) {
      throw new CorruptBatchException(
          "field length %d exceeds the remaining bytes".formatted(count));
    }
    position += Math.max(count, 0);
  }

  /** Returns the array that contains the uncompressed records. Callers must not modify it. */
  public byte[] array() {
    return bytes;
  }

  /** Returns the start of the first record in {@link #array}. */
  public int recordsStart() {
    return recordsStart;
  }

  /** Returns the exclusive end of the last record in {@link #array}. */
  public int recordsEnd() {
    return end;
  }

  /** Returns the offset of the current record. */
  public long offset() {
    return offset;
  }

  /** Returns the timestamp of the current record, in milliseconds since the epoch. */
  public long timestampMs() {
    return timestampMs;
  }

  /** Returns whether the current record has a non-null key, which may be empty. */
  public boolean hasKey() {
    return keyBytes > NULL_LENGTH;
  }

  /** Returns the start of the current key in {@link #array}. */
  public int keyStart() {
    return keyStart;
  }

  /** Returns the exclusive end of the current key in {@link #array}. */
  public int keyEnd() {
    return keyStart + Math.max(keyBytes, 0);
  }

  /** Returns whether the current record has a value, that is, whether it is not a tombstone. */
  public boolean hasValue() {
    return valueBytes > NULL_LENGTH;
  }

  /** Returns the start of the current value in {@link #array}. */
  public int valueStart() {
    return valueStart;
  }

  /** Returns the exclusive end of the current value in {@link #array}. */
  public int valueEnd() {
    return valueStart + Math.max(valueBytes, 0);
  }

  /** Returns a view of the current value, which is empty for a tombstone. */
  public ByteBuffer value() {
    return ByteBuffer.wrap(bytes, valueStart, valueEnd() - valueStart);
  }

  /** Decodes the headers of the current record. */
  public List<Header> recordHeaders() throws CorruptBatchException {
    int recordEnd = position;
    position = headersStart;
    List<Header> headers = readHeaders();
    if (position != recordEnd) {
      throw new CorruptBatchException("the record does not match its declared length");
    }
    return headers;
  }

  /** Returns a deep copy of the current record, which does not keep the batch in memory. */
  public StoredRecord copyRecord() throws CorruptBatchException {
    return new StoredRecord(
        offset,
        timestampMs,
        hasKey() ? copyOf(keyStart, keyBytes) : null,
        hasValue() ? copyOf(valueStart, valueBytes) : null,
        recordHeaders());
  }

  private ByteBuffer copyOf(int start, int count) {
    return ByteBuffer.allocate(count).put(bytes, start, count).flip().asReadOnlyBuffer();
  }
}
