package io.ottla.cluster.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class ProducerExpiryTest {
  /** The ids 1 to 5,000 were given; 7 and 9 are still registered. */
  private static boolean isGone(long id) {
    return id >= 1 && id <= 5_000 && id != 7 && id != 9;
  }

  @Test
  void expiredProducersThatAGroupNeverKnewJoinThoseThatItKnew() {
    assertThat(ProducerExpiry.withNeighbours(List.of(6L, 3L), ProducerExpiryTest::isGone))
        .containsExactly(1L, 2L, 3L, 4L, 5L, 6L);
    assertThat(ProducerExpiry.withNeighbours(List.of(10L), ProducerExpiryTest::isGone))
        .containsExactly(10L);
    assertThat(ProducerExpiry.withNeighbours(List.of(8L, 12L), ProducerExpiryTest::isGone))
        .containsExactly(8L, 10L, 11L, 12L);
  }

  @Test
  void anEntryHoldsABoundedNumberOfThem() {
    assertThat(ProducerExpiry.withNeighbours(List.of(5_000L), ProducerExpiryTest::isGone))
        .hasSize(1_001);
  }
}
