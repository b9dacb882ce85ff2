package io.ottla.benchmarks.nodes;

import io.ottla.benchmarks.load.Median;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** The measurements of all rounds, and how their medians compare. Thread-safe. */
final class NodesScores {
  /** Below this part of the rate or of throttled periods, something else held the nodes back. */
  private static final double COUNTS_FROM = 0.9;

  private final List<NodesFigures> all = new CopyOnWriteArrayList<>();

  /**
   * @param reached the part of the wanted rate while the work was counted
   * @param busiestMicros the highest processor time of any node, per event
   * @param heldRate events per second with the nodes held; NaN if they cannot be held
   * @param throttled the part of all periods in which the held nodes had to wait
   */
  record NodesFigures(
      int nodes,
      String protocol,
      double reached,
      double busiestMicros,
      double heldRate,
      double throttled) {}

  void add(NodesFigures figures) {
    all.add(figures);
  }

  /** Returns the median of the rounds that reached their rate, or NaN. */
  private double busiestMicros(int nodes, String protocol) {
    return Median.of(
        rounds(nodes, protocol).stream()
            .filter(round -> round.reached() >= COUNTS_FROM)
            .map(NodesFigures::busiestMicros)
            .toList());
  }

  /** Returns the median of the rounds in which the limit held the nodes back, or NaN. */
  private double heldRate(int nodes, String protocol) {
    return Median.of(
        rounds(nodes, protocol).stream()
            .filter(round -> round.throttled() >= COUNTS_FROM)
            .map(NodesFigures::heldRate)
            .toList());
  }

  /** Returns the work per event of the busiest node, as a part of that with {@code base} nodes. */
  double workRatio(int nodes, int base, String protocol) {
    return busiestMicros(nodes, protocol) / busiestMicros(base, protocol);
  }

  /** Returns the rate per held node, as a part of that with {@code base} nodes. */
  double ofLinear(int nodes, int base, String protocol) {
    return (heldRate(nodes, protocol) / nodes) / (heldRate(base, protocol) / base);
  }

  /** Prints the medians, each beside its ratio to that of the first number of nodes. */
  void print(List<Integer> counts) {
    int base = counts.getFirst();
    System.out.printf(
        "%nMedians. A round counts from %.0f %% of its rate, or of throttled periods.%n",
        100 * COUNTS_FROM);
    System.out.println("nodes protocol  busiest us/event  ratio  held events/s  of linear");
    for (String protocol : all.stream().map(NodesFigures::protocol).distinct().toList()) {
      for (int nodes : counts) {
        System.out.printf(
            "%5d %-8s %17.1f %6.2f %,14.0f %10.2f%n",
            nodes,
            protocol,
            busiestMicros(nodes, protocol),
            workRatio(nodes, base, protocol),
            heldRate(nodes, protocol),
            ofLinear(nodes, base, protocol));
      }
    }
  }

  private List<NodesFigures> rounds(int nodes, String protocol) {
    return all.stream()
        .filter(round -> round.nodes() == nodes && round.protocol().equals(protocol))
        .toList();
  }
}
