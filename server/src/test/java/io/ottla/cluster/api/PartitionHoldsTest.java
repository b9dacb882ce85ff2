package io.ottla.cluster.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.partition.PartitionId;
import java.time.Duration;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class PartitionHoldsTest {
  private final PartitionHolds holds = new PartitionHolds();
  private final PartitionId held = new PartitionId(UUID.randomUUID(), 0);
  private final PartitionId other = new PartitionId(UUID.randomUUID(), 0);

  @Test
  void leasePreventsRemovalsOnlyInItsPartitions() throws InterruptedException {
    holds.lease(Set.of(held), Duration.ofDays(1));

    assertThat(holds.beginRemoval(held)).isFalse();
    assertThat(holds.beginRemoval(other)).isTrue();
  }

  @Test
  void expiredLeasePreventsNothing() throws InterruptedException {
    holds.lease(Set.of(held), Duration.ZERO);

    assertThat(holds.beginRemoval(held)).isTrue();
  }
}
