package io.ottla.state.queue;

/**
 * Neighbouring events of one partition that are in the same state. Immutable.
 *
 * @param end the offset behind the last event
 * @param deliveries how often they were given since they were new or redriven
 * @param dueMs when they may be given (again), by the clock of their {@link QueueTable}
 * @param lease the lease that they were last given to; 0 if they are not in work
 * @param isLast whether they die if this delivery fails
 * @param reason why they are dead; otherwise empty
 */
public record DeliveryRange(
    long first, long end, int deliveries, long dueMs, long lease, boolean isLast, String reason) {
  static DeliveryRange idle(long first, long end, int deliveries, long dueMs) {
    return new DeliveryRange(first, end, deliveries, dueMs, 0, false, "");
  }

  public long count() {
    return end - first;
  }

  /** Returns the events of this run that lie in {@code [from, to)}. */
  DeliveryRange part(long from, long to) {
    return new DeliveryRange(
        Math.max(first, from), Math.min(end, to), deliveries, dueMs, lease, isLast, reason);
  }
}
