package io.ottla.kafka.handler.produce;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.kafka.handler.fetch.ServedTopics;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.DataCommand.ExpireKafkaProducers;
import io.ottla.state.partition.PartitionRead;
import io.ottla.storage.record.RecordBatch;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kafka's own producer at a partition that does not know it any more. */
class ForgottenProducerTest {
  @TempDir private Path directory;

  @Test
  void aForgottenProducerGoesOnByItself()
      throws IOException, InterruptedException, ExecutionException {
    try (ServedTopics served = new ServedTopics(directory)) {
      Topic topic = served.createTopic("t", 1);
      try (KafkaProducer<String, String> producer =
          new KafkaProducer<>(
              Map.of("bootstrap.servers", served.listen()),
              new StringSerializer(),
              new StringSerializer())) {
        for (int i = 0; i < 3; i++) {
          assertThat(producer.send(new ProducerRecord<>("t", "v")).get().offset()).isEqualTo(i);
        }
        served
            .group(topic, 0)
            .accumulator()
            .submitAndAwait(List.of(new ExpireKafkaProducers(Long.MAX_VALUE)));

        for (int i = 3; i < 6; i++) {
          assertThat(producer.send(new ProducerRecord<>("t", "v")).get().offset()).isEqualTo(i);
        }
      }
    }
  }

  @Test
  void aProducerKeepsItsSequencesInATopicThatIsCreatedAgain()
      throws IOException, InterruptedException, ExecutionException {
    try (ServedTopics served = new ServedTopics(directory)) {
      served.createTopic("t", 1);
      try (KafkaProducer<String, String> producer =
          new KafkaProducer<>(
              Map.of("bootstrap.servers", served.listen()),
              new StringSerializer(),
              new StringSerializer())) {
        producer.send(new ProducerRecord<>("t", "old")).get();
        served.deleteTopic("t");
        Topic topic = served.createTopic("t", 1);

        assertThat(producer.send(new ProducerRecord<>("t", "new")).get().offset()).isZero();

        var read =
            (PartitionRead.Batches)
                served.group(topic, 0).anyReader().orElseThrow().read(topic.id(), 0, 0, 1_000);
        assertThat(RecordBatch.wrap(read.bytes()).baseSequence()).isEqualTo(1);
      }
    }
  }
}
