package io.ottla.service.consumer.stream;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class StreamLingerTest {
  private static final long SECOND = Duration.ofSeconds(1).toNanos();

  @Test
  void theMorePartsTheLongerStreamsGatherButNeverForLong() {
    assertThat(StreamLinger.gatherNanos(0, SECOND)).isZero();
    assertThat(Duration.ofNanos(StreamLinger.gatherNanos(400, SECOND)))
        .isLessThan(Duration.ofNanos(200_000));
    assertThat(StreamLinger.gatherNanos(10_000, SECOND)).isBetween(2_000_000L, 3_000_000L);
    assertThat(StreamLinger.gatherNanos(1_000_000, SECOND)).isEqualTo(5_000_000);
  }
}
