package io.ottla.state.datagroup;

import io.ottla.platform.codec.BinaryCodec;
import io.ottla.platform.codec.RecordCodecs;
import io.ottla.platform.memory.HeapLimit;
import io.ottla.state.limit.UsageReport;
import io.ottla.state.partition.PartitionId;
import java.util.Map;

/**
 * For each partition, the lowest partition count of its topic with which it still accepts new event
 * ids and sequences. Any thread may read the fences.
 *
 * <p>Invariant: once a lookup has found an id or sequence missing from a partition that is fenced
 * at count n, no request that selected that partition with a lower count can append it. It is then
 * safe to append it to the partition that n selects.
 */
final class PartitionCountFences extends PartitionValues<Integer> implements StateComponent {
  private static final BinaryCodec<Map<PartitionId, Integer>> SECTION =
      RecordCodecs.mapOf(PartitionId.class, Integer.class);

  PartitionCountFences() {
    super(SECTION);
  }

  /** Returns the partition count at which a partition is fenced, or 0. */
  int get(PartitionId partition) {
    return values.getOrDefault(partition, 0);
  }

  void raise(PartitionId partition, int partitionCount) {
    values.merge(partition, partitionCount, Math::max);
  }

  CommandResult apply(DataCommand.FencePartitionCount fence, PartitionTable partitions) {
    PartitionId id = new PartitionId(fence.topicId(), fence.partition());
    if (!partitions.contains(id)) {
      return CommandResult.NO_SUCH_PARTITION;
    }
    raise(id, fence.partitionCount());
    return CommandResult.DONE;
  }

  @Override
  public Tag tag() {
    return Tag.PARTITION_COUNT_FENCES;
  }

  @Override
  long heapBytes(Integer count) {
    return HeapLimit.MAP_ENTRY_BYTES;
  }

  @Override
  public void trim(PartitionId partition, long startOffset) {
    // Event ids outlive their records.
  }

  @Override
  public void erase(PartitionId partition, long[] offsets) {
    // A fence refers to no record.
  }

  @Override
  public void reportUsage(UsageReport report) {
    // The limit on partitions bounds this component.
  }
}
