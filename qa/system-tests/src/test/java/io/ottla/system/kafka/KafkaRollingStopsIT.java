package io.ottla.system.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.KafkaCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.SplittableRandom;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Brokers that are stopped and started one after the other, while Kafka's producer sends. */
@Tag("slow")
class KafkaRollingStopsIT {
  private static final String TOPIC = "numbers";
  private static final Duration LIMIT = Duration.ofSeconds(60);

  private final long seed = Long.getLong("ottla.seed", System.nanoTime());

  @TempDir private Path directory;

  @Test
  void noRecordFailsOrIsLost() throws IOException, InterruptedException {
    try (KafkaCluster server = KafkaCluster.start(directory)) {
      server.createTopic(TOPIC, 1);
      try (NumberedWriter writer =
          NumberedWriter.start(server, TOPIC, new SplittableRandom(seed), true)) {
        writer.awaitAcks(5_000);
        for (int broker = 1; broker <= KafkaCluster.BROKERS; broker++) {
          server.stop(broker);
          writer.awaitAcks(5_000);
          server.restart(broker);
          awaitWhole(server);
        }
        writer.awaitAcks(5_000);
        long sent = writer.finish();

        assertThat(Clients.readAll(server, TOPIC, 1, (int) sent)).hasSize((int) sent);
        System.out.printf(
            "seed %d: %d records, longest wait %s%n", seed, sent, writer.longestWait());
      }
    }
  }

  /** Waits until all brokers run and have everything. */
  private static void awaitWhole(KafkaCluster server) {
    Awaitility.await()
        .atMost(LIMIT)
        .until(() -> server.api().get("/health/ready?scope=node").status() == 200);
  }
}
