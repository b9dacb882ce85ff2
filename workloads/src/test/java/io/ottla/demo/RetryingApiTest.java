package io.ottla.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.driver.Api;
import io.ottla.testkit.FakeServer;
import java.io.IOException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class RetryingApiTest {
  private static final String RETRIABLE = "{\"retriable\":true}";
  private static final String PERMANENT = "{\"retriable\":false}";

  private FakeServer server;
  private RetryingApi api;

  @BeforeEach
  void start() throws IOException {
    server = FakeServer.start();
    api = new RetryingApi(server.url());
  }

  @AfterEach
  void stop() {
    api.close();
    server.close();
  }

  @Test
  void retriesOnlyRetriableErrors() throws IOException, InterruptedException {
    server.stub("GET /topic", 503, RETRIABLE).stub("GET /topic", 500, PERMANENT);

    assertThat(api.get("/topic").status()).isEqualTo(500);
    assertThat(server.requests()).hasSize(2);
  }

  @Test
  void conflictCountsAsCreatedOnlyAfterRetry() throws IOException, InterruptedException {
    server.stub("POST /topic", 503, RETRIABLE).stub("POST /topic", 409, PERMANENT);

    api.create("/topic", Api.object());

    assertThatThrownBy(() -> api.create("/topic", Api.object())).hasMessageContaining("409");
  }
}
