package io.ottla.kafka.handler.produce;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.kafka.handler.fetch.SingleBrokerFixture;
import io.ottla.kafka.server.KafkaClients;
import io.ottla.state.datagroup.DataCommand.ExpireKafkaProducers;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.PartitionRead;
import io.ottla.storage.record.RecordBatch;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the Kafka Java producer against a partition that no longer has state for it. */
class UnknownProducerTest {
  @TempDir private Path directory;

  @Test
  void producerRecoversAfterItsStateExpires()
      throws IOException, InterruptedException, ExecutionException {
    try (SingleBrokerFixture broker = new SingleBrokerFixture(directory)) {
      Topic topic = broker.createTopic("t", 1);
      try (KafkaProducer<String, String> producer =
          new KafkaProducer<>(
              KafkaClients.config(broker.listen()),
              new StringSerializer(),
              new StringSerializer())) {
        for (int i = 0; i < 3; i++) {
          assertThat(producer.send(new ProducerRecord<>("t", "v")).get().offset()).isEqualTo(i);
        }
        broker
            .dataGroup(topic, 0)
            .accumulator()
            .submitAndAwait(List.of(new ExpireKafkaProducers(Long.MAX_VALUE)));

        for (int i = 3; i < 6; i++) {
          assertThat(producer.send(new ProducerRecord<>("t", "v")).get().offset()).isEqualTo(i);
        }
      }
    }
  }

  @Test
  void producerKeepsItsSequenceInRecreatedTopic()
      throws IOException, InterruptedException, ExecutionException {
    try (SingleBrokerFixture broker = new SingleBrokerFixture(directory)) {
      broker.createTopic("t", 1);
      try (KafkaProducer<String, String> producer =
          new KafkaProducer<>(
              KafkaClients.config(broker.listen()),
              new StringSerializer(),
              new StringSerializer())) {
        producer.send(new ProducerRecord<>("t", "old")).get();
        broker.deleteTopic("t");
        Topic topic = broker.createTopic("t", 1);

        assertThat(producer.send(new ProducerRecord<>("t", "new")).get().offset()).isZero();

        var read =
            (PartitionRead.Batches)
                broker.dataGroup(topic, 0).anyReader().orElseThrow().read(topic.id(), 0, 0, 1_000);
        assertThat(RecordBatch.wrap(read.bytes()).baseSequence()).isEqualTo(1);
      }
    }
  }
}
