package io.ottla.state.datagroup;

import io.ottla.platform.memory.HeapLimit;
import io.ottla.state.datagroup.CompactionHistory.Pass;
import io.ottla.state.limit.UsageReport;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.producer.CorruptEntryException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The {@link CompactionHistory} of each partition that has been compacted. Modified only by the
 * apply thread; any thread may read it.
 *
 * <pre>{@code
 * value: long cleanOffset | byte count | count × (long endOffset | long timeMs)
 * }</pre>
 */
final class CompactionHistories extends PartitionValues<CompactionHistory>
    implements StateComponent {
  private static final int PASS_BYTES = 2 * Long.BYTES;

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
  int sizeBytes(CompactionHistory history) {
    return Long.BYTES + 1 + history.passes().size() * PASS_BYTES;
  }

  @Override
  void write(CompactionHistory history, ByteBuffer out) {
    out.putLong(history.cleanOffset()).put((byte) history.passes().size());
    for (Pass pass : history.passes()) {
      out.putLong(pass.endOffset()).putLong(pass.timeMs());
    }
  }

  @Override
  CompactionHistory read(ByteBuffer in) throws CorruptEntryException {
    long cleanOffset = in.getLong();
    int count = Byte.toUnsignedInt(in.get());
    if (count > CompactionHistory.MAX_PASSES) {
      throw new CorruptEntryException("malformed compaction history: passes=" + count);
    }
    List<Pass> passes = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      passes.add(new Pass(in.getLong(), in.getLong()));
    }
    return new CompactionHistory(cleanOffset, passes);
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
