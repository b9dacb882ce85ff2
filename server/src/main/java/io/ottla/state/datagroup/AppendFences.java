package io.ottla.state.datagroup;

import io.ottla.platform.codec.BinaryCodec;
import io.ottla.platform.codec.CorruptEntryException;
import io.ottla.platform.codec.RecordCodecs;
import io.ottla.platform.memory.HeapLimit;
import io.ottla.replication.api.Entry;
import io.ottla.state.datagroup.DataCommand.FenceAppends;
import io.ottla.state.limit.UsageReport;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.transaction.TransactionOutbox.TransactionPart;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Supplier;

/**
 * The topics that reject appends because they are about to be deleted. A fence ends by itself, in
 * case the node that has set it fails. Modified only by the apply thread; any thread may read it.
 *
 * <p>Invariant: once all data groups have fenced a topic and delivered their outboxes, its end
 * offsets cover every acknowledged event. The events of a committed HTTP transaction pass the fence
 * of their partition, so its coordinator applies the fence to the commit.
 */
final class AppendFences implements StateComponent {
  private static final BinaryCodec<Map<UUID, Long>> SECTION =
      RecordCodecs.mapOf(UUID.class, Long.class);

  /** The append time of the entry that has set each fence, by topic id. */
  private final SortedMap<UUID, Long> fencedAtMs = new ConcurrentSkipListMap<>();

  /** Returns whether a topic rejects the appends of an entry with the given append time. */
  boolean isFenced(UUID topicId, long nowMs) {
    Long sinceMs = fencedAtMs.get(topicId);
    return sinceMs != null && Math.abs(nowMs - sinceMs) < FenceAppends.DURATION_MS;
  }

  /** Returns whether a transaction appends to a fenced topic. */
  boolean isAnyFenced(List<TransactionPart> parts, long nowMs) {
    return !fencedAtMs.isEmpty() && parts.stream().anyMatch(part -> isFenced(part, nowMs));
  }

  private boolean isFenced(TransactionPart part, long nowMs) {
    try {
      return DataEntryCodec.decode(part.commands()).stream()
          .anyMatch(command ->
              command instanceof DataCommand.Append append && isFenced(append.topicId(), nowMs));
    } catch (CorruptEntryException e) {
      return false; // The group that applies the part reports this.
    }
  }

  /** Also removes the fences that have ended. */
  CommandResult apply(FenceAppends command, Entry entry) {
    fencedAtMs.keySet().removeIf(topicId -> !isFenced(topicId, entry.appendTimeMs()));
    if (command.isFenced()) {
      fencedAtMs.put(command.topicId(), entry.appendTimeMs());
    } else {
      fencedAtMs.remove(command.topicId());
    }
    return CommandResult.DONE;
  }

  @Override
  public Tag tag() {
    return Tag.APPEND_FENCES;
  }

  @Override
  public Supplier<byte[]> capture() {
    byte[] section = SECTION.encode(fencedAtMs);
    return () -> section;
  }

  @Override
  public void restore(byte[] section) throws IOException {
    if (section.length > 0) {
      fencedAtMs.putAll(SECTION.decode(ByteBuffer.wrap(section)));
    }
  }

  @Override
  public byte[] split(int child, int groupCount, Set<PartitionId> moved) {
    return SECTION.encode(fencedAtMs);
  }

  @Override
  public void dropPartition(PartitionId partition) {
    // A node that has yet to learn of the deletion may still propose a transaction.
  }

  @Override
  public void trim(PartitionId partition, long startOffset) {
    // A fence refers to no record.
  }

  @Override
  public void erase(PartitionId partition, long[] offsets) {
    // A fence refers to no record.
  }

  @Override
  public void reportUsage(UsageReport report) {
    // This component has only the deletions of one minute.
  }

  long heapBytes() {
    return (long) fencedAtMs.size() * HeapLimit.MAP_ENTRY_BYTES;
  }
}
