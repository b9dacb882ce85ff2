package io.ottla.state.queue;

/**
 * A range of consecutive events in one partition that have the same delivery state. Immutable.
 *
 * @param first the first offset, inclusive
 * @param end the end offset, exclusive
 * @param deliveries the number of deliveries since the events were published or redriven
 * @param dueMs when the events become available for delivery or redelivery, on the {@link
 *     QueueTable} clock
 * @param lease the lease that holds the events, or 0 if they are not leased
 * @param isLastAttempt whether the events are dead-lettered if the current delivery fails
 * @param reason why the events were dead-lettered; empty for all other events
 */
public record DeliveryRange(
    long first,
    long end,
    int deliveries,
    long dueMs,
    long lease,
    boolean isLastAttempt,
    String reason) {
  static DeliveryRange unleased(long first, long end, int deliveries, long dueMs) {
    return new DeliveryRange(first, end, deliveries, dueMs, 0, false, "");
  }

  public long count() {
    return end - first;
  }

  /** Returns the intersection of this range with {@code [from, to)}. */
  DeliveryRange slice(long from, long to) {
    return new DeliveryRange(
        Math.max(first, from), Math.min(end, to), deliveries, dueMs, lease, isLastAttempt, reason);
  }
}
