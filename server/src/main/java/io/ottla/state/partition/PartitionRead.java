package io.ottla.state.partition;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonTypeName;
import java.nio.ByteBuffer;

/** The result of reading a partition. Immutable. */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
public sealed interface PartitionRead {
  /**
   * The records that were read.
   *
   * @param bytes whole record batches with checked CRCs, empty at the end of the partition. The
   *     first batch holds the requested offset, or the next one that exists.
   * @param startOffset the partition's first offset
   * @param endOffset the end of what the reader shows, exclusive
   */
  @JsonTypeName("batches")
  record Batches(ByteBuffer bytes, long startOffset, long endOffset) implements PartitionRead {}

  /** The requested offset is before the partition's first offset or beyond its next one. */
  @JsonTypeName("out_of_range")
  record OutOfRange(long startOffset, long endOffset) implements PartitionRead {}

  /** The partition is not here: it is not created yet, or it was deleted. */
  @JsonTypeName("no_such_partition")
  record NoSuchPartition() implements PartitionRead {}
}
