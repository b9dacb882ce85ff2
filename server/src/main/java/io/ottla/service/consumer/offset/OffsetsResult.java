package io.ottla.service.consumer.offset;

import java.util.List;
import java.util.OptionalLong;

/** The progress of a consumer or group. */
public record OffsetsResult(String group, List<PartitionProgress> partitions) {
  /**
   * The progress in one partition.
   *
   * @param position the next offset to deliver; empty if the coordinator has no position
   * @param committed the committed offset; empty if nothing was committed
   * @param endOffset the log end offset
   * @param lastStableOffset the exclusive end of the readable events
   * @param lag the last stable offset minus the committed offset. The log start offset is used
   *     instead of a committed offset that is missing or below it. Empty if there are events, and
   *     it is unknown where the group starts
   * @param lagMs how long the oldest uncommitted event has waited; 0 if there is no lag, and empty
   *     if it is unknown
   */
  public record PartitionProgress(
      String topic,
      int partition,
      OptionalLong position,
      OptionalLong committed,
      long endOffset,
      long lastStableOffset,
      OptionalLong lag,
      OptionalLong lagMs) {}
}
