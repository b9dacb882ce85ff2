package io.ottla.service.monitoring.history;

import java.util.Optional;

/**
 * A consumer group's progress at the end of an interval. Immutable.
 *
 * @param lag the total lag, in events
 * @param partitions the number of partitions that have a committed offset
 * @param committed the sum of those offsets
 */
public record GroupSample(long lag, long partitions, long committed) {
  /**
   * Returns the number of offsets that were committed since an earlier sample. It is unknown if the
   * group has moved backwards or has other partitions, whose first commit may be at any offset.
   */
  public Optional<Long> committedSince(GroupSample earlier) {
    return partitions == earlier.partitions && committed >= earlier.committed
        ? Optional.of(committed - earlier.committed)
        : Optional.empty();
  }
}
