package io.ottla.cli.terminal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.client.OttlaException;
import io.ottla.client.admin.OttlaAdmin;
import io.ottla.testkit.FakeServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class RetrierTest {
  private final ByteArrayOutputStream err = new ByteArrayOutputStream();
  private final Console console =
      new Console(
          InputStream.nullInputStream(), OutputStream.nullOutputStream(), err, Map.of(), "");

  /** Returns the URL of a server that has been stopped. */
  private static String stoppedServerUrl() throws IOException {
    try (FakeServer server = FakeServer.start()) {
      return server.url().toString();
    }
  }

  @Test
  void followModeReportsOutageAndRecoveryOnce() throws Exception {
    String url = stoppedServerUrl();
    try (FakeServer runningServer = FakeServer.start();
        OttlaAdmin unreachable = new OttlaAdmin(url);
        OttlaAdmin reachable = new OttlaAdmin(runningServer.url().toString())) {
      runningServer.stub("GET /health/ready", 200, "{\"status\":\"ready\"}");
      AtomicInteger attempts = new AtomicInteger();

      boolean ready =
          Retrier.withoutTimeout(console)
              .call(() ->
                  (attempts.incrementAndGet() < 3 ? unreachable : reachable).readiness().isReady());

      assertThat(ready).isTrue();
      assertThat(err.toString(StandardCharsets.UTF_8).lines())
          .satisfiesExactly(
              first ->
                  assertThat(first)
                      .startsWith("ottla: No response from " + url)
                      .endsWith("(no_response); retrying"),
              second -> assertThat(second).isEqualTo("ottla: the server is available again"));
    }
  }

  @Test
  void reportsElectionOnlyAfterQuietPeriod() throws InterruptedException {
    callDuringElection(Duration.ofHours(1));
    assertThat(err.size()).isZero();

    callDuringElection(Duration.ZERO);
    assertThat(err.toString(StandardCharsets.UTF_8)).contains("(no_leader); retrying");
  }

  private void callDuringElection(Duration quietPeriod) throws InterruptedException {
    AtomicInteger attempts = new AtomicInteger();
    new Retrier(console, Duration.ofHours(1), quietPeriod)
        .call(() -> {
          if (attempts.incrementAndGet() < 3) {
            throw OttlaException.noResponse("no_leader", "A partition has no leader.", null);
          }
          return true;
        });
  }

  @Test
  void doesNotRetryAfterStop() throws IOException {
    try (OttlaAdmin admin = new OttlaAdmin(stoppedServerUrl())) {
      Retrier retrier = new Retrier(console, Duration.ofHours(1), Duration.ZERO);

      assertThatThrownBy(() -> retrier.call(admin::readiness, new CountDownLatch(0)))
          .isInstanceOf(OttlaException.class);
    }
  }
}
