package io.ottla.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.driver.Api;
import io.ottla.driver.ServerProcess;
import io.ottla.testkit.LoadPause;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Suspends a single server with three brokers, whose election timeouts are 0.7 to 1.3 s. */
@Tag("merge")
class ProcessPauseIT {
  private static final Duration MAX_ELECTION_TIMEOUT = Duration.ofMillis(1_300);

  /** Ratis ignores a timer that expires much too late, so the shorter pause is the harder one. */
  private static final List<Duration> PAUSES =
      List.of(Duration.ofMillis(1_100), MAX_ELECTION_TIMEOUT.multipliedBy(2));

  @Test
  void pauseDeposesNoLeader(@TempDir Path directory) throws Exception {
    try (ServerProcess server = new TestServer(directory).start();
        Api api = new Api(server.url())) {
      api.post(
              "/cluster", Api.object().put("name", "c1").put("num_brokers", 3).put("kafka_port", 0))
          .expect(201);
      api.post("/topic", Api.object().put("name", "orders")).expect(201);
      List<String> before = await().until(() -> leadership(api), ProcessPauseIT::isSettled);

      for (Duration pause : PAUSES) {
        signal("-STOP", server);
        try {
          LoadPause.pause(pause);
        } finally {
          signal("-CONT", server);
        }

        api.post("/events", Api.object().put("topic", "orders").put("value", "after")).expect(201);
        await()
            .during(MAX_ELECTION_TIMEOUT)
            .failFast(() -> assertThat(leadership(api)).as("after %s", pause).isEqualTo(before))
            .until(() -> true);
      }
    }
  }

  /** Returns the samples of each replica's role and term. */
  private static List<String> leadership(Api api) throws IOException, InterruptedException {
    return api.text("/metrics")
        .lines()
        .filter(line -> line.matches("ottla_replica_(leader|term)\\{.*"))
        .sorted()
        .toList();
  }

  /** Returns whether each group has one leader, and three replicas that know its term. */
  private static boolean isSettled(List<String> samples) {
    long leaders = samples.stream().filter(s -> s.matches(".*_leader\\{.* 1(\\.0)?")).count();
    long terms = samples.stream().filter(s -> s.matches(".*_term\\{.* [1-9].*")).count();
    return leaders > 0 && terms == 3 * leaders;
  }

  private static void signal(String name, ServerProcess server)
      throws IOException, InterruptedException {
    assertThat(new ProcessBuilder("kill", name, "" + server.pid()).start().waitFor()).isZero();
  }
}
