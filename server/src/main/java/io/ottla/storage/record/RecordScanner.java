package io.ottla.storage.record;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A cursor over the records of a batch, or of one of its parts, that does not allocate per record.
 * It holds one {@link BatchPart} at a time, and exposes keys and values as ranges of that part's
 * {@link #array}. Single use; not thread-safe.
 */
public final class RecordScanner extends RecordFieldReader {
  private static final int NULL_LENGTH = -1;

  private final RecordBatch batch;
  private final long baseOffset;
  private final long baseTimestampMs;
  private final boolean hasLogAppendTime;
  private final long endOffset;

  /** A read-only view of all of {@link #array}, or null until a record of the part is decoded. */
  private @Nullable ByteBuffer readOnlyView;

  private long partEndOffset;
  private int recordsStart;
  private int remainingRecords;
  private int recordBytes;
  private long offset;
  private long timestampMs;
  private int keyStart;
  private int keyBytes;
  private int valueStart;
  private int valueBytes;
  private int headersStart;

  /** Creates a scanner that starts with the given part, and continues up to {@code endOffset}. */
  RecordScanner(RecordBatch batch, BatchPart.Content part, long endOffset) {
    this.batch = batch;
    this.baseOffset = batch.baseOffset();
    this.baseTimestampMs = batch.baseTimestampMs();
    this.hasLogAppendTime = batch.hasLogAppendTime();
    this.endOffset = endOffset;
    this.offset = baseOffset + part.firstDelta() - 1;
    startPart(part);
  }

  private void startPart(BatchPart.Content part) {
    setInput(part.bytes());
    readOnlyView = null;
    partEndOffset = baseOffset + part.endDelta();
    recordsStart = position;
    remainingRecords = part.recordCount();
  }

  /** Advances to the next record. Returns false if there are no more records. */
  public boolean next() throws CorruptBatchException {
    if (remainingRecords == 0) {
      if (partEndOffset >= endOffset) {
        return false;
      }
      startPart(batch.partAt(partEndOffset).content());
    }
    remainingRecords--;
    int recordStart = position;
    int length = readVarint();
    if (length < 0 || length > Math.min(end - position, RecordBatch.MAX_BYTES)) {
      throw new CorruptBatchException("invalid record length " + length);
    }
    int recordEnd = position + length;
    readByte();
    long createTimeMs = baseTimestampMs + readVarlong();
    timestampMs = hasLogAppendTime ? batch.maxTimestampMs() : createTimeMs;
    long recordOffset = baseOffset + readVarint();
    if (recordOffset <= offset || recordOffset >= partEndOffset) {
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
    recordBytes = recordEnd - recordStart;
    return true;
  }

  /** Checks the headers of the current record without decoding them, and returns their number. */
  int checkHeaders() throws CorruptBatchException {
    int recordEnd = position;
    position = headersStart;
    int count = checkHeaderCount();
    for (int i = 0; i < count; i++) {
      skipHeaderName();
      skipField();
    }
    if (position != recordEnd) {
      throw new CorruptBatchException("the record does not match its declared length");
    }
    return count;
  }

  private void skip(int count, int recordEnd) throws CorruptBatchException {
    if (count > recordEnd - position) {
      throw new CorruptBatchException(
          "field length %d exceeds the remaining bytes".formatted(count));
    }
    position += Math.max(count, 0);
  }

  /** Returns the array that contains the current part. Callers must not modify it. */
  public byte[] array() {
    return bytes;
  }

  /** Returns the start of the current part in {@link #array}. */
  public int recordsStart() {
    return recordsStart;
  }

  /** Returns the exclusive end of the current part in {@link #array}. */
  public int recordsEnd() {
    return end;
  }

  /** Returns the uncompressed size of the current record, including its length fields. */
  public int recordBytes() {
    return recordBytes;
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

  /** Returns a view of the current key, which is empty if there is none. */
  public ByteBuffer key() {
    return ByteBuffer.wrap(bytes, keyStart, keyEnd() - keyStart);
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
    // The headers have been checked, so reading them leads back to the end of the record.
    position = headersStart;
    int count = readVarint();
    if (count == 0) {
      return List.of();
    }
    Header[] headers = new Header[count];
    for (int i = 0; i < count; i++) {
      int nameBytes = skipHeaderName();
      String name = new String(bytes, position - nameBytes, nameBytes, StandardCharsets.UTF_8);
      int length = skipField();
      byte[] value = length < 0 ? null : Arrays.copyOfRange(bytes, position - length, position);
      headers[i] = new Header(name, value);
    }
    return List.of(headers);
  }

  /** Decodes the current record. Its key and value are views, which keep the part in memory. */
  public StoredRecord record() throws CorruptBatchException {
    if (readOnlyView == null) {
      readOnlyView = ByteBuffer.wrap(bytes).asReadOnlyBuffer();
    }
    return new StoredRecord(
        offset,
        timestampMs,
        hasKey() ? readOnlyView.slice(keyStart, keyBytes) : null,
        hasValue() ? readOnlyView.slice(valueStart, valueBytes) : null,
        recordHeaders());
  }
}
