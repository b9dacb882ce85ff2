package io.ottla.groups.state;

/** The position at which a group without a commit starts in a partition. Immutable. */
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
