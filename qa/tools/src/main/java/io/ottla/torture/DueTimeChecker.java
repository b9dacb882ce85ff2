package io.ottla.torture;

import io.ottla.torture.history.Anomaly;
import io.ottla.torture.history.Findings;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Checks that jobs are never early, and not late, by the clock of the torture process. A job is
 * late only if a take has found nothing well after its due time, so a slow machine causes no
 * finding. Not thread-safe.
 */
final class DueTimeChecker {
  /** How far the median of correct clocks may be from the true time. */
  static final Duration CLOCK_TOLERANCE = Duration.ofSeconds(1);

  /** How long a job may be unavailable, for example during an election. */
  static final Duration MAX_LATENESS = Duration.ofSeconds(10);

  private final Findings findings;
  private final Map<String, Due> pending = new LinkedHashMap<>();
  private int checkedCount;

  /** A due time that depends on when the server handled a request is known only within bounds. */
  private record Due(Instant earliest, Instant latest) {}

  DueTimeChecker(Findings findings) {
    this.findings = findings;
  }

  /** Expects one delivery of a job, which is due between the two times. */
  void expect(String job, Instant earliest, Instant latest) {
    pending.put(job, new Due(earliest, latest));
  }

  /** Allows for a time in which the deployment could not deliver jobs. */
  void onAvailable(Instant now) {
    pending.replaceAll((_, due) -> due.latest().isAfter(now) ? due : new Due(due.earliest(), now));
  }

  void onDelivery(String job, Instant receivedAt) {
    Due due = pending.remove(job);
    if (due == null) {
      return; // An acknowledgement may have been slower than its lease.
    }
    checkedCount++;
    if (receivedAt.plus(CLOCK_TOLERANCE).isBefore(due.earliest())) {
      findings.add(
          Anomaly.EARLY_DELIVERY,
          "%s was due at %s, and delivered at %s".formatted(job, due.earliest(), receivedAt));
    }
  }

  void onEmptyTake(Instant sentAt) {
    for (var job : Map.copyOf(pending).entrySet()) {
      Instant dueAt = job.getValue().latest();
      if (sentAt.isAfter(dueAt.plus(MAX_LATENESS))) {
        pending.remove(job.getKey());
        findings.add(
            Anomaly.LATE_DELIVERY,
            "%s was due at %s, and not delivered at %s".formatted(job.getKey(), dueAt, sentAt));
      }
    }
  }

  /** Returns whether a job that is due before the given time has yet to be delivered. */
  boolean expectsDeliveryBefore(Instant time) {
    return pending.values().stream().anyMatch(due -> due.earliest().isBefore(time));
  }

  /** Returns the number of deliveries whose time was checked. */
  int checkedCount() {
    return checkedCount;
  }
}
