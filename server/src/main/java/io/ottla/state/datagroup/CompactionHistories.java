package io.ottla.state.datagroup;

import io.ottla.platform.codec.BinaryCodec;
import io.ottla.platform.codec.RecordCodecs;
import io.ottla.platform.memory.HeapLimit;
import io.ottla.state.limit.UsageReport;
import io.ottla.state.partition.PartitionId;
import java.util.Map;

/**
 * The {@link CompactionHistory} of each partition that has been compacted. Modified only by the
 * apply thread; any thread may read it.
 */
final class CompactionHistories extends PartitionValues<CompactionHistory>
    implements StateComponent {

  private static final BinaryCodec<Map<PartitionId, CompactionHistory>> SECTION =
      RecordCodecs.mapOf(PartitionId.class, CompactionHistory.class);

  CompactionHistories() {
    super(SECTION);
  }

  CompactionHistory get(PartitionId partition) {
    return values.getOrDefault(partition, CompactionHistory.EMPTY);
  }

  CommandResult apply(DataCommand.CompleteCompaction complete, PartitionTable partitions) {
    PartitionId id = new PartitionId(complete.topicId(), complete.partition());
    if (!partitions.contains(id)) {
      return CommandResult.NO_SUCH_PARTITION;
    }
    values.put(id, get(id).with(complete.pass(), complete.firstTombstoneOffset()));
    return CommandResult.DONE;
  }

  @Override
  public Tag tag() {
    return Tag.COMPACTION_HISTORIES;
  }

  @Override
  long heapBytes(CompactionHistory history) {
    return (1L + history.passes().size()) * HeapLimit.MAP_ENTRY_BYTES;
  }

  @Override
  public void trim(PartitionId partition, long startOffset) {
    // Obsolete passes are dropped when the next one is added.
  }

  @Override
  public void erase(PartitionId partition, long[] offsets) {
    // A pass holds no part of an event.
  }

  @Override
  public void reportUsage(UsageReport report) {
    // The limit on partitions bounds this component.
  }
}
