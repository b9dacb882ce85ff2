package io.ottla.system.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.KafkaCluster;
import io.ottla.testkit.ProducerFaultScenario;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the Kafka producer while brokers, the server process and connections fail. With idempotence
 * (the default), each record is stored exactly once and in send order. Without it, no record is
 * lost. In both cases the client reports no error.
 *
 * <p>See {@link ProducerFaultScenario} for the system properties that extend the run.
 */
@Tag("soak")
@Timeout(value = 12, unit = TimeUnit.HOURS)
class KafkaExactlyOnceIT {
  private static final String AT_LEAST_ONCE = "at-least-once";

  @TempDir private Path directory;

  @Test
  void faultsCauseNoLossAndIdempotencePreventsDuplicates()
      throws IOException, InterruptedException {
    try (ProducerFaultScenario scenario = ProducerFaultScenario.start(directory)) {
      KafkaCluster cluster = scenario.cluster();
      cluster.createTopic(AT_LEAST_ONCE, 1);
      try (NumberedWriter idempotentWriter =
              NumberedWriter.start(cluster, ProducerFaultScenario.TOPIC, scenario.random(), true);
          NumberedWriter plainWriter =
              NumberedWriter.start(cluster, AT_LEAST_ONCE, scenario.random(), false)) {
        ProducerFaultScenario.Outcome outcome = scenario.run(idempotentWriter);
        long plainSentCount = plainWriter.finish();

        assertThat(readNumbers(cluster, ProducerFaultScenario.TOPIC).toArray())
            .as("%s", outcome)
            .isEqualTo(LongStream.range(0, outcome.sent()).toArray());
        long[] stored = readNumbers(cluster, AT_LEAST_ONCE).toArray();
        assertThat(LongStream.of(stored).distinct().count())
            .as("%s", outcome)
            .isEqualTo(plainSentCount);
        System.out.printf(
            "Java: %s; without idempotence: %d records sent, %d stored%n",
            outcome, plainSentCount, stored.length);
      }
    }
  }

  /** Reads all numbers from a single-partition topic with a Kafka consumer. */
  private static LongStream readNumbers(KafkaCluster cluster, String topic) {
    TopicPartition partition = new TopicPartition(topic, 0);
    LongStream.Builder numbers = LongStream.builder();
    try (KafkaConsumer<byte[], byte[]> consumer = Clients.consumer(cluster, Map.of())) {
      consumer.assign(List.of(partition));
      consumer.seekToBeginning(List.of(partition));
      long endOffset = consumer.endOffsets(List.of(partition)).get(partition);
      while (consumer.position(partition) < endOffset) {
        for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofSeconds(1))) {
          numbers.add(Long.parseLong(new String(record.value(), StandardCharsets.US_ASCII)));
        }
      }
    }
    return numbers.build();
  }
}
