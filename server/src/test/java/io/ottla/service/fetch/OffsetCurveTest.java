package io.ottla.service.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Arrays;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class OffsetCurveTest {
  private int lookUps;

  @Test
  void withEnoughLookUpsEachOffsetIsThatOfItsTime() throws IOException {
    assertThat(curve(1_000, 999))
        .containsExactly(Arrays.stream(times(1_000)).map(t -> t * t).toArray());
  }

  @Test
  void fewLookUpsGiveAnOffsetBetweenThoseThatAreKnown() throws IOException {
    long[] offsets = curve(1_000, 20);

    assertThat(lookUps).isEqualTo(22);
    assertThat(offsets).isSorted().hasSize(1_001);
    assertThat(offsets[1_000]).isEqualTo(1_000_000);
    for (int i = 0; i <= 1_000; i++) {
      assertThat((double) offsets[i]).isBetween(i * (double) i, i * (double) i + 1_100);
    }
  }

  @Test
  void aTimeWithoutEventsCostsNoLookUps() throws IOException {
    long[] offsets =
        new OffsetCurve(
                time -> {
                  lookUps++;
                  return OptionalLong.of(time < 700 ? 5 : 9);
                },
                times(1_000))
            .offsets(Integer.MAX_VALUE)
            .orElseThrow();

    assertThat(offsets[699]).isEqualTo(5);
    assertThat(offsets[700]).isEqualTo(9);
    assertThat(lookUps).isLessThan(15);
  }

  @Test
  void offsetsNeverDecreaseEvenIfThePartitionIsTrimmedMeanwhile() throws IOException {
    long[] offsets =
        new OffsetCurve(
                time -> OptionalLong.of(lookUps++ < 2 ? time : Math.max(time, 500)), times(1_000))
            .offsets(Integer.MAX_VALUE)
            .orElseThrow();

    assertThat(offsets).isSorted();
    assertThat(offsets[1_000]).isEqualTo(1_000);
  }

  @Test
  void aPartitionThatIsNotHereHasNoOffsets() throws IOException {
    assertThat(new OffsetCurve(_ -> OptionalLong.empty(), times(3)).offsets(9)).isEmpty();
  }

  /** Returns the offsets of a partition whose offset is the square of the time. */
  private long[] curve(int buckets, int mostLookUps) throws IOException {
    return new OffsetCurve(
            time -> {
              lookUps++;
              return OptionalLong.of(time * time);
            },
            times(buckets))
        .offsets(mostLookUps)
        .orElseThrow();
  }

  private static long[] times(int buckets) {
    long[] times = new long[buckets + 1];
    Arrays.setAll(times, i -> i);
    return times;
  }
}
