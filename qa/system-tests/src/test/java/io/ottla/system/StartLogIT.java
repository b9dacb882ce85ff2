package io.ottla.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.Api;
import io.ottla.testkit.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The log at the default level, as an operator reads it. */
class StartLogIT {
  private static final int MOST_LINES = 12;
  private static final Duration LONG = Duration.ofSeconds(60);

  /** The time after the ready line in which the background work of a start may still log. */
  private static final Duration SETTLING = Duration.ofSeconds(2);

  @Test
  void aHealthyStartTakesADozenLinesAndTroubleWithLeadersIsStillLogged(@TempDir Path directory)
      throws IOException, InterruptedException {
    TestServer test = new TestServer(directory);
    try (ServerProcess server = test.start();
        Api api = new Api(server.url())) {
      api.post(
              "/cluster", Api.object().put("name", "c1").put("num_brokers", 3).put("kafka_port", 0))
          .expect(201);
      api.post("/topic", Api.object().put("name", "orders")).expect(201);

      assertStaysShort(server);
      assertThat(server.log()).content().contains("cluster created").doesNotContain("leader lost");
      assertThat(server.terminate(LONG)).contains(0);
      Files.delete(server.log());
    }

    try (ServerProcess server = test.start();
        Api api = new Api(server.url())) {
      assertStaysShort(server);

      api.post("/cluster/c1/brokers/1/stop", Api.object().put("mode", "crash")).expect(200);
      awaitLine(server, "leader (changed|back): cluster=c1 .*1=[23]");
      api.post("/cluster/c1/brokers/2/stop", Api.object().put("mode", "crash")).expect(200);
      awaitLine(server, "WARN .* leader lost.* cluster=c1");
      api.post("/cluster/c1/brokers/1/start", Api.object()).expect(200);
      awaitLine(server, "broker started: broker=1");
      awaitLine(server, "leader back: cluster=c1");
    }
  }

  /** Checks the length of the log of a server that has just started. */
  static void assertStaysShort(ServerProcess server) throws IOException, InterruptedException {
    assertThat(server.awaitExit(SETTLING)).isEmpty();
    assertThat(Files.readAllLines(server.log())).hasSizeLessThanOrEqualTo(MOST_LINES);
  }

  static void awaitLine(ServerProcess server, String pattern) {
    Awaitility.await()
        .atMost(LONG)
        .untilAsserted(() -> assertThat(server.log()).content().containsPattern(pattern));
  }
}
