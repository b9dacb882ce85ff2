package io.ottla.broker.append;

import io.ottla.metrics.Histogram;

/**
 * The sizes and times of the rounds of one data group. One thread adds to them; any thread may read
 * them.
 *
 * @param requests the number of shares and commands of each round
 * @param bytes the size of each round's entry
 * @param lingerNanos the time for which each round waited for more requests
 * @param commitNanos the time from each round's submission to its outcome
 */
public record RoundHistograms(
    Histogram requests, Histogram bytes, Histogram lingerNanos, Histogram commitNanos) {
  /** Creates empty histograms. */
  RoundHistograms() {
    this(
        Histogram.growing(1, 4, 7),
        Histogram.growing(256, 4, 8),
        Histogram.ofNanos(),
        Histogram.ofNanos());
  }
}
