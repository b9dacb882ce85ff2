package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.storage.segment.LeaderEpochCache;
import java.util.List;
import java.util.Optional;

/**
 * Where the events that an {@link Erasure} covers end. Later ones are ordinary events. Immutable.
 *
 * @param endOffsets the exclusive end in each partition, as fixed by the request
 * @param lastEpoch if present, the erasure instead covers the records up to this leader epoch. A
 *     restore uses this, because no node need know the end offsets of all restored partitions
 */
public record ErasureBound(
    @JsonProperty("end_offsets") List<Long> endOffsets,
    @JsonProperty("last_epoch") Optional<Integer> lastEpoch) {
  /** Covers no events. */
  static final ErasureBound NONE = ofOffsets(List.of());

  public ErasureBound {
    endOffsets = List.copyOf(endOffsets);
  }

  public static ErasureBound ofOffsets(List<Long> endOffsets) {
    return new ErasureBound(endOffsets, Optional.empty());
  }

  public static ErasureBound ofEpoch(int lastEpoch) {
    return new ErasureBound(List.of(), Optional.of(lastEpoch));
  }

  /**
   * Returns the exclusive end in a partition. It is 0 for one that was added later, and never
   * exceeds the log end offset, which an unclean recovery may have lowered.
   *
   * @param epochs those of the log, read after its end offset
   */
  public long endOffset(int partition, long logEndOffset, LeaderEpochCache epochs) {
    if (lastEpoch.isEmpty()) {
      return Math.min(logEndOffset, partition < endOffsets.size() ? endOffsets.get(partition) : 0);
    }
    return epochs.epochs().stream()
        .filter(start -> start.epoch() > lastEpoch.get())
        .mapToLong(start -> start.startOffset())
        .reduce(logEndOffset, Math::min);
  }
}
