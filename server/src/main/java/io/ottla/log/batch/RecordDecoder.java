package io.ottla.log.batch;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** Decodes all records of one batch. Has one owner and is used once. */
final class RecordDecoder extends RecordBytes {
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
