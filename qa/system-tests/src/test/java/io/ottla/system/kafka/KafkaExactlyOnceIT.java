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
import java.util.stream.LongStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Kafka's producer while brokers, the server and connections fail. With idempotence, which it has
 * unless told otherwise, each record is stored once and in the order of sending. Without it, none
 * is lost. The client never reports an error. {@link ProducerFaultScenario} names the properties
 * that make this longer.
 */
@Tag("slow")
class KafkaExactlyOnceIT {
  private static final String AT_LEAST_ONCE = "at-least-once";

  @TempDir private Path directory;

  @Test
  void faultsLoseAndDoubleNothing() throws IOException, InterruptedException {
    try (ProducerFaultScenario trial = ProducerFaultScenario.start(directory)) {
      KafkaCluster server = trial.cluster();
      server.createTopic(AT_LEAST_ONCE, 1);
      try (NumberedWriter once =
              NumberedWriter.start(server, ProducerFaultScenario.TOPIC, trial.random(), true);
          NumberedWriter atLeastOnce =
              NumberedWriter.start(server, AT_LEAST_ONCE, trial.random(), false)) {
        ProducerFaultScenario.Outcome outcome = trial.run(once);
        long alsoSent = atLeastOnce.finish();

        assertThat(numbers(server, ProducerFaultScenario.TOPIC).toArray())
            .as("%s", outcome)
            .isEqualTo(LongStream.range(0, outcome.sent()).toArray());
        long[] found = numbers(server, AT_LEAST_ONCE).toArray();
        assertThat(LongStream.of(found).distinct().count()).as("%s", outcome).isEqualTo(alsoSent);
        System.out.printf(
            "Java: %s; without idempotence %d records, stored %d times in all%n",
            outcome, alsoSent, found.length);
      }
    }
  }

  /** Reads the numbers of a topic's only partition with Kafka's consumer. */
  private static LongStream numbers(KafkaCluster server, String topic) {
    TopicPartition partition = new TopicPartition(topic, 0);
    LongStream.Builder numbers = LongStream.builder();
    try (KafkaConsumer<byte[], byte[]> consumer = Clients.consumer(server, Map.of())) {
      consumer.assign(List.of(partition));
      consumer.seekToBeginning(List.of(partition));
      long end = consumer.endOffsets(List.of(partition)).get(partition);
      while (consumer.position(partition) < end) {
        for (ConsumerRecord<byte[], byte[]> found : consumer.poll(Duration.ofSeconds(1))) {
          numbers.add(Long.parseLong(new String(found.value(), StandardCharsets.US_ASCII)));
        }
      }
    }
    return numbers.build();
  }
}
