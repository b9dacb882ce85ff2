package io.ottla.state.datagroup;

import io.ottla.platform.memory.HeapLimit;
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
 * For each partition, the lowest partition count of its topic with which it still accepts new event
 * ids and sequences. Any thread may read the fences.
 *
 * <p>Invariant: once a lookup has found an id or sequence missing from a partition that is fenced
 * at count n, no request that selected that partition with a lower count can append it. It is then
 * safe to append it to the partition that n selects.
 *
 * <pre>{@code
 * (long topicId msb, lsb | int partition | int partitionCount) for each fenced partition
 * }</pre>
 */
final class PartitionCountFences implements StateComponent {
  private static final int FENCE_BYTES = 2 * Long.BYTES + 2 * Integer.BYTES;

  private final ConcurrentSkipListMap<PartitionId, Integer> fences =
      new ConcurrentSkipListMap<>(
          Comparator.comparing(PartitionId::topicId).thenComparingInt(PartitionId::partition));

  /** Returns the partition count at which a partition is fenced, or 0. */
  int get(PartitionId partition) {
    return fences.getOrDefault(partition, 0);
  }

  void raise(PartitionId partition, int partitionCount) {
    fences.merge(partition, partitionCount, Math::max);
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
  public Supplier<byte[]> capture() {
    byte[] section = toBytes(fences);
    return () -> section;
  }

  private static byte[] toBytes(Map<PartitionId, Integer> counts) {
    ByteBuffer out = ByteBuffer.allocate(counts.size() * FENCE_BYTES);
    counts.forEach(
        (id, count) -> {
          DataEntryCodec.writePartitionId(id.topicId(), id.partition(), out);
          out.putInt(count);
        });
    return out.array();
  }

  @Override
  public void restore(byte[] section) throws IOException {
    if (section.length % FENCE_BYTES != 0) {
      throw new IOException("malformed partition count fences: bytes=" + section.length);
    }
    ByteBuffer in = ByteBuffer.wrap(section);
    HeapLimit.charge((long) section.length / FENCE_BYTES * HeapLimit.MAP_ENTRY_BYTES);
    while (in.hasRemaining()) {
      raise(new PartitionId(new UUID(in.getLong(), in.getLong()), in.getInt()), in.getInt());
    }
  }

  @Override
  public byte[] split(int child, int groupCount, Set<PartitionId> moved) {
    Map<PartitionId, Integer> ofChild = new TreeMap<>(fences);
    ofChild.keySet().retainAll(moved);
    fences.keySet().removeAll(moved);
    return toBytes(ofChild);
  }

  @Override
  public void dropPartition(PartitionId partition) {
    fences.remove(partition);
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

  long heapBytes() {
    return (long) fences.size() * HeapLimit.MAP_ENTRY_BYTES;
  }
}
