package io.ottla.storage.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.storage.segment.SegmentSummary;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class RetentionTest {
  private static final int END_OFFSET = 40;
  private static final List<SegmentSummary> SEGMENTS =
      List.of(segment(0, 1_000), segment(10, 2_000), segment(20, 3_000), segment(30, 4_000));

  @Test
  void unlimitedRetentionDeletesNothing() {
    assertThat(newStartOffset(new Retention(-1, -1), Long.MAX_VALUE)).isEmpty();
  }

  @Test
  void deletesSegmentsWhoseLastAppendHasExpired() {
    Retention retention = new Retention(500, -1);

    assertThat(newStartOffset(retention, 1_500)).isEmpty();
    assertThat(newStartOffset(retention, 1_501)).hasValue(10);
    assertThat(newStartOffset(retention, 3_000)).hasValue(20);
    assertThat(newStartOffset(retention, 4_500)).hasValue(30);
  }

  @Test
  void timeRetentionAlsoDeletesActiveSegment() {
    assertThat(newStartOffset(new Retention(500, -1), 4_501)).hasValue(END_OFFSET);
    assertThat(
            new Retention(500, -1)
                .newStartOffset(
                    List.of(new SegmentSummary(40, 0, 0, 0, -1, 0)),
                    END_OFFSET,
                    timeMs -> 9_999_999 - timeMs))
        .isEmpty();
  }

  @Test
  void retainsSegmentsWithFutureAppendTime() {
    assertThat(newStartOffset(new Retention(500, -1), -1_000_000)).isEmpty();
  }

  @Test
  void deletesSegmentsWhileRemainingSizeMeetsLimit() {
    assertThat(newStartOffset(new Retention(-1, 400), 0)).isEmpty();
    assertThat(newStartOffset(new Retention(-1, 301), 0)).isEmpty();
    assertThat(newStartOffset(new Retention(-1, 300), 0)).hasValue(10);
    assertThat(newStartOffset(new Retention(-1, 150), 0)).hasValue(20);
    assertThat(newStartOffset(new Retention(-1, 0), 0)).hasValue(30);
  }

  private static OptionalLong newStartOffset(Retention retention, long nowMs) {
    return retention.newStartOffset(SEGMENTS, END_OFFSET, timeMs -> nowMs - timeMs);
  }

  private static SegmentSummary segment(long baseOffset, long lastAppendTimeMs) {
    return new SegmentSummary(baseOffset, 0, 100, lastAppendTimeMs, 0, 0);
  }
}
