package io.ottla.http.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.routing.Route.BodyHandler;
import io.ottla.http.routing.TestRequests;
import io.ottla.http.wire.head.MediaType;
import io.ottla.http.wire.head.TestHeaders;
import io.ottla.platform.result.ServiceException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Tests that JSON field names do not stay on the heap after their request has completed. */
@Isolated("measures heap usage")
@Tag("merge")
class FieldNameLeakTest {
  private static final int NAME_COUNT = 30;
  private static final int NAME_BYTES = 1_000_000;

  @TempDir Path directory;

  @Test
  void doesNotRetainFieldNamesOfRequestBodies() throws Exception {
    try (EmptyDeployment deployment = new EmptyDeployment(directory)) {
      Route createTopic = postRoute(deployment, "topic");
      Route publish = postRoute(deployment, "events");
      long beforeBytes = usedHeapBytes();

      for (int i = 0; i < NAME_COUNT; i++) {
        String name = "\"" + i + "n".repeat(NAME_BYTES) + "\"";
        assertRejected(createTopic, "{" + name + ":1}");
        assertRejected(publish, "{\"topic\":\"t\",\"headers\":{},\"value\":{" + name + ":1}}");
      }

      long maxBytes = beforeBytes + (long) NAME_COUNT * NAME_BYTES / 2;
      await().until(() -> usedHeapBytes() < maxBytes);
    }
  }

  private static Route postRoute(EmptyDeployment deployment, String segment) {
    return deployment.routes().stream()
        .filter(r -> r.method().equals("POST") && r.segments().contains(segment))
        .findAny()
        .orElseThrow();
  }

  private static void assertRejected(Route route, String body) throws Exception {
    BodyHandler json = route.handlers().get(MediaType.JSON);
    byte[] bytes = body.getBytes(UTF_8);
    Request request =
        TestRequests.anonymous(List.of(), Map.of(), TestHeaders.of(Map.of()), bytes, bytes.length);
    try {
      ((BodyHandler.Buffered) json).handler().handle(request);
      throw new AssertionError("request was not rejected");
    } catch (ServiceException e) {
      assertThat(e.getMessage()).hasSizeLessThan(1_000);
    }
  }

  private static long usedHeapBytes() {
    System.gc();
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
  }
}
