package io.ottla.state.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.queue.JobPage.JobRange;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ErrorGroupTest {
  @ParameterizedTest
  @CsvSource({
    "order 17 of A-204, order <n> of A-<n>",
    "no user 550e8400-e29b-41d4-a716-446655440000, no user <n>",
    "status 503 after 120 ms, status 503 after <n> ms",
    "HTTP 404, HTTP 404",
    "exit code 65 at line 7, exit code 65 at line <n>",
    "status 50312, status <n>"
  })
  void masksNumbersAndUuidsButNotHttpStatuses(String error, String masked) {
    assertThat(ErrorGroup.mask(error)).isEqualTo(masked);
  }

  @Test
  void leadingErrorIsOneShortPrintableLine() {
    assertThat(leadingError("\n\u001b[mTypeError\n  at send")).isEqualTo(" [mTypeError");
    assertThat(leadingError("x".repeat(500))).isEqualTo("x".repeat(100) + "...");
  }

  private static String leadingError(String reason) {
    var range = new DeliveryRange(0, 1, 1, 0, 0, reason, ExpiredLease.NONE);
    var page = new JobPage(List.of(new JobRange(JobState.DEAD, range)), List.of(), 1, false);
    return ErrorGroup.largestIn(page).orElseThrow().error();
  }
}
