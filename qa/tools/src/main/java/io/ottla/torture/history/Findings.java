package io.ottla.torture.history;

import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/** The anomalies of a run: the number of each kind, and the first ones in words. Thread-safe. */
public final class Findings {
  private static final int KEPT_PER_KIND = 20;

  private final Map<Anomaly, Integer> counts = new EnumMap<>(Anomaly.class);
  private final Map<Anomaly, List<String>> details = new EnumMap<>(Anomaly.class);

  /** Adds an anomaly with the present time, by which it can be found in the servers' logs. */
  public void add(Anomaly kind, String detail) {
    keep(kind, detail + " (at " + Instant.now() + ")");
  }

  private synchronized void keep(Anomaly kind, String detail) {
    int count = counts.merge(kind, 1, Integer::sum);
    if (count <= KEPT_PER_KIND) {
      details.computeIfAbsent(kind, _ -> new ArrayList<>()).add(detail);
    }
  }

  public synchronized boolean isEmpty() {
    return counts.isEmpty();
  }

  /** Returns the number of anomalies by kind, without the kinds that did not occur. */
  public synchronized Map<Anomaly, Integer> counts() {
    return Map.copyOf(counts);
  }

  /** Returns a line for each of the first anomalies of every kind. */
  public synchronized List<String> lines() {
    List<String> lines = new ArrayList<>();
    counts.forEach(
        (kind, count) -> {
          for (String detail : details.get(kind)) {
            lines.add(kind.title() + ": " + detail);
          }
          if (count > KEPT_PER_KIND) {
            lines.add(kind.title() + ": " + (count - KEPT_PER_KIND) + " more");
          }
        });
    return lines;
  }
}
