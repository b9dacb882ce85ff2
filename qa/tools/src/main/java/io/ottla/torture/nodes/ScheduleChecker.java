package io.ottla.torture.nodes;

import io.ottla.torture.history.Anomaly;
import io.ottla.torture.history.Findings;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Checks that each time of one schedule is published once: as its own event, or as one of the
 * missed times that directly precede an event. Immutable.
 *
 * @param period the times of the schedule are its multiples since the epoch
 * @param requestedAt when the schedule's creation was first sent; no time is due until then
 * @param createdAt when the creation was acknowledged; all later times are due
 */
record ScheduleChecker(String name, Duration period, Instant requestedAt, Instant createdAt) {
  /**
   * An event, which stands for the time {@code scheduledAt} and for {@code missed} earlier ones.
   */
  record Event(Instant scheduledAt, long missed) {}

  /** Returns whether an event has been published for the last time up to {@code now}. */
  boolean hasCaughtUp(List<Event> events, Instant now) {
    Instant lastTime = timeUpTo(now);
    return !lastTime.isAfter(createdAt)
        || events.stream().anyMatch(event -> !event.scheduledAt().isBefore(lastTime));
  }

  /**
   * Reports the times that are repeated, lost, or not the schedule's.
   *
   * @param events all events of the schedule, in any order
   * @param dueUntil the times up to this one, inclusive, must have been published
   * @param latestClock the latest time that a majority of the clocks has shown
   */
  void verify(List<Event> events, Instant dueUntil, Instant latestClock, Findings findings) {
    Map<Instant, Integer> counts = new HashMap<>();
    for (Event event : events) {
      Instant last = event.scheduledAt();
      Instant first = last.minus(period.multipliedBy(event.missed()));
      if (!last.equals(timeUpTo(last)) || event.missed() < 0 || !first.isAfter(requestedAt)) {
        findings.add(Anomaly.PHANTOM, name + " does not have the times of " + event);
      } else if (last.isAfter(latestClock)) {
        findings.add(Anomaly.EARLY_DELIVERY, name + " has published " + event);
      } else {
        times(first, last).forEach(time -> counts.merge(time, 1, Integer::sum));
      }
    }
    counts.forEach((time, count) -> {
      if (count > 1) {
        findings.add(Anomaly.DUPLICATE, name + " has " + count + " events for " + time);
      }
    });
    times(timeUpTo(createdAt).plus(period), dueUntil)
        .filter(time -> !counts.containsKey(time))
        .forEach(time -> findings.add(Anomaly.LOST_WRITE, name + " has no event for " + time));
  }

  private Instant timeUpTo(Instant instant) {
    return Instant.ofEpochMilli(instant.toEpochMilli() / period.toMillis() * period.toMillis());
  }

  private Stream<Instant> times(Instant first, Instant last) {
    return Stream.iterate(first, time -> !time.isAfter(last), time -> time.plus(period));
  }
}
