package io.ottla.kafka.wire;

import java.nio.ByteBuffer;
import java.util.OptionalInt;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordsSend;
import org.jspecify.annotations.Nullable;

/**
 * Accesses the records of requests and responses as raw bytes. This is the only class that uses the
 * Kafka library's record classes, which are not a public API.
 */
public final class Records {
  private Records() {}

  /** Records of a request that were discarded while they were received. */
  private record Skipped(int sizeInBytes) implements BaseRecords {
    @Override
    public RecordsSend<? extends BaseRecords> toSend() {
      throw new IllegalStateException("skipped records cannot be sent");
    }
  }

  /**
   * Returns the records to append to a partition. The buffer is a slice of the request frame, which
   * is not shared, so it may be modified.
   *
   * @return the bytes from position 0 to the limit, or null if the request has no records for the
   *     partition
   */
  public static @Nullable ByteBuffer of(PartitionProduceData partition) {
    return partition.records() instanceof MemoryRecords records ? records.buffer().slice() : null;
  }

  /** Returns the size of a partition's records if {@link ProduceReader} has discarded them. */
  public static OptionalInt skippedBytes(PartitionProduceData partition) {
    return partition.records() instanceof Skipped(int sizeBytes)
        ? OptionalInt.of(sizeBytes)
        : OptionalInt.empty();
  }

  static void putSkipped(int sizeBytes, PartitionProduceData partition) {
    partition.setRecords(new Skipped(sizeBytes));
  }

  static void put(ByteBuffer batch, PartitionProduceData partition) {
    partition.setRecords(MemoryRecords.readableRecords(batch.slice()));
  }

  /**
   * Sets the records of a partition in a Fetch response. The bytes are written to the socket
   * straight from this buffer, and a direct buffer also avoids the JDK's copy. They must not change
   * until {@code Response.Ready} reports that the response has been written.
   *
   * @param batches complete record batches, between position and limit; may be empty, because some
   *     clients reject a null records field
   */
  public static void put(ByteBuffer batches, FetchResponseData.PartitionData partition) {
    partition.setRecords(MemoryRecords.readableRecords(batches.slice()));
  }

  /** Sets the complete record batches of a partition in a ShareFetch response. */
  public static void put(ByteBuffer batches, ShareFetchResponseData.PartitionData partition) {
    partition.setRecords(MemoryRecords.readableRecords(batches.slice()));
  }
}
