package io.ottla.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class SeedsTest {
  @Test
  void failureReportsSeedThatReproducesIt() {
    List<Long> usedSeeds = new ArrayList<>();

    assertThatThrownBy(() ->
            Seeds.tryEach(
                20,
                seed -> {
                  usedSeeds.add(seed);
                  if (usedSeeds.size() == 3) {
                    throw new IllegalStateException("wrong");
                  }
                }))
        .isInstanceOf(AssertionError.class)
        .hasMessage("with -Dottla.seed=%d: wrong", usedSeeds.getLast());

    assertThat(usedSeeds).hasSize(3).doesNotHaveDuplicates();
  }
}
