package io.ottla.platform.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.metrics.Histogram.Snapshot;
import java.util.Arrays;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class HistogramTest {
  @Test
  void aBoundBelongsToItsOwnCount() {
    Histogram histogram = Histogram.growing(10, 10, 3);

    LongStream.of(0, 10, 11, 100, 1_000, 1_001, 50_000).forEach(histogram::add);

    Snapshot seen = histogram.snapshot();
    assertThat(seen.bounds()).containsExactly(10, 100, 1_000);
    assertThat(seen.counts()).containsExactly(2, 2, 1, 2);
    assertThat(seen.sum()).isEqualTo(52_122);
  }

  @Test
  void timesHaveBoundsFromATenthOfAMillisecondToHalfAMinute() {
    long[] bounds = Histogram.ofNanos().snapshot().bounds();

    assertThat(bounds).isSorted().startsWith(100_000).endsWith(30_000_000_000L);
  }

  @Test
  void noValueOfConcurrentThreadsIsLost() {
    Histogram histogram = Histogram.growing(1, 2, 10);
    int threads = 8;
    int values = 10_000;

    try (ExecutorService all = Executors.newFixedThreadPool(threads)) {
      for (int thread = 0; thread < threads; thread++) {
        all.execute(() -> LongStream.range(0, values).forEach(histogram::add));
      }
    }

    Snapshot seen = histogram.snapshot();
    assertThat(Arrays.stream(seen.counts()).sum()).isEqualTo((long) threads * values);
    assertThat(seen.sum()).isEqualTo((long) threads * values * (values - 1) / 2);
  }
}
