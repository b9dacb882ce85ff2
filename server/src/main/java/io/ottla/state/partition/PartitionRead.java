package io.ottla.state.partition;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonTypeName;
import java.nio.ByteBuffer;

/** The result of reading a partition. Immutable. */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
public sealed interface PartitionRead {
  /**
   * A successful read.
   *
   * @param bytes complete, CRC-verified record batches, or empty at the end of the partition. The
   *     first batch contains the requested offset, or the next offset that exists
   * @param offsets the partition's offsets, taken after the read
   */
  @JsonTypeName("batches")
  record Batches(ByteBuffer bytes, LogOffsets offsets) implements PartitionRead {}

  /** The requested offset is below the log start offset or above the log end offset. */
  @JsonTypeName("out_of_range")
  record OutOfRange(LogOffsets offsets) implements PartitionRead {}

  /** The partition has not been created on this replica yet, or has been deleted. */
  @JsonTypeName("no_such_partition")
  record NoSuchPartition() implements PartitionRead {}
}
