package io.ottla.benchmarks.load;

import java.util.List;

/** Aggregates benchmark rounds by their median, which is robust against a single outlier. */
public final class Median {
  private Median() {}

  /**
   * Returns the median, or NaN for an empty list. For an even count, it is the mean of the two
   * middle values.
   */
  public static double of(List<Double> values) {
    if (values.isEmpty()) {
      return Double.NaN;
    }
    List<Double> sorted = values.stream().sorted().toList();
    int middle = sorted.size() / 2;
    return sorted.size() % 2 == 1
        ? sorted.get(middle)
        : (sorted.get(middle - 1) + sorted.get(middle)) / 2;
  }
}
