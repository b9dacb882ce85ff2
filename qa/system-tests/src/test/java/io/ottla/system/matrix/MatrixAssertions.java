package io.ottla.system.matrix;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api.Reply;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import tools.jackson.databind.JsonNode;

/** Assertions on responses. */
final class MatrixAssertions {
  private MatrixAssertions() {}

  /** Waits until the assertion holds. */
  static void eventually(ThrowingRunnable assertion) {
    Awaitility.await()
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(50))
        .dontCatchUncaughtExceptions()
        .untilAsserted(assertion);
  }

  static void assertProblem(Reply reply, int status, String code) throws IOException {
    assertThat(reply.expect(status).required("code").asString()).as("%s", reply).isEqualTo(code);
  }

  /** Returns the values of the events in a response. */
  static List<String> valuesOf(JsonNode response) {
    return response
        .required("events")
        .valueStream()
        .map(event -> event.required("value").asString())
        .toList();
  }
}
