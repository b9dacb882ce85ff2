package io.ottla.state.group.model;

/**
 * The initial read position in a partition, for example for a group without a committed offset.
 * Immutable.
 */
public sealed interface StartFrom {
  /** Starts at the oldest retained event. */
  record Earliest() implements StartFrom {}

  /** Starts at the end of the partition, after the last event. */
  record Latest() implements StartFrom {}

  /**
   * Starts at the first event with a timestamp at or after {@code timestampMs}, in epoch
   * milliseconds.
   */
  record At(long timestampMs) implements StartFrom {}

  StartFrom EARLIEST = new Earliest();
  StartFrom LATEST = new Latest();
}
