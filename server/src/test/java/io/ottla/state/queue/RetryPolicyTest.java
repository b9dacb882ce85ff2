package io.ottla.state.queue;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RetryPolicyTest {
  @ParameterizedTest
  @CsvSource({"1, 1000", "2, 2000", "12, 2048000", "13, 3600000", "65, 3600000", "1000, 3600000"})
  void delayDoublesUpToTheMaximumAndJitterSpreadsIt(int deliveries, long fullMs) {
    var delays =
        LongStream.range(-500, 500)
            .map(seed -> RetryPolicy.DEFAULT.delayMs(deliveries, seed))
            .summaryStatistics();

    assertThat(delays.getMin()).isBetween(fullMs * 80 / 100, fullMs * 81 / 100);
    assertThat(delays.getMax()).isBetween(fullMs * 99 / 100, fullMs);
  }

  @Test
  void defaultsLastAsLongAsDocumented() {
    assertThat(total(RetryPolicy.DEFAULT).toHours()).isBetween(22L, 28L);
    assertThat(total(RetryPolicy.ORDERED).toMinutes()).isBetween(3L, 4L);
    assertThat(total(RetryPolicy.SHARE_GROUP)).isZero();
  }

  private static Duration total(RetryPolicy policy) {
    return Duration.ofMillis(
        IntStream.range(1, policy.maxDeliveries())
            .mapToLong(deliveries -> policy.delayMs(deliveries, 1))
            .sum());
  }
}
