package io.ottla.state.datagroup;

import io.ottla.platform.memory.HeapLimit;
import io.ottla.state.datagroup.CompactionHistory.Pass;
import io.ottla.state.limit.UsageReport;
import io.ottla.state.partition.PartitionId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Supplier;

/**
 * The {@link CompactionHistory} of each partition that has been compacted. Modified only by the
 * apply thread; any thread may read it.
 *
 * <pre>{@code
 * (long topicId msb, lsb | int partition | long cleanOffset | byte count
 *  | count × (long endOffset | long timeMs)) for each partition
 * }</pre>
 */
final class CompactionHistories implements StateComponent {
  private static final int PARTITION_BYTES = 3 * Long.BYTES + Integer.BYTES + 1;
  private static final int PASS_BYTES = 2 * Long.BYTES;

  private final ConcurrentSkipListMap<PartitionId, CompactionHistory> histories =
      new ConcurrentSkipListMap<>(
          Comparator.comparing(PartitionId::topicId).thenComparingInt(PartitionId::partition));

  CompactionHistory get(PartitionId partition) {
    return histories.getOrDefault(partition, CompactionHistory.EMPTY);
  }

  CommandResult apply(DataCommand.CompleteCompaction complete, PartitionTable partitions) {
    PartitionId id = new PartitionId(complete.topicId(), complete.partition());
    if (!partitions.contains(id)) {
      return CommandResult.NO_SUCH_PARTITION;
    }
    histories.put(id, get(id).with(complete.pass(), complete.firstTombstoneOffset()));
    return CommandResult.DONE;
  }

  @Override
  public Tag tag() {
    return Tag.COMPACTION_HISTORIES;
  }

  @Override
  public Supplier<byte[]> capture() {
    byte[] section = toBytes(histories);
    return () -> section;
  }

  private static byte[] toBytes(Map<PartitionId, CompactionHistory> sorted) {
    int passCount = sorted.values().stream().mapToInt(history -> history.passes().size()).sum();
    ByteBuffer out = ByteBuffer.allocate(sorted.size() * PARTITION_BYTES + passCount * PASS_BYTES);
    sorted.forEach(
        (id, history) -> {
          DataEntryCodec.writePartitionId(id.topicId(), id.partition(), out);
          out.putLong(history.cleanOffset()).put((byte) history.passes().size());
          for (Pass pass : history.passes()) {
            out.putLong(pass.endOffset()).putLong(pass.timeMs());
          }
        });
    return out.array();
  }

  @Override
  public void restore(byte[] section) throws IOException {
    ByteBuffer in = ByteBuffer.wrap(section);
    while (in.hasRemaining()) {
      require(in.remaining() >= PARTITION_BYTES, in);
      var id = new PartitionId(new UUID(in.getLong(), in.getLong()), in.getInt());
      long cleanOffset = in.getLong();
      int count = Byte.toUnsignedInt(in.get());
      require(count <= CompactionHistory.MAX_PASSES && in.remaining() >= count * PASS_BYTES, in);
      HeapLimit.charge((1L + count) * HeapLimit.MAP_ENTRY_BYTES);
      List<Pass> passes = new ArrayList<>();
      for (int i = 0; i < count; i++) {
        passes.add(new Pass(in.getLong(), in.getLong()));
      }
      histories.put(id, new CompactionHistory(cleanOffset, passes));
    }
  }

  private static void require(boolean isWellFormed, ByteBuffer in) throws IOException {
    if (!isWellFormed) {
      throw new IOException("malformed compaction histories: positionBytes=" + in.position());
    }
  }

  @Override
  public byte[] split(int child, int groupCount, Set<PartitionId> moved) {
    Map<PartitionId, CompactionHistory> ofChild = new TreeMap<>(histories);
    ofChild.keySet().retainAll(moved);
    histories.keySet().removeAll(moved);
    return toBytes(ofChild);
  }

  @Override
  public void dropPartition(PartitionId partition) {
    histories.remove(partition);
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

  long heapBytes() {
    return histories.values().stream().mapToLong(history -> 1L + history.passes().size()).sum()
        * HeapLimit.MAP_ENTRY_BYTES;
  }
}
