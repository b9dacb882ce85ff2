package io.ottla.kafka.wire;

import java.nio.ByteBuffer;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/**
 * The records of requests and answers as plain bytes. This is the only class that knows the record
 * classes of Kafka's library, which are not a public interface.
 */
public final class Records {
  private Records() {}

  /**
   * Returns the records that a partition is to get. The bytes are a part of the received frame,
   * which nobody else uses, so they may be changed.
   *
   * @return the bytes from position 0 to the limit; null if the request has no records there
   */
  public static @Nullable ByteBuffer of(PartitionProduceData partition) {
    return partition.records() instanceof MemoryRecords records ? records.buffer().slice() : null;
  }

  /**
   * Puts records into the answer for a partition. The bytes are not copied: they go from this
   * buffer to the socket, and a direct buffer saves another copy. So they must not change until the
   * answer is written, which {@code Response.Ready} reports.
   *
   * @param batches whole record batches, from the position to the limit; may be empty, since some
   *     clients do not accept an answer without records
   */
  public static void put(ByteBuffer batches, FetchResponseData.PartitionData partition) {
    partition.setRecords(MemoryRecords.readableRecords(batches.slice()));
  }

  /** Puts whole record batches into the answer of a share group for a partition. */
  public static void put(ByteBuffer batches, ShareFetchResponseData.PartitionData partition) {
    partition.setRecords(MemoryRecords.readableRecords(batches.slice()));
  }

  /** Returns the number of bytes of records in the answer for a partition. */
  public static int sizeBytes(FetchResponseData.PartitionData partition) {
    return partition.records() == null ? 0 : partition.records().sizeInBytes();
  }

  /** Puts records into a request for a partition, as a client does. */
  public static void put(ByteBuffer batch, PartitionProduceData partition) {
    partition.setRecords(MemoryRecords.readableRecords(batch.slice()));
  }

  /** Returns the records in an answer for a partition, as a client sees them; may be empty. */
  public static ByteBuffer of(FetchResponseData.PartitionData partition) {
    return partition.records() instanceof MemoryRecords records
        ? records.buffer().slice()
        : ByteBuffer.allocate(0);
  }
}
