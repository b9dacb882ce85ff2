package io.ottla.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.ottla.driver.Api;
import io.ottla.driver.ServerProcess;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests startup, startup failures and shutdown of the server process. The tests share a server, and
 * the last one stops it.
 */
@TestMethodOrder(OrderAnnotation.class)
@Tag("merge")
class ServerProcessIT {
  /** Restores the default action. Under nohup, the server would inherit an ignored SIGHUP. */
  private static final List<String> WITH_DEFAULT_SIGHUP =
      List.of("perl", "-e", "$SIG{HUP} = 'DEFAULT'; exec @ARGV");

  @TempDir private static Path directory;

  private static TestServer fixture;
  @AutoClose private static ServerProcess server;

  @BeforeAll
  static void start() throws IOException, InterruptedException {
    fixture = new TestServer(directory);
    server = fixture.start(WITH_DEFAULT_SIGHUP, List.of());
    try (Api api = new Api(server.url())) {
      api.post("/cluster", Api.object().put("name", "c1")).expect(201);
    }
  }

  @Test
  void secondProcessOnSameDataDirectoryFailsToStart() throws IOException, InterruptedException {
    try (Api api = new Api(server.url())) {
      api.post("/topic", Api.object().put("name", "beside")).expect(201);

      var second =
          fixture.runUntilExit("--port", "0", "--data-dir", fixture.dataDirectory().toString());

      assertThat(second.exitCode()).isEqualTo(1);
      assertThat(second.output())
          .contains(fixture.dataDirectory().toString())
          .contains("in use")
          .doesNotContain("\tat ");
      api.post("/events", Api.object().put("topic", "beside").put("value", 1)).expect(201);
    }
  }

  /**
   * Leadership must return to the preferred leaders before the server reports ready, not
   * afterwards.
   */
  @Test
  @Tag("soak")
  void serverStaysReadyAfterReportingReady() throws IOException, InterruptedException {
    for (int restart = 0; restart < 3; restart++) {
      server.kill();
      server = fixture.start(WITH_DEFAULT_SIGHUP, List.of());
      try (Api api = new Api(server.url())) {
        for (int check = 0; check < 500; check++) {
          Api.Reply readiness = api.get("/health/ready");
          if (readiness.status() != 200) {
            fail(readiness.body() + "\n" + Files.readString(server.log()));
          }
        }
      }
    }
  }

  @Test
  void startupErrorNamesPortInUse() throws IOException, InterruptedException {
    String port = Integer.toString(server.url().getPort());

    var second =
        fixture.runUntilExit("--port", port, "--data-dir", directory.resolve("other").toString());

    assertThat(second.exitCode()).isEqualTo(1);
    assertThat(second.output()).contains("port " + port).doesNotContain("\tat ");
    assertThat(directory.resolve("other")).doesNotExist();
  }

  /** When a terminal is closed, both the shell and the kernel send SIGHUP. */
  @Test
  @Order(Integer.MAX_VALUE)
  void sighupShutsDownCleanly() throws IOException, InterruptedException {

    String sendSighupTwice = "kill -HUP $0; kill -HUP $0";
    new ProcessBuilder("sh", "-c", sendSighupTwice, Long.toString(server.pid())).start().waitFor();

    assertThat(server.awaitExit(HangTimeout.DURATION)).contains(0);
  }

  @Test
  void sigtermShutsDownCleanlyWithoutDataLoss() throws IOException, InterruptedException {
    try (Api api = new Api(server.url())) {
      api.post("/topic", Api.object().put("name", "t")).expect(201);
      api.post("/events", Api.object().put("topic", "t").put("key", "k").put("value", "kept"))
          .expect(201);
    }

    assertThat(server.terminate(HangTimeout.DURATION)).contains(0);

    server = fixture.start(WITH_DEFAULT_SIGHUP, List.of());
    try (Api api = new Api(server.url())) {
      var _ = TestServer.awaitReady(server, api);
      assertThat(TopicReader.readAll(api, "t").values())
          .anySatisfy(values -> assertThat(values).containsOnly(Map.entry(0L, "kept")));
    }
  }
}
