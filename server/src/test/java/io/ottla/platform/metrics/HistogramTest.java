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
  void bucketUpperBoundIsInclusive() {
    Histogram histogram = Histogram.exponential(10, 10, 3);

    LongStream.of(0, 10, 11, 100, 1_000, 1_001, 50_000).forEach(histogram::add);

    Snapshot snapshot = histogram.snapshot();
    assertThat(snapshot.bounds()).containsExactly(10, 100, 1_000);
    assertThat(snapshot.counts()).containsExactly(2, 2, 1, 2);
    assertThat(snapshot.sum()).isEqualTo(52_122);
  }

  @Test
  void latencyBucketsRangeFrom100MicrosTo30Seconds() {
    long[] bounds = Histogram.ofNanos().snapshot().bounds();

    assertThat(bounds).isSorted().startsWith(100_000).endsWith(30_000_000_000L);
  }

  @Test
  void concurrentUpdatesAreNotLost() {
    Histogram histogram = Histogram.exponential(1, 2, 10);
    int threads = 8;
    int valuesPerThread = 10_000;

    try (ExecutorService executor = Executors.newFixedThreadPool(threads)) {
      for (int thread = 0; thread < threads; thread++) {
        executor.execute(() -> LongStream.range(0, valuesPerThread).forEach(histogram::add));
      }
    }

    Snapshot snapshot = histogram.snapshot();
    assertThat(Arrays.stream(snapshot.counts()).sum()).isEqualTo((long) threads * valuesPerThread);
    assertThat(snapshot.sum())
        .isEqualTo((long) threads * valuesPerThread * (valuesPerThread - 1) / 2);
  }
}
