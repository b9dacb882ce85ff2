package io.ottla.state.datagroup;

import io.ottla.platform.memory.HeapLimit;
import io.ottla.state.limit.UsageReport;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.producer.CorruptEntryException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * The progress of the erasures by key in each partition, and the number of rewrites that they have
 * caused. Modified only by the apply thread; any thread may read it.
 *
 * <pre>{@code
 * (long topicId msb, lsb | int partition | long erasureCount | ErasureProgress by erasure id)
 * for each partition
 * }</pre>
 *
 * <p>Invariant: an erasure's count grows only in the command that removes the records, which takes
 * effect once. Counts are therefore exact, whichever leaders have done the work.
 */
public final class DataGroupErasures implements StateComponent {
  private static final int PARTITION_BYTES = 3 * Long.BYTES + Integer.BYTES;

  private final ConcurrentSkipListMap<PartitionId, PartitionState> states =
      new ConcurrentSkipListMap<>(
          Comparator.comparing(PartitionId::topicId).thenComparingInt(PartitionId::partition));

  private record PartitionState(
      long erasureCount, Map<UUID, ErasureProgress> progress, long readableFrom) {
    static final PartitionState EMPTY = new PartitionState(0, Map.of());

    PartitionState(long erasureCount, Map<UUID, ErasureProgress> progress) {
      this(
          erasureCount,
          progress,
          progress.values().stream().mapToLong(ErasureProgress::readableFrom).max().orElse(0));
    }
  }

  DataGroupErasures() {}

  private PartitionState stateOf(PartitionId partition) {
    return states.getOrDefault(partition, PartitionState.EMPTY);
  }

  /** See {@link PartitionReader#erasureCount}. */
  long erasureCount(PartitionId partition) {
    return stateOf(partition).erasureCount();
  }

  /** Returns the lowest offset that may be read; see {@link ErasureProgress#hiddenBelow}. */
  long readableFrom(PartitionId partition) {
    return stateOf(partition).readableFrom();
  }

  /** Returns the progress of an erasure, which is {@link ErasureProgress#NONE} if it has none. */
  public ErasureProgress progress(PartitionId partition, UUID erasureId) {
    return stateOf(partition).progress().getOrDefault(erasureId, ErasureProgress.NONE);
  }

  /** Returns the ids of the erasures that have progress in any partition. */
  public Set<UUID> erasureIds() {
    return states.values().stream()
        .flatMap(state -> state.progress().keySet().stream())
        .collect(Collectors.toSet());
  }

  /**
   * Adds a step of some erasures.
   *
   * @param isRewrite whether the step has removed records, which readers can no longer read
   */
  void advance(PartitionId partition, Map<UUID, ErasureProgress> step, boolean isRewrite) {
    PartitionState state = stateOf(partition);
    Map<UUID, ErasureProgress> progress = new HashMap<>(state.progress());
    step.forEach((id, added) -> progress.merge(id, added, ErasureProgress::plus));
    put(partition, state.erasureCount() + (isRewrite ? 1 : 0), progress);
  }

  CommandResult apply(DataCommand.ForgetErasures forget) {
    Set<UUID> ids = Set.copyOf(forget.erasureIds());
    states.forEach(
        (partition, state) -> {
          Map<UUID, ErasureProgress> progress = new HashMap<>(state.progress());
          if (progress.keySet().removeIf(ids::contains)) {
            put(partition, state.erasureCount(), progress);
          }
        });
    return CommandResult.DONE;
  }

  private void put(PartitionId partition, long erasureCount, Map<UUID, ErasureProgress> progress) {
    var state = new PartitionState(erasureCount, Map.copyOf(progress));
    if (state.equals(PartitionState.EMPTY)) {
      states.remove(partition);
    } else {
      states.put(partition, state);
    }
  }

  @Override
  public Tag tag() {
    return Tag.ERASURES;
  }

  @Override
  public Supplier<byte[]> capture() {
    Map<PartitionId, PartitionState> snapshot = new TreeMap<>(states);
    return () -> toBytes(snapshot);
  }

  private static byte[] toBytes(Map<PartitionId, PartitionState> sorted) {
    ByteBuffer out =
        ByteBuffer.allocate(
            sorted.values().stream()
                .mapToInt(state -> PARTITION_BYTES + ErasureProgress.sizeBytes(state.progress()))
                .sum());
    sorted.forEach(
        (id, state) -> {
          DataEntryCodec.writePartitionId(id.topicId(), id.partition(), out);
          ErasureProgress.write(state.progress(), out.putLong(state.erasureCount()));
        });
    return out.array();
  }

  @Override
  public void restore(byte[] section) throws IOException {
    ByteBuffer in = ByteBuffer.wrap(section);
    while (in.hasRemaining()) {
      if (in.remaining() < PARTITION_BYTES + Integer.BYTES) {
        throw new CorruptEntryException("malformed erasures: positionBytes=" + in.position());
      }
      var id = new PartitionId(new UUID(in.getLong(), in.getLong()), in.getInt());
      var state = new PartitionState(in.getLong(), ErasureProgress.read(in));
      HeapLimit.charge(heapBytes(state));
      states.put(id, state);
    }
  }

  @Override
  public byte[] split(int child, int groupCount, Set<PartitionId> moved) {
    Map<PartitionId, PartitionState> ofChild = new TreeMap<>(states);
    ofChild.keySet().retainAll(moved);
    states.keySet().removeAll(moved);
    return toBytes(ofChild);
  }

  @Override
  public void dropPartition(PartitionId partition) {
    states.remove(partition);
  }

  @Override
  public void trim(PartitionId partition, long startOffset) {
    // An erasure continues at the log start offset if that is higher than its progress.
  }

  @Override
  public void erase(PartitionId partition, long[] offsets) {
    // There is no state for single records.
  }

  @Override
  public void reportUsage(UsageReport report) {
    // The metadata's limit on erasures includes their progress.
  }

  long heapBytes() {
    return states.values().stream().mapToLong(DataGroupErasures::heapBytes).sum();
  }

  private static long heapBytes(PartitionState state) {
    return (1L + state.progress().size()) * HeapLimit.MAP_ENTRY_BYTES;
  }
}
