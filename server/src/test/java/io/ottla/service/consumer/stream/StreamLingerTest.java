package io.ottla.service.consumer.stream;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class StreamLingerTest {
  private static final long SECOND_NANOS = Duration.ofSeconds(1).toNanos();

  @Test
  void lingerGrowsWithDeliveryRateUpToMaximum() {
    assertThat(StreamLinger.lingerNanos(0, SECOND_NANOS)).isZero();
    assertThat(Duration.ofNanos(StreamLinger.lingerNanos(400, SECOND_NANOS)))
        .isLessThan(Duration.ofNanos(200_000));
    assertThat(StreamLinger.lingerNanos(10_000, SECOND_NANOS)).isBetween(2_000_000L, 3_000_000L);
    assertThat(StreamLinger.lingerNanos(1_000_000, SECOND_NANOS)).isEqualTo(5_000_000);
  }
}
