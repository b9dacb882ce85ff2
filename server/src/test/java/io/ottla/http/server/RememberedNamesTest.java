package io.ottla.http.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.routing.Route.Handling;
import io.ottla.http.wire.head.Media;
import io.ottla.http.wire.head.RequestHeaders;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** What a body says is forgotten with it. */
@Isolated("it measures the heap")
class RememberedNamesTest {
  private static final int LONG_NAMES = 30;
  private static final int LONG_NAME_BYTES = 1_000_000;

  @TempDir Path directory;

  @Test
  void nothingThatIsNamedIsRemembered() throws Exception {
    try (EmptyDeployment server = new EmptyDeployment(directory)) {
      Route makeTopic = post(server, "topic");
      Route publish = post(server, "events");
      long beforeBytes = heldBytes();

      for (int i = 0; i < LONG_NAMES; i++) {
        String name = "\"" + i + "n".repeat(LONG_NAME_BYTES) + "\"";
        refused(makeTopic, "{" + name + ":1}");
        refused(publish, "{\"topic\":\"t\",\"headers\":{},\"value\":{" + name + ":1}}");
      }

      long mostBytes = beforeBytes + (long) LONG_NAMES * LONG_NAME_BYTES / 2;
      await().until(() -> heldBytes() < mostBytes);
    }
  }

  private static Route post(EmptyDeployment server, String segment) {
    return server.routes().stream()
        .filter(r -> r.method().equals("POST") && r.segments().contains(segment))
        .findAny()
        .orElseThrow();
  }

  private static void refused(Route route, String body) throws Exception {
    Handling json = route.handlings().get(Media.JSON);
    byte[] bytes = body.getBytes(UTF_8);
    Request request =
        new Request(List.of(), Map.of(), RequestHeaders.of(Map.of()), bytes, bytes.length);
    try {
      ((Handling.OfWhole) json).handler().handle(request);
      throw new AssertionError("not refused");
    } catch (InvalidJsonException | ProblemException e) {
      assertThat(e.getMessage()).hasSizeLessThan(1_000);
    }
  }

  private static long heldBytes() {
    System.gc();
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
  }
}
