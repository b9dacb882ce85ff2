package io.ottla.state.datagroup;

import io.ottla.platform.codec.BinaryCodec;
import io.ottla.platform.codec.RecordCodecs;
import io.ottla.platform.memory.HeapLimit;
import io.ottla.state.limit.UsageReport;
import io.ottla.state.partition.PartitionId;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * The progress of the erasures by key in each partition, and the number of rewrites and erased
 * offsets that they have caused. Modified only by the apply thread; any thread may read it.
 *
 * <p>Invariant: an erasure's count grows only in the command that removes the records, which takes
 * effect once. Counts are therefore exact, whichever leaders have done the work.
 */
public final class DataGroupErasures extends PartitionValues<DataGroupErasures.PartitionState>
    implements StateComponent {
  private static final BinaryCodec<Map<PartitionId, PartitionState>> SECTION =
      RecordCodecs.mapOf(PartitionId.class, PartitionState.class);

  record PartitionState(
      long erasureCount, ErasedOffsets erased, Map<UUID, ErasureProgress> progress) {
    static final PartitionState EMPTY = new PartitionState(0, ErasedOffsets.NONE, Map.of());

    PartitionState {
      progress = Map.copyOf(progress);
    }

    PartitionState with(ErasedOffsets newErased) {
      return new PartitionState(erasureCount, newErased, progress);
    }
  }

  DataGroupErasures() {
    super(SECTION);
  }

  private PartitionState stateOf(PartitionId partition) {
    return values.getOrDefault(partition, PartitionState.EMPTY);
  }

  /** See {@code PartitionReader.erasureCount}. */
  long erasureCount(PartitionId partition) {
    return stateOf(partition).erasureCount();
  }

  /** Returns the lowest offset that may be read; see {@link ErasureProgress#hiddenBelow}. */
  long readableFrom(PartitionId partition) {
    long offset = 0;
    for (ErasureProgress progress : stateOf(partition).progress().values()) {
      offset = Math.max(offset, progress.readableFrom());
    }
    return offset;
  }

  /** See {@link ErasedOffsets#countFrom}. */
  long countErasedFrom(PartitionId partition, long offset) {
    return stateOf(partition).erased().countFrom(offset);
  }

  /** Returns the progress of an erasure, which is {@link ErasureProgress#NONE} if it has none. */
  public ErasureProgress progress(PartitionId partition, UUID erasureId) {
    return stateOf(partition).progress().getOrDefault(erasureId, ErasureProgress.NONE);
  }

  /** Returns the ids of the erasures that have progress in any partition. */
  public Set<UUID> erasureIds() {
    return values.values().stream()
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
    values.forEach((partition, state) -> {
      Map<UUID, ErasureProgress> progress = new HashMap<>(state.progress());
      if (progress.keySet().removeIf(ids::contains)) {
        put(partition, state.erasureCount(), progress);
      }
    });
    return CommandResult.DONE;
  }

  private void put(PartitionId partition, long erasureCount, Map<UUID, ErasureProgress> progress) {
    var state = new PartitionState(erasureCount, stateOf(partition).erased(), progress);
    if (state.equals(PartitionState.EMPTY)) {
      values.remove(partition);
    } else {
      values.put(partition, state);
    }
  }

  @Override
  public Tag tag() {
    return Tag.ERASURES;
  }

  @Override
  long heapBytes(PartitionState state) {
    return (1L + state.erased().groups().size() + state.progress().size())
        * HeapLimit.MAP_ENTRY_BYTES;
  }

  @Override
  public void trim(PartitionId partition, long startOffset) {
    values.computeIfPresent(
        partition, (_, state) -> state.with(state.erased().trimmedTo(startOffset)));
  }

  @Override
  public void erase(PartitionId partition, long[] offsets) {
    PartitionState state = stateOf(partition);
    values.put(partition, state.with(state.erased().plus(offsets[0], offsets.length)));
  }

  @Override
  public void reportUsage(UsageReport report) {
    // The metadata's limit on erasures includes their progress, and that on partitions the rest.
  }
}
