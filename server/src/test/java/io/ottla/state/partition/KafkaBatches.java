package io.ottla.state.partition;

import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RecordBatchBuilder;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.zip.CRC32C;

/** Batches as a Kafka client with idempotence builds them. */
public final class KafkaBatches {
  private static final int CRC = 17;
  private static final int ATTRIBUTES = 21;
  private static final int PRODUCER_ID = 43;
  private static final int PRODUCER_EPOCH = 51;
  private static final int BASE_SEQUENCE = 53;

  private KafkaBatches() {}

  public static ByteBuffer batch(long producerId, int epoch, int sequence, String... values) {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE);
    for (String value : values) {
      ByteBuffer bytes = ByteBuffer.wrap(value.getBytes(StandardCharsets.UTF_8));
      builder.append(1_000, null, bytes, List.of());
    }
    ByteBuffer batch = builder.build();
    batch.putLong(PRODUCER_ID, producerId);
    batch.putShort(PRODUCER_EPOCH, (short) epoch);
    batch.putInt(BASE_SEQUENCE, sequence);
    return withChecksum(batch);
  }

  /** The same batch after a change of its bytes, with the checksum that belongs to them. */
  public static ByteBuffer withChecksum(ByteBuffer batch) {
    CRC32C crc = new CRC32C();
    crc.update(batch.slice(ATTRIBUTES, batch.limit() - ATTRIBUTES));
    return batch.putInt(CRC, (int) crc.getValue());
  }

  public static ByteBuffer transactional(
      long producerId, int epoch, int sequence, String... values) {
    return withChecksum(
        batch(producerId, epoch, sequence, values).putShort(ATTRIBUTES, (short) 0x10));
  }
}
