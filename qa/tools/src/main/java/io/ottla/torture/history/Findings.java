package io.ottla.torture.history;

import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * The anomalies found in a run: a count for each kind, and details of the first 20 of each.
 * Thread-safe.
 */
public final class Findings {
  private static final int MAX_DETAILS_PER_KIND = 20;

  private final Map<Anomaly, Integer> counts = new EnumMap<>(Anomaly.class);
  private final Map<Anomaly, List<String>> details = new EnumMap<>(Anomaly.class);

  /** Records an anomaly with the current time, for correlation with the server logs. */
  public void add(Anomaly kind, String detail) {
    store(kind, detail + " (at " + Instant.now() + ")");
  }

  private synchronized void store(Anomaly kind, String detail) {
    int count = counts.merge(kind, 1, Integer::sum);
    if (count <= MAX_DETAILS_PER_KIND) {
      details.computeIfAbsent(kind, _ -> new ArrayList<>()).add(detail);
    }
  }

  public synchronized boolean isEmpty() {
    return counts.isEmpty();
  }

  /** Returns the number of anomalies by kind, omitting kinds that did not occur. */
  public synchronized Map<Anomaly, Integer> counts() {
    return Map.copyOf(counts);
  }

  /** Returns the report lines: the retained details of each kind, and the number omitted. */
  public synchronized List<String> lines() {
    List<String> lines = new ArrayList<>();
    counts.forEach((kind, count) -> {
      for (String detail : details.get(kind)) {
        lines.add(kind.title() + ": " + detail);
      }
      if (count > MAX_DETAILS_PER_KIND) {
        lines.add(kind.title() + ": " + (count - MAX_DETAILS_PER_KIND) + " more");
      }
    });
    return lines;
  }
}
