package io.ottla.client.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.client.OttlaException;
import io.ottla.testkit.FakeServer;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ErasuresTest {
  private static final String STATUS = "GET /topic/t/erasures/e";
  private static final String RUNNING =
      """
      {"id":"e","topic":"t","state":"running","requested_at":"2026-01-01T00:00:00Z","completed_at":null,\
      "key_count":1,"erased_events":0,"cancelled_jobs":0,\
      "remaining_offsets":null,"waiting":[]}\
      """;

  @AutoClose private FakeServer server;
  @AutoClose private OttlaAdmin admin;

  @BeforeEach
  void start() throws IOException {
    server = FakeServer.start();
    admin = new OttlaAdmin(server.url().toString());
  }

  @Test
  void waitSurvivesARetriableFailure() throws InterruptedException, TimeoutException {
    server.stub(STATUS, 502, "Bad Gateway");
    server.stub(STATUS, 200, RUNNING.replace("running", "completed"));

    assertThat(admin.erasures(null).await("t", "e", HangTimeout.DURATION).isCompleted()).isTrue();
  }

  @Test
  void waitForAPartialErasureFails() {
    server.stub(STATUS, 200, RUNNING.replace("running", "partial"));

    assertThatThrownBy(() -> admin.erasures(null).await("t", "e", Duration.ZERO))
        .isInstanceOfSatisfying(
            OttlaException.class, e -> assertThat(e.code()).isEqualTo("erasure_partial"));
  }

  @Test
  void waitNeverReturnsARunningErasure() {
    server.stub(STATUS, 200, RUNNING);

    assertThatThrownBy(() -> admin.erasures(null).await("t", "e", Duration.ZERO))
        .isInstanceOf(TimeoutException.class);
  }

  @Test
  void requestIsNotRepeated() {
    server.stub("POST /topic/t/erasures", 502, "Bad Gateway");

    assertThatThrownBy(() -> admin.erasures(null).start("t", List.of("k"), false))
        .isInstanceOf(OttlaException.class);
    assertThat(server.requests()).hasSize(1);
  }
}
