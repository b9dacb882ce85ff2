package io.ottla.benchmarks.load;

import java.util.List;

/** Sums up the rounds of a benchmark, so that one disturbed round changes little. */
public final class Median {
  private Median() {}

  /** Returns the middle figure, the mean of the two in the middle, or NaN if there are none. */
  public static double of(List<Double> figures) {
    if (figures.isEmpty()) {
      return Double.NaN;
    }
    List<Double> sorted = figures.stream().sorted().toList();
    int middle = sorted.size() / 2;
    return sorted.size() % 2 == 1
        ? sorted.get(middle)
        : (sorted.get(middle - 1) + sorted.get(middle)) / 2;
  }
}
