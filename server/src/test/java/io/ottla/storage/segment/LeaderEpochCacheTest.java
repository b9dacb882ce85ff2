package io.ottla.storage.segment;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.storage.segment.LeaderEpochCache.End;
import io.ottla.storage.segment.LeaderEpochCache.EpochStart;
import java.util.List;
import org.junit.jupiter.api.Test;

class LeaderEpochCacheTest {
  private static final LeaderEpochCache HISTORY =
      new LeaderEpochCache(
          List.of(new EpochStart(2, 10), new EpochStart(5, 20), new EpochStart(6, 30)));

  @Test
  void anOffsetHasTheLastEpochThatBeganBeforeIt() {
    assertThat(HISTORY.epochAt(9)).isEqualTo(2);
    assertThat(HISTORY.epochAt(19)).isEqualTo(2);
    assertThat(HISTORY.epochAt(20)).isEqualTo(5);
    assertThat(HISTORY.epochAt(29)).isEqualTo(5);
    assertThat(HISTORY.epochAt(1_000)).isEqualTo(6);
    assertThat(new LeaderEpochCache(List.of()).epochAt(7)).isEqualTo(-1);
  }

  @Test
  void anEpochEndsWhereTheNextOneBegins() {
    assertThat(HISTORY.endOf(2, 44)).isEqualTo(new End(2, 20));
    assertThat(HISTORY.endOf(4, 44)).as("between two").isEqualTo(new End(2, 20));
    assertThat(HISTORY.endOf(5, 44)).isEqualTo(new End(5, 30));
    assertThat(HISTORY.endOf(6, 44)).as("the latest").isEqualTo(new End(6, 44));
    assertThat(HISTORY.endOf(9, 44)).as("without records").isEqualTo(new End(6, 44));
    assertThat(HISTORY.endOf(1, 44)).as("forgotten").isEqualTo(new End(1, 10));
    assertThat(new LeaderEpochCache(List.of()).endOf(3, 0)).isEqualTo(new End(3, 0));
  }
}
