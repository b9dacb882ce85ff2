package io.ottla.http.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.testkit.HangTimeout;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** Tests that the listener is restarted after a failure. */
@Isolated("searches all threads of the process for the listener's")
@Tag("merge")
class ListenerRestartTest {
  @Test
  void failedListenerRestartsOnSamePort() throws InterruptedException {
    Set<Thread> existingThreads = Thread.getAllStackTraces().keySet();
    HttpServer server = ListenerTest.start(100);
    int port = server.port();
    try {
      assertThat(ListenerTest.responds(port)).isTrue();

      // Make accept() fail, as it does when file descriptors are exhausted.
      List<Thread> listeners =
          Thread.getAllStackTraces().keySet().stream()
              .filter(thread -> !existingThreads.contains(thread))
              .filter(thread -> thread.getName().contains("-listener"))
              .toList();
      assertThat(listeners).hasSize(1);
      listeners.getFirst().interrupt();
      assertThat(listeners.getFirst().join(HangTimeout.DURATION)).isTrue();

      await().until(() -> ListenerTest.responds(port));
      assertThat(server.port()).isEqualTo(port);
    } finally {
      server.stop();
    }
    assertThat(ListenerTest.responds(port)).isFalse();
  }
}
