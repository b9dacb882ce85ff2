package io.ottla.http.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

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
  void failedListenerRestartsOnSamePort() {
    Set<Thread> existingThreads = Thread.getAllStackTraces().keySet();
    HttpServer server = ListenerTest.start(100);
    int port = server.port();
    try {
      assertThat(ListenerTest.responds(port)).isTrue();

      // Make accept() fail, as it does when file descriptors are exhausted.
      List<Thread> listeners = listenersExcept(existingThreads);
      assertThat(listeners).hasSize(1);
      listeners.getFirst().interrupt();

      await().until(() -> !listeners.containsAll(listenersExcept(existingThreads)));
      await().until(() -> ListenerTest.responds(port));
      assertThat(server.port()).isEqualTo(port);
    } finally {
      server.stop();
    }
    assertThat(ListenerTest.responds(port)).isFalse();
  }

  private static List<Thread> listenersExcept(Set<Thread> excluded) {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> !excluded.contains(thread))
        .filter(thread -> thread.getName().contains("-listener"))
        .toList();
  }
}
