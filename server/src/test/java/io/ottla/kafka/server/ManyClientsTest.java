package io.ottla.kafka.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Has many clients that send nothing, and a tenth as many that send half a request. {@code
 * ottla.kafka.clients} is their number.
 */
@Isolated("it measures the heap")
class ManyClientsTest {
  private static final int CLIENTS = Integer.getInteger("ottla.kafka.clients", 200);
  private static final long MOST_HEAP_BYTES = 64 << 20;
  private static final Duration REQUEST = Duration.ofSeconds(CLIENTS > 1_000 ? 60 : 2);

  @Test
  void idleClientsCostLittleAndHalfRequestsEnd() throws IOException {
    KafkaServer.KafkaTimeouts limits =
        new KafkaServer.KafkaTimeouts(Duration.ofMinutes(10), REQUEST, Duration.ofSeconds(30));
    try (TestService service = new TestService(List.of(), limits)) {
      int port = service.listen().port();
      long heapBefore = HostileFramesTest.heapBytes();
      int halves = CLIENTS / 10;
      Process clients =
          new ProcessBuilder(
                  Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                  "-Xmx256m",
                  "-XX:+UseSerialGC",
                  "-cp",
                  Path.of(
                          IdleClients.class
                              .getProtectionDomain()
                              .getCodeSource()
                              .getLocation()
                              .getPath())
                      .toString(),
                  IdleClients.class.getName(),
                  Integer.toString(port),
                  Integer.toString(CLIENTS),
                  Integer.toString(halves))
              .redirectErrorStream(true)
              .start();
      try {
        Awaitility.await()
            .atMost(Duration.ofMinutes(5))
            .until(() -> service.server().openConnections() == CLIENTS + halves);
        assertThat(HostileFramesTest.heapBytes() - heapBefore).isLessThan(MOST_HEAP_BYTES);

        Awaitility.await()
            .atMost(REQUEST.plusSeconds(60))
            .until(() -> service.server().openConnections() == CLIENTS);
      } finally {
        clients.destroy();
      }
    }
  }
}
