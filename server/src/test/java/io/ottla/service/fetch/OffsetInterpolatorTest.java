package io.ottla.service.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Arrays;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class OffsetInterpolatorTest {
  private int lookups;

  @Test
  void offsetsAreExactWithEnoughLookups() throws IOException {
    assertThat(quadraticOffsets(1_000, 999))
        .containsExactly(Arrays.stream(timestamps(1_000)).map(t -> t * t).toArray());
  }

  @Test
  void interpolatesOffsetsWhenLookupsAreLimited() throws IOException {
    long[] offsets = quadraticOffsets(1_000, 20);

    assertThat(lookups).isEqualTo(22);
    assertThat(offsets).isSorted().hasSize(1_001);
    assertThat(offsets[1_000]).isEqualTo(1_000_000);
    for (int i = 0; i <= 1_000; i++) {
      assertThat((double) offsets[i]).isBetween(i * (double) i, i * (double) i + 1_100);
    }
  }

  @Test
  void skipsLookupsInTimeRangesWithoutEvents() throws IOException {
    long[] offsets =
        new OffsetInterpolator(
                time -> {
                  lookups++;
                  return OptionalLong.of(time < 700 ? 5 : 9);
                },
                timestamps(1_000))
            .computeOffsets(Integer.MAX_VALUE)
            .orElseThrow();

    assertThat(offsets[699]).isEqualTo(5);
    assertThat(offsets[700]).isEqualTo(9);
    assertThat(lookups).isLessThan(15);
  }

  @Test
  void offsetsNeverDecreaseWhenPartitionIsTrimmedConcurrently() throws IOException {
    long[] offsets =
        new OffsetInterpolator(
                time -> OptionalLong.of(lookups++ < 2 ? time : Math.max(time, 500)),
                timestamps(1_000))
            .computeOffsets(Integer.MAX_VALUE)
            .orElseThrow();

    assertThat(offsets).isSorted();
    assertThat(offsets[1_000]).isEqualTo(1_000);
  }

  @Test
  void returnsEmptyForUnavailablePartition() throws IOException {
    assertThat(new OffsetInterpolator(_ -> OptionalLong.empty(), timestamps(3)).computeOffsets(9))
        .isEmpty();
  }

  /**
   * Returns the offsets at the bucket boundaries of a partition in which the offset is the square
   * of the timestamp.
   */
  private long[] quadraticOffsets(int buckets, int maxLookups) throws IOException {
    return new OffsetInterpolator(
            time -> {
              lookups++;
              return OptionalLong.of(time * time);
            },
            timestamps(buckets))
        .computeOffsets(maxLookups)
        .orElseThrow();
  }

  private static long[] timestamps(int buckets) {
    long[] timestamps = new long[buckets + 1];
    Arrays.setAll(timestamps, i -> i);
    return timestamps;
  }
}
