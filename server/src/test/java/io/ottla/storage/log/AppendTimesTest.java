package io.ottla.storage.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class AppendTimesTest {
  private static final long START_MS = 1_800_000_000_000L;

  private final AppendTimes times = new AppendTimes(List.of());

  @Test
  void ageIsNeverTooHighAndAtMostAQuarterTooLow() {
    var random = new Random(1);
    long[] appendedMs = new long[5000];
    long nowMs = START_MS;
    for (int offset = 0; offset < appendedMs.length; offset++) {
      nowMs += random.nextLong(1L << random.nextInt(22));
      appendedMs[offset] = nowMs;
      times.add(offset + 1, nowMs);

      int earlier = offset - random.nextInt(Math.min(offset + 1, 1 << random.nextInt(13)));
      long ageMs = nowMs - appendedMs[earlier];
      assertThat(nowMs - times.appendedByMs(earlier).orElseThrow())
          .isBetween(ageMs - Math.max(1024, ageMs / 4), ageMs);
    }
    assertThat(times.appendedByMs(appendedMs.length)).isEmpty();
  }

  @Test
  void tenYearsOfAppendsFitIntoThePartitionsMemoryBudget() {
    long offset = 0;
    for (long ageMs = Duration.ofDays(3650).toMillis(); ageMs > 0; ageMs -= 500 + ageMs / 64) {
      times.add(++offset, START_MS - ageMs);
    }

    assertThat(times.heapBytes()).isLessThan(1900);
  }

  @Test
  void aWeekOfAppendsNeedsFewMarks() {
    int seconds = (int) Duration.ofDays(7).toSeconds();
    for (int second = 0; second < seconds; second += second < seconds - 3600 ? 60 : 1) {
      times.add(second + 1, START_MS + 1000L * second);
    }

    assertThat(times.marks()).hasSizeLessThan(80);
    assertThat(new AppendTimes(times.marks()).appendedByMs(5000))
        .isEqualTo(times.appendedByMs(5000));
  }
}
