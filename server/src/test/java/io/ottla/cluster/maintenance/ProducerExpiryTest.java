package io.ottla.cluster.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class ProducerExpiryTest {
  /** Ids 1 to 5,000 have been assigned, and only 7 and 9 are still registered. */
  private static boolean isExpired(long id) {
    return id >= 1 && id <= 5_000 && id != 7 && id != 9;
  }

  @Test
  void includesAdjacentExpiredIdsThatAreUnknownToGroup() {
    assertThat(ProducerExpiry.withAdjacentExpired(List.of(6L, 3L), ProducerExpiryTest::isExpired))
        .containsExactly(1L, 2L, 3L, 4L, 5L, 6L);
    assertThat(ProducerExpiry.withAdjacentExpired(List.of(10L), ProducerExpiryTest::isExpired))
        .containsExactly(10L);
    assertThat(ProducerExpiry.withAdjacentExpired(List.of(8L, 12L), ProducerExpiryTest::isExpired))
        .containsExactly(8L, 10L, 11L, 12L);
  }

  @Test
  void limitsNumberOfAdjacentIdsPerEntry() {
    assertThat(ProducerExpiry.withAdjacentExpired(List.of(5_000L), ProducerExpiryTest::isExpired))
        .hasSize(1_001);
  }
}
