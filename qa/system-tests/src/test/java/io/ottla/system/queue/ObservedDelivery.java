package io.ottla.system.queue;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;

/**
 * One delivery of an event, as observed by a worker. Times are in milliseconds on a common
 * monotonic clock.
 *
 * @param requestedMs lower bound of the delivery time; 0 if unknown, because the Kafka client
 *     prefetches
 * @param heldUntilMs time until which the worker is certain to hold the lease
 * @param acceptedMs when the server confirmed the accept; {@link #UNCONFIRMED} if an accept was
 *     sent but not confirmed; {@link #NEVER} if none was sent
 */
record ObservedDelivery(
    int event,
    int deliveryCount,
    long requestedMs,
    long receivedMs,
    long heldUntilMs,
    long acceptedMs) {
  static final long NEVER = Long.MAX_VALUE;
  static final long UNCONFIRMED = NEVER - 1;

  ObservedDelivery withAcceptedMs(long timeMs) {
    return new ObservedDelivery(event, deliveryCount, requestedMs, receivedMs, heldUntilMs, timeMs);
  }

  /**
   * Returns the violations of the delivery guarantees for events 0 to {@code eventCount - 1}, all
   * of which the queue must have completed.
   */
  static List<String> findViolations(Collection<ObservedDelivery> history, int eventCount) {
    var byEvent =
        history.stream()
            .sorted(Comparator.comparingInt(ObservedDelivery::deliveryCount))
            .collect(Collectors.groupingBy(ObservedDelivery::event));
    List<String> violations = new ArrayList<>();
    for (int event = 0; event < eventCount; event++) {
      List<ObservedDelivery> deliveries = byEvent.getOrDefault(event, List.of());
      if (deliveries.stream().allMatch(observed -> observed.acceptedMs == NEVER)) {
        violations.add("never accepted: " + event + " " + deliveries);
      }
      for (int i = 0; i < deliveries.size(); i++) {
        for (ObservedDelivery later : deliveries.subList(i + 1, deliveries.size())) {
          ObservedDelivery earlier = deliveries.get(i);
          if (later.deliveryCount == earlier.deliveryCount) {
            violations.add("duplicate delivery count: " + deliveries);
          } else if (later.requestedMs > earlier.acceptedMs) {
            violations.add("delivered after accept: " + deliveries);
          } else if (later.receivedMs < earlier.heldUntilMs) {
            violations.add("delivered while leased: " + deliveries);
          }
        }
      }
    }
    return violations;
  }
}
