package io.ottla.torture.hostile;

import io.ottla.torture.history.Anomaly;
import io.ottla.torture.history.Findings;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Counts and checks the responses to hostile clients. The server may reject a request with a {@code
 * 4xx}, or with a {@code 5xx} whose code does not indicate an internal failure. Any other {@code
 * 5xx} is an anomaly. Thread-safe.
 */
final class ResponseTally {
  private static final Set<String> ALLOWED_5XX_CODES =
      Set.of(
          "coordinator_changed",
          "disk_full",
          "http_version_not_supported",
          "no_leader",
          "node_call_failed",
          "not_committed",
          "not_ready",
          "overloaded",
          "unsupported_transfer_encoding");

  private final Findings findings;
  private final Map<String, Integer> counts = new TreeMap<>();

  ResponseTally(Findings findings) {
    this.findings = findings;
  }

  void add(String abuse, ResponseSummary response) {
    synchronized (counts) {
      counts.merge(response.title(), 1, Integer::sum);
    }
    if (response.status() / 100 == 5 && !ALLOWED_5XX_CODES.contains(response.code())) {
      findings.add(
          Anomaly.UNEXPECTED_RESPONSE, "unexpected response to " + abuse + ": " + response.text());
    }
  }

  /** Returns the number of responses by status and error code. */
  Map<String, Integer> counts() {
    synchronized (counts) {
      return new TreeMap<>(counts);
    }
  }
}
