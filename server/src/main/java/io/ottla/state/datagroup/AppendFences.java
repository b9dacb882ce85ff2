package io.ottla.state.datagroup;

import io.ottla.platform.memory.HeapLimit;
import io.ottla.replication.api.Entry;
import io.ottla.state.limit.UsageReport;
import io.ottla.state.partition.PartitionId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Supplier;

/**
 * The partitions that reject appends because their topic is about to be deleted. A fence ends by
 * itself, in case the node that has set it fails. Used only by the apply thread.
 *
 * <p>Invariant: jobs that are counted after a partition was fenced include every acknowledged
 * append. Only the events of an HTTP transaction pass the fence, because they are already
 * committed.
 *
 * <pre>{@code
 * (long topicId msb, lsb | int partition | long fencedAtMs) for each fenced partition
 * }</pre>
 */
final class AppendFences implements StateComponent {
  /** How long a fence lasts. This is twice the time limit for the deletion of a topic. */
  static final long DURATION_MS = 60_000;

  private static final int FENCE_BYTES = 3 * Long.BYTES + Integer.BYTES;

  /** The append time of the entry that has set each fence. */
  private final SortedMap<PartitionId, Long> fencedAtMs =
      new TreeMap<>(
          Comparator.comparing(PartitionId::topicId).thenComparingInt(PartitionId::partition));

  /** Returns whether a partition rejects the appends of an entry with the given append time. */
  boolean isFenced(PartitionId partition, long nowMs) {
    Long sinceMs = fencedAtMs.get(partition);
    return sinceMs != null && Math.abs(nowMs - sinceMs) < DURATION_MS;
  }

  CommandResult apply(DataCommand.FenceAppends command, PartitionTable partitions, Entry entry) {
    PartitionId id = new PartitionId(command.topicId(), command.partition());
    if (!partitions.contains(id)) {
      return CommandResult.NO_SUCH_PARTITION;
    }
    if (command.isFenced()) {
      fencedAtMs.put(id, entry.appendTimeMs());
    } else {
      fencedAtMs.remove(id);
    }
    return CommandResult.DONE;
  }

  @Override
  public Tag tag() {
    return Tag.APPEND_FENCES;
  }

  @Override
  public Supplier<byte[]> capture() {
    byte[] section = toBytes(fencedAtMs);
    return () -> section;
  }

  private static byte[] toBytes(Map<PartitionId, Long> fences) {
    ByteBuffer out = ByteBuffer.allocate(fences.size() * FENCE_BYTES);
    fences.forEach(
        (id, timeMs) -> {
          DataEntryCodec.writePartitionId(id.topicId(), id.partition(), out);
          out.putLong(timeMs);
        });
    return out.array();
  }

  @Override
  public void restore(byte[] section) throws IOException {
    if (section.length % FENCE_BYTES != 0) {
      throw new IOException("malformed append fences: bytes=" + section.length);
    }
    ByteBuffer in = ByteBuffer.wrap(section);
    HeapLimit.charge((long) section.length / FENCE_BYTES * HeapLimit.MAP_ENTRY_BYTES);
    while (in.hasRemaining()) {
      fencedAtMs.put(
          new PartitionId(new UUID(in.getLong(), in.getLong()), in.getInt()), in.getLong());
    }
  }

  @Override
  public byte[] split(int child, int groupCount, Set<PartitionId> moved) {
    Map<PartitionId, Long> ofChild = new TreeMap<>(fencedAtMs);
    ofChild.keySet().retainAll(moved);
    fencedAtMs.keySet().removeAll(moved);
    return toBytes(ofChild);
  }

  @Override
  public void dropPartition(PartitionId partition) {
    fencedAtMs.remove(partition);
  }

  @Override
  public void trim(PartitionId partition, long startOffset) {
    // A fence refers to no record.
  }

  @Override
  public void reportUsage(UsageReport report) {
    // The limit on partitions bounds this component.
  }

  long heapBytes() {
    return (long) fencedAtMs.size() * HeapLimit.MAP_ENTRY_BYTES;
  }
}
