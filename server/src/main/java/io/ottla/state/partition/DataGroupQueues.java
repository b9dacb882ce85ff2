package io.ottla.state.partition;

import io.ottla.state.limit.UsageReport;
import io.ottla.state.queue.QueueTable;
import java.io.IOException;
import java.util.Set;
import java.util.function.Supplier;

/** The queues and scheduled events of a data group, as a {@link StateComponent}. */
record DataGroupQueues(QueueTable table) implements StateComponent {
  @Override
  public Tag tag() {
    return Tag.QUEUES;
  }

  @Override
  public Supplier<byte[]> capture() {
    // Queue states are mutable, so serialization cannot be deferred.
    byte[] section = table.toBytes();
    return () -> section;
  }

  @Override
  public void restore(byte[] section) throws IOException {
    table.load(section);
  }

  @Override
  public byte[] split(int child, int groupCount, Set<PartitionId> moved) {
    return table.splitOff(key -> moved.contains(new PartitionId(key.topicId(), key.partition())));
  }

  @Override
  public void dropPartition(PartitionId partition) {
    table.drop(partition.topicId(), partition.partition());
  }

  @Override
  public void trim(PartitionId partition, long startOffset) {
    table.trim(partition.topicId(), partition.partition(), startOffset);
  }

  @Override
  public void reportUsage(UsageReport report) {
    table.reportUsage(report);
  }
}
