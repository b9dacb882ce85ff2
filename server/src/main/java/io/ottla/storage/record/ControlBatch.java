package io.ottla.storage.record;

import java.nio.ByteBuffer;
import java.util.List;

/** Builds control batches (KIP-98) for Fetch responses. They are never stored. Stateless. */
public final class ControlBatch {
  private static final short VERSION = 0;
  private static final short COMMIT = 1;
  private static final int COORDINATOR_EPOCH = 0;

  private ControlBatch() {}

  /**
   * Returns a commit marker at the last offset of a batch that has no records. Kafka clients
   * advance past a marker without delivering it. It belongs to no producer, so it has no other
   * effect.
   */
  public static ByteBuffer replacing(RecordBatch emptyBatch) {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE);
    ByteBuffer key = ByteBuffer.allocate(2 * Short.BYTES).putShort(VERSION).putShort(COMMIT);
    ByteBuffer value =
        ByteBuffer.allocate(Short.BYTES + Integer.BYTES)
            .putShort(VERSION)
            .putInt(COORDINATOR_EPOCH);
    builder.append(emptyBatch.maxTimestampMs(), key.flip(), value.flip(), List.of());
    ByteBuffer batch = builder.build();
    batch.putLong(BatchFormat.BASE_OFFSET, emptyBatch.lastOffset());
    batch.putInt(BatchFormat.LEADER_EPOCH, emptyBatch.leaderEpoch());
    batch.putShort(
        BatchFormat.ATTRIBUTES,
        (short) (BatchFormat.TRANSACTIONAL_FLAG | BatchFormat.CONTROL_FLAG));
    return batch.putInt(BatchFormat.CRC, RecordBatch.checksum(batch, 0, batch.limit()));
  }
}
