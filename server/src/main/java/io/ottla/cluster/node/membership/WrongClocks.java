package io.ottla.cluster.node.membership;

import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * The reachable nodes whose wall clocks differ from the median. One thread updates them, and any
 * thread may read them.
 */
final class WrongClocks {
  private static final long MAX_ERROR_MS = 10_000;

  private final Consumer<String> log;
  private volatile SortedMap<Integer, String> descriptionsByNode = new TreeMap<>();

  WrongClocks(Consumer<String> log) {
    this.log = log;
  }

  /**
   * Compares the clocks, which are in epoch milliseconds, and logs those that have become wrong.
   */
  void update(Map<Integer, Long> clocksMsByNode, long medianMs) {
    SortedMap<Integer, String> wrong = new TreeMap<>();
    clocksMsByNode.forEach((node, clockMs) -> {
      if (Math.abs(clockMs - medianMs) > MAX_ERROR_MS) {
        wrong.put(node, describe(node, clockMs - medianMs));
      }
    });
    wrong.forEach((node, description) -> {
      if (!descriptionsByNode.containsKey(node)) {
        log.accept(description);
      }
    });
    descriptionsByNode = wrong;
  }

  /** Returns a sentence for each wrong clock, by node id. */
  List<String> describe() {
    return List.copyOf(descriptionsByNode.values());
  }

  private static String describe(int node, long aheadMs) {
    return "the clock of node %d is %d s %s the other nodes: restore its time synchronization"
        .formatted(node, Math.round(Math.abs(aheadMs) / 1e3), aheadMs > 0 ? "ahead of" : "behind");
  }
}
