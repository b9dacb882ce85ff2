package io.ottla.kafka.wire;

import java.nio.ByteBuffer;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.record.internal.MemoryRecords;

/** The client's side of {@link Records}. */
public final class ClientRecords {
  private ClientRecords() {}

  /** Returns a partition's records in a Fetch response. The buffer may be empty. */
  public static ByteBuffer of(FetchResponseData.PartitionData partition) {
    return partition.records() instanceof MemoryRecords records
        ? records.buffer().slice()
        : ByteBuffer.allocate(0);
  }

  /** Sets the records of a partition in a Produce request. */
  public static void put(ByteBuffer batch, PartitionProduceData partition) {
    Records.put(batch, partition);
  }

  /** Marks the records of a partition in a Produce request as skipped by the server. */
  public static void putSkipped(int sizeBytes, PartitionProduceData partition) {
    Records.putSkipped(sizeBytes, partition);
  }

  /** Returns the size of a partition's records in a Fetch response. */
  public static int sizeBytes(FetchResponseData.PartitionData partition) {
    return partition.records() == null ? 0 : partition.records().sizeInBytes();
  }
}
