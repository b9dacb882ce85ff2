package io.ottla.storage.segment;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.storage.segment.LeaderEpochCache.EpochEndOffset;
import io.ottla.storage.segment.LeaderEpochCache.EpochStart;
import java.util.List;
import org.junit.jupiter.api.Test;

class LeaderEpochCacheTest {
  private static final LeaderEpochCache CACHE =
      new LeaderEpochCache(
          List.of(new EpochStart(2, 10), new EpochStart(5, 20), new EpochStart(6, 30)));

  @Test
  void findsLatestEpochStartingAtOrBeforeOffset() {
    assertThat(CACHE.epochAt(9)).isEqualTo(2);
    assertThat(CACHE.epochAt(19)).isEqualTo(2);
    assertThat(CACHE.epochAt(20)).isEqualTo(5);
    assertThat(CACHE.epochAt(29)).isEqualTo(5);
    assertThat(CACHE.epochAt(1_000)).isEqualTo(6);
    assertThat(new LeaderEpochCache(List.of()).epochAt(7)).isEqualTo(-1);
  }

  @Test
  void epochEndsAtStartOfNextEpoch() {
    assertThat(CACHE.endOffsetFor(2, 44)).isEqualTo(new EpochEndOffset(2, 20));
    assertThat(CACHE.endOffsetFor(4, 44))
        .as("epoch between two cached epochs")
        .isEqualTo(new EpochEndOffset(2, 20));
    assertThat(CACHE.endOffsetFor(5, 44)).isEqualTo(new EpochEndOffset(5, 30));
    assertThat(CACHE.endOffsetFor(6, 44)).as("latest epoch").isEqualTo(new EpochEndOffset(6, 44));
    assertThat(CACHE.endOffsetFor(9, 44))
        .as("newer epoch without records")
        .isEqualTo(new EpochEndOffset(6, 44));
    assertThat(CACHE.endOffsetFor(1, 44))
        .as("older than the cache")
        .isEqualTo(new EpochEndOffset(1, 10));
    assertThat(new LeaderEpochCache(List.of()).endOffsetFor(3, 0))
        .isEqualTo(new EpochEndOffset(3, 0));
  }
}
