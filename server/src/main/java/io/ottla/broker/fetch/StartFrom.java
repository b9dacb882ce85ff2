package io.ottla.broker.fetch;

/** The place where reading starts, for example when there is no committed offset. */
public sealed interface StartFrom {
  /** The oldest record that still exists. */
  record Earliest() implements StartFrom {}

  /** The next record to be appended. */
  record Latest() implements StartFrom {}

  /** The first record whose timestamp is at or after this one, in milliseconds since the epoch. */
  record At(long timestampMs) implements StartFrom {}
}
