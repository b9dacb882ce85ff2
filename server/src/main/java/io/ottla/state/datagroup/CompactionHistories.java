package io.ottla.state.datagroup;

import io.ottla.platform.memory.HeapLimit;
import io.ottla.state.datagroup.CompactionHistory.Pass;
import io.ottla.state.limit.UsageReport;
import io.ottla.state.partition.PartitionId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Supplier;

/**
 * The {@link CompactionHistory} of each partition that has had tombstones. Modified only by the
 * apply thread; any thread may read it.
 *
 * <pre>{@code
 * (long topicId msb, lsb | int partition | long endOffset | long timeMs) for each pass
 * }</pre>
 */
final class CompactionHistories implements StateComponent {
  private static final int PASS_BYTES = 4 * Long.BYTES + Integer.BYTES;

  private final ConcurrentSkipListMap<PartitionId, CompactionHistory> histories =
      new ConcurrentSkipListMap<>(
          Comparator.comparing(PartitionId::topicId).thenComparingInt(PartitionId::partition));

  CompactionHistory get(PartitionId partition) {
    return histories.getOrDefault(partition, CompactionHistory.EMPTY);
  }

  void add(PartitionId partition, Pass pass, long firstTombstoneOffset) {
    histories.put(partition, get(partition).with(pass, firstTombstoneOffset));
  }

  CommandResult apply(DataCommand.CompleteCompaction complete, PartitionTable partitions) {
    PartitionId id = new PartitionId(complete.topicId(), complete.partition());
    if (!partitions.contains(id)) {
      return CommandResult.NO_SUCH_PARTITION;
    }
    add(id, complete.pass(), complete.firstTombstoneOffset());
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
    ByteBuffer out = ByteBuffer.allocate(passCount * PASS_BYTES);
    sorted.forEach(
        (id, history) -> {
          for (Pass pass : history.passes()) {
            DataEntryCodec.writePartitionId(id.topicId(), id.partition(), out);
            out.putLong(pass.endOffset()).putLong(pass.timeMs());
          }
        });
    return out.array();
  }

  @Override
  public void restore(byte[] section) throws IOException {
    if (section.length % PASS_BYTES != 0) {
      throw new IOException("malformed compaction histories: bytes=" + section.length);
    }
    ByteBuffer in = ByteBuffer.wrap(section);
    HeapLimit.charge((long) section.length / PASS_BYTES * HeapLimit.MAP_ENTRY_BYTES);
    while (in.hasRemaining()) {
      var id = new PartitionId(new UUID(in.getLong(), in.getLong()), in.getInt());
      add(id, new Pass(in.getLong(), in.getLong()), 0);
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
  public void reportUsage(UsageReport report) {
    // The limit on partitions bounds this component.
  }

  long heapBytes() {
    return histories.values().stream().mapToLong(history -> history.passes().size()).sum()
        * HeapLimit.MAP_ENTRY_BYTES;
  }
}
