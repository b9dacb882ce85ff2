package io.ottla.state.datagroup;

import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RecordBatchBuilder;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.zip.CRC32C;

/** Builds record batches like those of an idempotent Kafka producer. */
public final class KafkaBatches {
  private static final int CRC_OFFSET = 17;
  private static final int ATTRIBUTES_OFFSET = 21;
  private static final int PRODUCER_ID_OFFSET = 43;
  private static final int PRODUCER_EPOCH_OFFSET = 51;
  private static final int BASE_SEQUENCE_OFFSET = 53;

  private KafkaBatches() {}

  /** Builds an uncompressed batch with one keyless record per value. */
  public static ByteBuffer batch(long producerId, int epoch, int baseSequence, String... values) {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE);
    for (String value : values) {
      ByteBuffer bytes = ByteBuffer.wrap(value.getBytes(StandardCharsets.UTF_8));
      builder.append(1_000, null, bytes, List.of());
    }
    ByteBuffer batch = builder.build();
    batch.putLong(PRODUCER_ID_OFFSET, producerId);
    batch.putShort(PRODUCER_EPOCH_OFFSET, (short) epoch);
    batch.putInt(BASE_SEQUENCE_OFFSET, baseSequence);
    return withChecksum(batch);
  }

  /** Recomputes the CRC of a modified batch in place, and returns the batch. */
  public static ByteBuffer withChecksum(ByteBuffer batch) {
    CRC32C crc = new CRC32C();
    crc.update(batch.slice(ATTRIBUTES_OFFSET, batch.limit() - ATTRIBUTES_OFFSET));
    return batch.putInt(CRC_OFFSET, (int) crc.getValue());
  }

  /** Like {@link #batch}, but sets the transactional attribute. */
  public static ByteBuffer transactional(
      long producerId, int epoch, int baseSequence, String... values) {
    return withChecksum(
        batch(producerId, epoch, baseSequence, values).putShort(ATTRIBUTES_OFFSET, (short) 0x10));
  }
}
