package io.ottla.system.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.KafkaCluster;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.SplittableRandom;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Performs a rolling restart of the brokers while a Kafka producer is sending.
 *
 * <p>No record may fail.
 */
@Tag("soak")
class KafkaRollingRestartIT {
  private static final String TOPIC = "numbers";

  private final long seed = Seeds.current();

  @TempDir private Path directory;

  @Test
  void noRecordFailsOrIsLost() throws IOException, InterruptedException {
    try (KafkaCluster cluster = KafkaCluster.start(directory)) {
      cluster.createTopic(TOPIC, 1);
      try (NumberedWriter writer =
          NumberedWriter.start(cluster, TOPIC, new SplittableRandom(seed), true)) {
        writer.awaitAcks(5_000);
        for (int broker = 1; broker <= KafkaCluster.BROKERS; broker++) {
          cluster.stop(broker);
          writer.awaitAcks(5_000);
          cluster.restart(broker);
          awaitInSync(cluster);
        }
        writer.awaitAcks(5_000);
        long sent = writer.finish();

        var records = Clients.readAll(cluster, TOPIC, 1, (int) sent);
        assertThat(records).hasSize((int) sent);
        for (int i = 0; i < records.size(); i++) {
          assertThat(records.get(i).value())
              .asString(StandardCharsets.US_ASCII)
              .isEqualTo(Integer.toString(i));
        }
        System.out.printf(
            "seed %d: %d records, max time between acks %s%n", seed, sent, writer.maxAckGap());
      }
    }
  }

  /** Waits until all brokers are running and in sync. */
  private static void awaitInSync(KafkaCluster cluster) {
    Awaitility.await().until(() -> cluster.api().get("/health/ready?scope=node").status() == 200);
  }
}
