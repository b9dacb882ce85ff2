package io.ottla.kafka.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Connects many idle clients, and a tenth as many that send a partial request. The system property
 * {@code ottla.kafka.clients} sets the number of idle clients.
 */
@Isolated("measures heap usage")
@Tag("merge")
class ManyClientsTest {
  private static final int CLIENTS = Integer.getInteger("ottla.kafka.clients", 200);
  private static final long MAX_HEAP_GROWTH_BYTES = 64 << 20;
  private static final Duration REQUEST_TIMEOUT = Duration.ofMillis(CLIENTS > 1_000 ? 60_000 : 300);

  @Test
  void idleClientsUseLittleHeapAndPartialRequestsTimeOut() throws Exception {
    KafkaServer.Timeouts timeouts =
        new KafkaServer.Timeouts(Duration.ofHours(1), REQUEST_TIMEOUT, Duration.ofHours(1));
    try (KafkaServerFixture fixture = new KafkaServerFixture(List.of(), timeouts)) {
      int port = fixture.listen().port();
      long heapBefore = HostileFramesTest.usedHeapBytes();
      int partialCount = CLIENTS / 10;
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
                              .toURI())
                      .toString(),
                  IdleClients.class.getName(),
                  Integer.toString(port),
                  Integer.toString(CLIENTS),
                  Integer.toString(partialCount))
              .redirectErrorStream(true)
              .start();
      try {
        Awaitility.await().until(() -> fixture.metrics.connections() == CLIENTS + partialCount);

        clients.getOutputStream().write(0);
        clients.getOutputStream().flush();
        assertThat(
                clients
                    .inputReader(StandardCharsets.UTF_8)
                    .lines()
                    .anyMatch(IdleClients.SENT::equals))
            .isTrue();

        assertThat(HostileFramesTest.usedHeapBytes() - heapBefore)
            .isLessThan(MAX_HEAP_GROWTH_BYTES);

        Awaitility.await().until(() -> fixture.metrics.connections() == CLIENTS);
      } finally {
        clients.destroy();
      }
    }
  }
}
