package io.ottla.kafka.handler.produce;

import static io.ottla.platform.memory.TestBudgets.withBrokers;
import static io.ottla.platform.memory.TestBudgets.withStateBytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.DataGroup;
import io.ottla.kafka.handler.fetch.SingleBrokerFixture;
import io.ottla.kafka.server.KafkaClients;
import io.ottla.platform.memory.MemoryBudget;
import io.ottla.state.datagroup.DataCommand.ExpireIdleProducers;
import io.ottla.state.limit.StateKind;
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
import org.junit.jupiter.api.Tag;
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
            .submitAndAwait(
                List.of(new ExpireIdleProducers(StateKind.KAFKA_PRODUCER_STATE, Long.MAX_VALUE)));

        for (int i = 3; i < 6; i++) {
          assertThat(producer.send(new ProducerRecord<>("t", "v")).get().offset()).isEqualTo(i);
        }
      }
    }
  }

  @Test
  @Tag("merge")
  void producerAtTheLimitRetriesUntilAnotherIsEvicted() throws Exception {
    MemoryBudget forOneProducer =
        withStateBytes(withBrokers(MemoryBudget.ofHeap(1L << 30), 1), 5_600);
    try (var broker =
        new SingleBrokerFixture(directory, settings -> settings.withMemory(forOneProducer))) {
      DataGroup group = broker.dataGroup(broker.createTopic("t", 1), 0);
      await()
          .until(() ->
              group.localLeader().orElseThrow().limits().of(StateKind.KAFKA_PRODUCER_STATE)
                  < 1_000);
      var config = KafkaClients.config(broker.listen());
      try (var ended =
          new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
        ended.send(new ProducerRecord<>("t", "ended")).get();
      }

      try (var next = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
        var sent = next.send(new ProducerRecord<>("t", "next"));
        await().until(() -> sent.isDone() || hasRetried(next));
        group
            .accumulator()
            .submitAndAwait(
                List.of(new ExpireIdleProducers(StateKind.KAFKA_PRODUCER_STATE, Long.MAX_VALUE)));

        assertThat(sent.get().offset()).isEqualTo(1);
        assertThat(hasRetried(next)).isTrue();
      }
    }
  }

  private static boolean hasRetried(KafkaProducer<?, ?> producer) {
    return producer.metrics().entrySet().stream()
        .filter(metric -> metric.getKey().name().equals("record-retry-total"))
        .anyMatch(metric -> (double) metric.getValue().metricValue() > 0);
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
