package io.ottla.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import io.ottla.driver.ServerProcess;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what the server logs at the default level. */
@Tag("soak")
class StartupLogIT {
  private static final int MAX_LINES = 12;

  /** How long background startup tasks may continue to log after the ready line. */
  private static final Duration SETTLE_TIME = Duration.ofSeconds(2);

  @Test
  void healthyStartupLogIsShortButLeaderFailuresAreLogged(@TempDir Path directory)
      throws IOException, InterruptedException {
    TestServer fixture = new TestServer(directory);
    try (ServerProcess server = fixture.start();
        Api api = new Api(server.url())) {
      api.post(
              "/cluster", Api.object().put("name", "c1").put("num_brokers", 3).put("kafka_port", 0))
          .expect(201);
      api.post("/topic", Api.object().put("name", "orders")).expect(201);

      assertLogStaysShort(server);
      assertThat(server.log()).content().contains("cluster created").doesNotContain("leader lost");
      assertThat(server.terminate(HangTimeout.DURATION)).contains(0);
      Files.delete(server.log());
    }

    try (ServerProcess server = fixture.start();
        Api api = new Api(server.url())) {
      assertLogStaysShort(server);

      api.post("/cluster/c1/brokers/1/stop?force=true", Api.object().put("mode", "crash"))
          .expect(200);
      awaitLogLine(server, "leader (changed|restored): cluster=c1 .*1=[23]");
      api.post("/cluster/c1/brokers/2/stop?force=true", Api.object().put("mode", "crash"))
          .expect(200);
      awaitLogLine(server, "WARN .* leader lost.* cluster=c1");
      api.post("/cluster/c1/brokers/1/start", Api.object()).expect(200);
      awaitLogLine(server, "broker started: broker=1");
      awaitLogLine(server, "leader restored: cluster=c1");
    }
  }

  /** Asserts that a newly started server logs at most {@link #MAX_LINES} lines. */
  static void assertLogStaysShort(ServerProcess server) throws IOException, InterruptedException {
    assertThat(server.awaitExit(SETTLE_TIME)).isEmpty();
    assertThat(Files.readAllLines(server.log())).hasSizeLessThanOrEqualTo(MAX_LINES);
  }

  static void awaitLogLine(ServerProcess server, String pattern) {
    Awaitility.await()
        .untilAsserted(() -> assertThat(server.log()).content().containsPattern(pattern));
  }
}
