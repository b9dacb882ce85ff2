package io.ottla.service.queue;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JobSelectorTest {
  @ParameterizedTest
  @CsvSource({
    "exit code 1, exit code 1, true",
    "exit code 1, exit code 1: no such file, true",
    "exit code 1, exit code 137, false",
    "exit code 1, exit code 13 after exit code 1, true",
    "'exit code ', exit code 137, true",
    "order <n> is, order 17 is missing, true",
    "500, order 1500, false",
    "500, 500 from the server, true",
    "timeout, Timeout, false"
  })
  void errorMatchesOnlyWholeNumbers(String condition, String lastError, boolean expected) {
    var selector =
        new JobSelector.Matching(
            Optional.empty(), Optional.empty(), Optional.empty(), Optional.of(condition));

    assertThat(selector.matchesError(lastError)).isEqualTo(expected);
  }
}
