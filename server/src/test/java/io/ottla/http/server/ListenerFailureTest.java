package io.ottla.http.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Tests that a listener which can no longer accept connections does not go unnoticed. */
class ListenerFailureTest {
  @Test
  void closedServerSocketIsReported() {
    AtomicInteger failures = new AtomicInteger();
    HttpServer server = ListenerTest.start(100, failures::incrementAndGet);
    try {
      assertThat(ListenerTest.responds(server.port())).isTrue();
      List<Thread> acceptors =
          Thread.getAllStackTraces().keySet().stream()
              .filter(thread -> thread.getName().contains("-acceptor-"))
              .filter(thread -> thread.getName().contains("{127.0.0.1:" + server.port() + "}"))
              .toList();
      assertThat(acceptors).hasSize(1);

      acceptors.getFirst().interrupt(); // closes the socket

      await().until(() -> failures.get() == 1);
    } finally {
      server.stop();
    }
  }

  @Test
  void stopIsNotReportedAsAFailure() {
    AtomicInteger failures = new AtomicInteger();
    HttpServer server = ListenerTest.start(100, failures::incrementAndGet);

    server.stop();

    assertThat(failures).hasValue(0);
  }
}
