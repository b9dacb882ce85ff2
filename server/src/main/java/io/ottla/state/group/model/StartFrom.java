package io.ottla.state.group.model;

/**
 * The position at which reading starts in a partition, as for a group without a commit. Immutable.
 */
public sealed interface StartFrom {
  /** The first event that still exists. */
  record Earliest() implements StartFrom {}

  /** The end, behind the last event. */
  record Latest() implements StartFrom {}

  /** The first event whose timestamp, milliseconds since the epoch, is this one or later. */
  record At(long timestampMs) implements StartFrom {}

  StartFrom EARLIEST = new Earliest();
  StartFrom LATEST = new Latest();
}
