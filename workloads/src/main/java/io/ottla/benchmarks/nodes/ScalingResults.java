package io.ottla.benchmarks.nodes;

import io.ottla.benchmarks.load.Median;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Collects the measurements of all rounds and compares their medians across node counts.
 * Thread-safe.
 */
final class ScalingResults {
  /**
   * Minimum fraction of the target rate, or of throttled periods, for a round to be valid. Below
   * it, the bottleneck was elsewhere.
   */
  private static final double MIN_VALID_FRACTION = 0.9;

  private final List<Measurement> measurements = new CopyOnWriteArrayList<>();

  /**
   * The result of one round for one node count and protocol.
   *
   * @param rateFraction fraction of the target rate achieved while CPU time was measured
   * @param busiestMicros CPU time per event of the busiest node
   * @param cappedRate events per second under the CPU limit, or NaN if CPU limits are not supported
   * @param throttledFraction fraction of scheduler periods in which the nodes were throttled
   */
  record Measurement(
      int nodes,
      String protocol,
      double rateFraction,
      double busiestMicros,
      double cappedRate,
      double throttledFraction) {}

  void add(Measurement measurement) {
    measurements.add(measurement);
  }

  /** Returns the median over the rounds that reached the target rate, or NaN if none did. */
  private double busiestMicros(int nodes, String protocol) {
    return Median.of(
        rounds(nodes, protocol).stream()
            .filter(round -> round.rateFraction() >= MIN_VALID_FRACTION)
            .map(Measurement::busiestMicros)
            .toList());
  }

  /** Returns the median over the rounds that were bound by the CPU limit, or NaN if none was. */
  private double cappedRate(int nodes, String protocol) {
    return Median.of(
        rounds(nodes, protocol).stream()
            .filter(round -> round.throttledFraction() >= MIN_VALID_FRACTION)
            .map(Measurement::cappedRate)
            .toList());
  }

  /**
   * Returns the busiest node's CPU time per event, relative to a deployment of {@code baseline}
   * nodes.
   */
  double cpuRatio(int nodes, int baseline, String protocol) {
    return busiestMicros(nodes, protocol) / busiestMicros(baseline, protocol);
  }

  /**
   * Returns the per-node throughput under the CPU limit, relative to a deployment of {@code
   * baseline} nodes. Linear scaling yields 1.
   */
  double scalingEfficiency(int nodes, int baseline, String protocol) {
    return (cappedRate(nodes, protocol) / nodes) / (cappedRate(baseline, protocol) / baseline);
  }

  /** Prints the medians and their ratios to those of the first node count. */
  void print(List<Integer> nodeCounts) {
    int baseline = nodeCounts.getFirst();
    System.out.printf(
        "%nMedians of the rounds with at least %.0f %% of the target rate, or of periods"
            + " throttled.%n",
        100 * MIN_VALID_FRACTION);
    System.out.println("nodes protocol  busiest us/event  ratio    capped ev/s  of linear");
    for (String protocol : measurements.stream().map(Measurement::protocol).distinct().toList()) {
      for (int nodes : nodeCounts) {
        System.out.printf(
            "%5d %-8s %17.1f %6.2f %,14.0f %10.2f%n",
            nodes,
            protocol,
            busiestMicros(nodes, protocol),
            cpuRatio(nodes, baseline, protocol),
            cappedRate(nodes, protocol),
            scalingEfficiency(nodes, baseline, protocol));
      }
    }
  }

  private List<Measurement> rounds(int nodes, String protocol) {
    return measurements.stream()
        .filter(round -> round.nodes() == nodes && round.protocol().equals(protocol))
        .toList();
  }
}
