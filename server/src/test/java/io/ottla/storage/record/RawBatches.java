package io.ottla.storage.record;

import java.nio.ByteBuffer;
import java.util.Arrays;

/** Encodes batches without the limits of {@link RecordBatchBuilder}, as a hostile client could. */
public final class RawBatches {
  /** The timestamp of every record. */
  public static final long TIMESTAMP_MS = 1_700_000_000_000L;

  private RawBatches() {}

  /** Returns a batch of about 1 kB, whose records have 5 million headers in total. */
  public static ByteBuffer oversized() {
    return of(Compression.ZSTD, 1_000, 0, 5_000);
  }

  /**
   * Returns a batch of records without keys, whose values are spaces and whose headers are empty.
   */
  public static ByteBuffer of(
      Compression compression, int recordCount, int valueBytes, int headerCount) {
    var records = new GrowableBuffer(1024, Integer.MAX_VALUE);
    for (int i = 0; i < recordCount; i++) {
      int length =
          3
              + Varint.sizeBytes(i)
              + Varint.sizeBytes(valueBytes)
              + valueBytes
              + Varint.sizeBytes(headerCount)
              + 2 * headerCount;
      byte[] array = records.reserve(5 + length);
      int position = Varint.put(array, records.length(), length) + 2;
      position = Varint.put(array, position, i);
      position = Varint.put(array, position, -1);
      position = Varint.put(array, position, valueBytes) + valueBytes;
      Arrays.fill(array, position - valueBytes, position, (byte) ' ');
      records.setLength(Varint.put(array, position, headerCount) + 2 * headerCount);
    }
    var payload = new GrowableBuffer(1024, Integer.MAX_VALUE);
    Codec.of(compression).compress(records.array(), 0, records.length(), payload);
    return withPayload(compression, payload.view(), recordCount);
  }

  /** Puts a valid header before arbitrary bytes. */
  static ByteBuffer withPayload(Compression compression, ByteBuffer payload, int recordCount) {
    ByteBuffer batch = ByteBuffer.allocate(BatchFormat.HEADER_BYTES + payload.remaining());
    batch.put(BatchFormat.HEADER_BYTES, payload, 0, payload.remaining());
    batch.putInt(BatchFormat.LENGTH, batch.limit() - BatchFormat.LOG_OVERHEAD);
    batch.put(BatchFormat.MAGIC, BatchFormat.CURRENT_MAGIC);
    batch.putShort(BatchFormat.ATTRIBUTES, (short) compression.id());
    batch.putInt(BatchFormat.LAST_OFFSET_DELTA, recordCount - 1);
    batch.putLong(BatchFormat.BASE_TIMESTAMP, TIMESTAMP_MS);
    batch.putLong(BatchFormat.MAX_TIMESTAMP, TIMESTAMP_MS);
    batch.putLong(BatchFormat.PRODUCER_ID, -1);
    batch.putInt(BatchFormat.RECORD_COUNT, recordCount);
    return batch.putInt(BatchFormat.CRC, RecordBatch.checksum(batch, 0, batch.limit()));
  }
}
