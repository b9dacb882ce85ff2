package io.ottla.cli.consume;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.cli.terminal.Console;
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
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class PatienceTest {
  private final ByteArrayOutputStream err = new ByteArrayOutputStream();
  private final Console console =
      new Console(
          InputStream.nullInputStream(), OutputStream.nullOutputStream(), err, Map.of(), "");

  /** Where a server was. */
  private static String deserted() throws IOException {
    try (FakeServer gone = FakeServer.start()) {
      return gone.url().toString();
    }
  }

  @Test
  void aFollowerSaysOnceThatTheServerIsGoneAndThatItIsBack() throws Exception {
    String url = deserted();
    try (FakeServer back = FakeServer.start();
        OttlaAdmin before = new OttlaAdmin(url);
        OttlaAdmin after = new OttlaAdmin(back.url().toString())) {
      back.answer("GET /health/live", 200, "{}");
      AtomicInteger asked = new AtomicInteger();

      boolean live =
          Patience.ofFollower(console)
              .ask(() -> (asked.incrementAndGet() < 3 ? before : after).isLive());

      assertThat(live).isTrue();
      assertThat(err.toString(StandardCharsets.UTF_8).lines())
          .satisfiesExactly(
              first ->
                  assertThat(first)
                      .startsWith("ottla: No answer from " + url)
                      .endsWith("(connection_failed); trying again"),
              second -> assertThat(second).isEqualTo("ottla: the server answers again"));
    }
  }

  @Test
  void anElectionIsReportedOnlyIfItTakesLong() throws InterruptedException {
    askDuringAnElection(Duration.ofHours(1));
    assertThat(err.size()).isZero();

    askDuringAnElection(Duration.ZERO);
    assertThat(err.toString(StandardCharsets.UTF_8)).contains("(no_leader); trying again");
  }

  private void askDuringAnElection(Duration quiet) throws InterruptedException {
    AtomicInteger asked = new AtomicInteger();
    new Patience(console, Duration.ofHours(1), quiet)
        .ask(
            () -> {
              if (asked.incrementAndGet() < 3) {
                throw OttlaException.noAnswer("no_leader", "A partition has no leader.", null);
              }
              return true;
            });
  }

  @Test
  void whoIsToEndAsksNoMore() throws IOException {
    try (OttlaAdmin admin = new OttlaAdmin(deserted())) {
      Patience patience = new Patience(console, Duration.ofHours(1), Duration.ZERO);
      patience.end();

      assertThatThrownBy(() -> patience.ask(admin::isLive)).isInstanceOf(OttlaException.class);
    }
  }
}
