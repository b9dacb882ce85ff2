package io.ottla.cluster.node.membership;

import io.ottla.cluster.node.membership.PlacementReport.Unused;
import io.ottla.cluster.node.membership.PlacementReport.Waiting;
import io.ottla.cluster.node.placement.WaitReason;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Logs each entry of the controller's {@link PlacementReport} once, after it has lasted for a few
 * seconds. Shorter waits are normal between two moves. Not thread-safe.
 */
final class PlacementLogger {
  private static final long DELAY_NANOS = Duration.ofSeconds(5).toNanos();

  private final Consumer<String> log;
  private final Map<String, Long> firstSeenNanos = new HashMap<>();
  private final Set<String> logged = new HashSet<>();

  PlacementLogger(Consumer<String> log) {
    this.log = log;
  }

  void update(PlacementReport report, long nowNanos) {
    // The key excludes the detail, whose sizes change all the time.
    Map<String, String> details = new LinkedHashMap<>();
    for (Waiting waiting : report.waiting()) {
      if (!waiting.reason().equals(WaitReason.QUEUED.code())) {
        details.put(summary(waiting), waiting.detail());
      }
    }
    for (Unused unused : report.unused()) {
      details.put(
          "node is unused: node=" + unused.node(),
          unused.detail()
              + unused.command().map("; to use the node, run `%s`"::formatted).orElse(""));
    }
    firstSeenNanos.keySet().retainAll(details.keySet());
    logged.retainAll(details.keySet());
    details.forEach((summary, detail) -> {
      long ageNanos = nowNanos - firstSeenNanos.computeIfAbsent(summary, _ -> nowNanos);
      if (ageNanos >= DELAY_NANOS && logged.add(summary)) {
        log.accept(summary + " detail=" + detail);
      }
    });
  }

  private static String summary(Waiting waiting) {
    String subject =
        waiting.cluster().isEmpty()
            ? "voter cannot be moved:"
            : "broker cannot be moved: cluster=%s broker=%s"
                .formatted(waiting.cluster().get(), waiting.broker().orElseThrow());
    return "%s node=%s reason=%s".formatted(subject, waiting.node(), waiting.reason());
  }
}
