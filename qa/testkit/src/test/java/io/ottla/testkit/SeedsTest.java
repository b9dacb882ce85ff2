package io.ottla.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class SeedsTest {
  @Test
  void aFailureNamesTheSeedThatRepeatsIt() {
    List<Long> tried = new ArrayList<>();

    assertThatThrownBy(
            () ->
                Seeds.tryEach(
                    seed -> {
                      tried.add(seed);
                      if (tried.size() == 3) {
                        throw new IllegalStateException("wrong");
                      }
                    }))
        .isInstanceOf(AssertionError.class)
        .hasMessage("with -Dottla.seed=%d: wrong", tried.getLast());

    assertThat(tried).hasSize(3).doesNotHaveDuplicates();
  }
}
