package io.ottla.service.admin;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class NewClustersTest {
  private final AtomicLong nowNanos = new AtomicLong(Long.MAX_VALUE - 1); // overflows
  private final NewClusters clusters = new NewClusters(nowNanos::get);
  private final UUID first = UUID.randomUUID();
  private final UUID second = UUID.randomUUID();

  @Test
  void clusterThatWasListedBeforeServerWasReadyIsNeverNew() {
    assertThat(clusters.update(List.of(first))).isEmpty();

    clusters.onReady();

    assertThat(clusters.update(List.of(first, second))).containsExactly(second);
  }

  @Test
  void clusterIsNewForLimitedTime() {
    clusters.onReady();
    assertThat(clusters.update(List.of(first))).containsExactly(first);

    nowNanos.addAndGet(NewClusters.TIME_TO_OPEN.toNanos() - 1);
    assertThat(clusters.update(List.of(first, second))).containsExactly(first, second);

    nowNanos.incrementAndGet();
    assertThat(clusters.update(List.of(first, second))).containsExactly(second);
  }
}
