package io.ottla.cli.consume;

import io.ottla.client.OttlaException;
import io.ottla.client.admin.TopicDescription;
import io.ottla.client.consumer.OttlaReader;
import io.ottla.client.consumer.PartitionEnd;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The range of a partition's offsets at one time. Immutable.
 *
 * @param startOffset at most the log start offset; {@link PartitionSource} skips deleted events
 */
record PartitionBounds(
    int partition, long startOffset, long endOffset, long lastStableOffset, boolean hasLeader) {

  /** Returns the bounds of all partitions. */
  static List<PartitionBounds> of(TopicDescription topic) {
    return topic.partitionDetails().stream()
        .map(info ->
            new PartitionBounds(
                info.partition(),
                info.startOffset(),
                info.endOffset(),
                info.lastStableOffset(),
                info.leader() != null))
        .toList();
  }

  /** Finds the bounds of all partitions with one read each, which a {@code read} grant allows. */
  static List<PartitionBounds> readAll(OttlaReader reader, @Nullable String cluster, String topic) {
    List<PartitionBounds> bounds = new ArrayList<>();
    for (int partition = 0; ; partition++) {
      try {
        bounds.add(read(reader, cluster, topic, partition));
      } catch (OttlaException e) {
        if (e.code().equals("partition_out_of_range")) {
          return bounds;
        }
        throw e;
      }
    }
  }

  /** Finds the bounds of one partition with a read. */
  static PartitionBounds read(
      OttlaReader reader, @Nullable String cluster, String topic, int partition) {
    PartitionEnd end = reader.endOf(cluster, topic, partition);
    return new PartitionBounds(
        partition, 0, end.endOffset(), end.lastStableOffset(), end.fromLeader());
  }
}
