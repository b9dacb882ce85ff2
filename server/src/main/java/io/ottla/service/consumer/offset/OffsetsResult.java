package io.ottla.service.consumer.offset;

import java.util.List;
import java.util.OptionalLong;

/** The progress of a consumer or group. */
public record OffsetsResult(String group, List<PartitionProgress> partitions) {
  /**
   * The progress in one partition.
   *
   * @param position the next offset to deliver; empty if the coordinator does not know one
   * @param committed the committed offset; empty if nothing was committed
   * @param lag the end offset minus the committed offset. The start offset counts instead if it is
   *     higher or nothing was committed
   * @param lagMs the age of the oldest of these events, by the first timestamp in its batch; 0
   *     without a lag; empty if it cannot be read now
   */
  public record PartitionProgress(
      String topic,
      int partition,
      OptionalLong position,
      OptionalLong committed,
      long endOffset,
      long lag,
      OptionalLong lagMs) {}
}
