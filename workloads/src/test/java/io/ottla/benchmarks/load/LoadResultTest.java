package io.ottla.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class LoadResultTest {
  private static final int CREATED = 201;

  @Test
  void measuresOnlyResponsesBetweenWarmUpAndEnd() {
    var result = new LoadResult(at(100), Duration.ofMillis(500), 3);

    result.recordResponse(CREATED, at(90), at(99)); // warm-up
    result.recordResponse(CREATED, at(99), at(100));
    result.recordResponse(503, at(100), at(101));
    result.recordResponse(CREATED, at(101), at(110));
    result.recordResponse(CREATED, at(590), at(600)); // after the measurement window

    assertThat(result.ackedEvents()).isEqualTo(12);
    assertThat(result.eventsPerSecond()).isEqualTo(12);
    assertThat(result.latencyMillis(50)).isCloseTo(1, within(0.01));
    assertThat(result.latencyMillis(99)).isCloseTo(9, within(0.01));
    assertThat(result.errorCounts()).containsOnlyKeys(503).containsEntry(503, 1L);
    assertThat(result.isFinished(at(599))).isFalse();
    assertThat(result.isFinished(at(600))).isTrue();
  }

  private static long at(long millis) {
    return Duration.ofMillis(millis).toNanos();
  }
}
