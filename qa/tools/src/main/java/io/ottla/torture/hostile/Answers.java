package io.ottla.torture.hostile;

import io.ottla.torture.history.Anomaly;
import io.ottla.torture.history.Findings;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The answers that hostile clients got. A server may refuse them with a {@code 4xx}, or with a
 * refusal that is no failure of its own. Any other {@code 5xx} is a finding. Thread-safe.
 */
final class Answers {
  private static final Set<String> REFUSALS =
      Set.of(
          "coordinator_changed",
          "disk_full",
          "http_version_not_supported",
          "no_leader",
          "not_committed",
          "not_ready",
          "overloaded",
          "unsupported_transfer_encoding");

  private final Findings findings;
  private final Map<String, Integer> counts = new TreeMap<>();

  Answers(Findings findings) {
    this.findings = findings;
  }

  void add(String abuse, Answer answer) {
    synchronized (counts) {
      counts.merge(answer.title(), 1, Integer::sum);
    }
    if (answer.status() / 100 == 5 && !REFUSALS.contains(answer.code())) {
      findings.add(Anomaly.UNEXPECTED_ANSWER, abuse + " was answered with " + answer.text());
    }
  }

  /** Returns the number of answers by title. */
  Map<String, Integer> counts() {
    synchronized (counts) {
      return new TreeMap<>(counts);
    }
  }
}
