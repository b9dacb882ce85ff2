package io.ottla.http.handler.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.queue.QueueCounts;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class QueueOutcomeTotalsTest {
  private static final UUID FIRST = new UUID(0, 1);
  private static final UUID SECOND = new UUID(0, 2);

  private final QueueOutcomeTotals totals = new QueueOutcomeTotals();

  @Test
  void onlyNewLossesChangeTheTotal() {
    assertThat(update(Map.of(FIRST, expired(5)))).isZero();
    assertThat(update(Map.of(FIRST, expired(6), SECOND, expired(100)))).isOne();
    assertThat(update(Map.of(FIRST, Optional.empty()))).isOne();
    assertThat(update(Map.of(FIRST, expired(8)))).isEqualTo(3);
    assertThat(update(Map.of(FIRST, expired(0)))).isEqualTo(3);
  }

  @Test
  void overtakenScrapeDoesNotCountALossTwice() {
    update(Map.of(FIRST, expired(0)));
    long version = totals.version();
    update(Map.of(FIRST, expired(1)));

    totals.update(version, Map.of(FIRST, expired(0)));

    assertThat(update(Map.of(FIRST, expired(1)))).isOne();
  }

  private long update(Map<UUID, Optional<QueueCounts>> counts) {
    return totals.update(totals.version(), counts).get("expired");
  }

  private static Optional<QueueCounts> expired(long count) {
    return Optional.of(
        new QueueCounts(0, 0, 0, 0, 0, 0, 0, count, 0, 0, 0, 0, Optional.empty(), 0, 0, 0));
  }
}
