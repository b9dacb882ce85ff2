package io.ottla.system.queue;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;

/**
 * One delivery of an event, as its worker saw it. Times are milliseconds of one monotonic clock.
 *
 * @param askedMs a time before the delivery; 0 if none is known, as Kafka's client fetches ahead
 * @param letGoMs the worker has the event at least until then
 * @param acceptedMs when the server confirmed an accept; {@link #UNSURE} if one was only sent; else
 *     {@link #NEVER}
 */
record Sighting(int event, int delivery, long askedMs, long gotMs, long letGoMs, long acceptedMs) {
  static final long NEVER = Long.MAX_VALUE;
  static final long UNSURE = NEVER - 1;

  Sighting acceptedAt(long ms) {
    return new Sighting(event, delivery, askedMs, gotMs, letGoMs, ms);
  }

  /**
   * Returns what is wrong with the history of events 0 to {@code events - 1}, which are all done.
   */
  static List<String> breaches(Collection<Sighting> history, int events) {
    var byEvent =
        history.stream()
            .sorted(Comparator.comparingInt(Sighting::delivery))
            .collect(Collectors.groupingBy(Sighting::event));
    List<String> breaches = new ArrayList<>();
    for (int event = 0; event < events; event++) {
      List<Sighting> seen = byEvent.getOrDefault(event, List.of());
      if (seen.stream().allMatch(one -> one.acceptedMs == NEVER)) {
        breaches.add("forgotten: " + event + " " + seen);
      }
      for (int i = 0; i < seen.size(); i++) {
        for (Sighting later : seen.subList(i + 1, seen.size())) {
          Sighting earlier = seen.get(i);
          if (later.delivery == earlier.delivery) {
            breaches.add("given twice: " + seen);
          } else if (later.askedMs > earlier.acceptedMs) {
            breaches.add("given after its accept: " + seen);
          } else if (later.gotMs < earlier.letGoMs) {
            breaches.add("given while leased: " + seen);
          }
        }
      }
    }
    return breaches;
  }
}
