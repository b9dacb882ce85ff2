package io.ottla.state.queue;

import io.ottla.platform.codec.Kind;

/** A change to a {@link Throttle}. Applying one twice is harmless. Requires feature level 2. */
public sealed interface ThrottleCommand extends QueueCommand {
  /**
   * Suspends deliveries, in place of any earlier hold.
   *
   * @param endMs the hold's end in the queue's definition, which identifies it; 0 for none
   * @param delayMs its remainder, from now
   */
  @Kind(17)
  record Hold(long endMs, long delayMs) implements ThrottleCommand {}

  /** Ends the partition's turn, if it holds one before the next. */
  @Kind(18)
  record EndTurn(Turn next) implements ThrottleCommand {}

  /**
   * Begins a turn, unless the partition knows a later one. If it already holds this one, only the
   * count is updated.
   *
   * @param untilDeliveryNanos the predecessor's {@link ThrottleStatus#untilDeliveryNanos}
   * @param inFlightElsewhere the jobs in flight in the other partitions, counted after their turns
   */
  @Kind(19)
  record BeginTurn(Turn turn, long untilDeliveryNanos, long inFlightElsewhere)
      implements ThrottleCommand {}
}
