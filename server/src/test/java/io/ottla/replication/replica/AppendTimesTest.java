package io.ottla.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.Seeds;
import java.time.Instant;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class AppendTimesTest {
  private static final long YEAR_MS = 365L * 24 * 3600 * 1000;

  private final AtomicLong nowMs = new AtomicLong(1_000_000_000);
  private final AppendTimes appendTimes = new AppendTimes(() -> Instant.ofEpochMilli(nowMs.get()));

  @Test
  void appendTimeNeverPrecedesLastAppliedTime() {
    long seed = Seeds.current();
    Random random = new Random(seed);
    long lastTimeMs = Long.MIN_VALUE;
    for (int i = 0; i < 10_000; i++) {
      nowMs.addAndGet(random.nextLong(-1_000, 1_050));

      long nextTimeMs = appendTimes.next();

      assertThat(nextTimeMs).as("seed=%d", seed).isGreaterThanOrEqualTo(lastTimeMs);
      appendTimes.onApplied(nextTimeMs);
      lastTimeMs = nextTimeMs;
    }
  }

  @Test
  void appendTimeIgnoresAppliedTimeFarInFuture() {
    appendTimes.onApplied(nowMs.get() + YEAR_MS);

    assertThat(appendTimes.next()).isEqualTo(nowMs.get());
    appendTimes.onApplied(nowMs.get());
    nowMs.addAndGet(-1_000);
    assertThat(appendTimes.next()).isEqualTo(nowMs.get() + 1_000);
  }
}
