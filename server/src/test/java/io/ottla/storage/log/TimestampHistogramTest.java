package io.ottla.storage.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class TimestampHistogramTest {
  private static final List<Long> BOUNDARIES_MS = List.of(100L, 200L, 300L, 400L);

  @Test
  void errorIsAtMostTheNumberOfOutliers() throws IOException {
    long seed = Seeds.current();
    Random random = new Random(seed);
    for (int round = 0; round < 200; round++) {
      long[] timestamps = random.longs(2 + random.nextInt(2_000), 0, 400).sorted().toArray();
      int outliers = random.nextInt(2);
      random.ints(outliers, 0, timestamps.length).forEach(i -> timestamps[i] = Long.MAX_VALUE);

      List<Long> counts =
          new TimestampHistogram(offset -> timestamps[(int) offset], BOUNDARIES_MS)
              .count(new long[] {0, timestamps.length - 1}, 200);

      for (int i = 0; i < counts.size(); i++) {
        long startMs = BOUNDARIES_MS.get(i);
        long exact =
            LongStream.of(timestamps).filter(ms -> startMs <= ms && ms < startMs + 100).count();
        assertThat(counts.get(i)).as("seed %d", seed).isBetween(exact, exact + outliers);
      }
    }
  }

  @Test
  void interpolatesOnceLookupsAreExhausted() throws IOException {
    AtomicInteger lookups = new AtomicInteger();
    var histogram =
        new TimestampHistogram(
            offset -> {
              lookups.incrementAndGet();
              return offset / 1_000;
            },
            BOUNDARIES_MS);

    List<Long> counts = histogram.count(new long[] {0, 500_000}, 3);

    assertThat(lookups).hasValue(5);
    assertThat(counts)
        .isNotEmpty()
        .allSatisfy(count -> assertThat(count).isBetween(99_000L, 101_000L));
  }
}
