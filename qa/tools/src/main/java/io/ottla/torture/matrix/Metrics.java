package io.ottla.torture.matrix;

import java.io.IOException;

/** A response to {@code GET /metrics}. Immutable. */
record Metrics(String text) {
  /** Returns the sum of the samples of a metric with labels, and throws if there is none. */
  double sum(String name) throws IOException {
    return text.lines()
        .filter(line -> line.startsWith(name + "{"))
        .map(line -> Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
        .reduce(Double::sum)
        .orElseThrow(() -> new IOException("there is no metric " + name));
  }
}
