package io.ottla.system.matrix;

import static io.ottla.system.matrix.MatrixAssertions.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.driver.Api;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** A feature that uses Kafka's transactional producer and a {@code read_committed} consumer. */
abstract class KafkaTransactionFeature extends Feature {
  /** Its transactional id is the name of the topic. */
  KafkaProducer<String, String> producer;

  final KafkaConsumer<String, String> consumer;

  KafkaTransactionFeature(TestTopic topic) {
    super(topic);
    Map<String, Object> consumerSettings =
        Map.of(
            "group.id",
            topic.name() + "-group",
            "enable.auto.commit",
            false,
            "isolation.level",
            "read_committed",
            "fetch.max.wait.ms",
            10);
    producer = newProducer(topic);
    consumer =
        new KafkaConsumer<>(
            admin.kafkaConfig(consumerSettings),
            new StringDeserializer(),
            new StringDeserializer());
  }

  private static KafkaProducer<String, String> newProducer(TestTopic topic) {
    Map<String, Object> producerSettings =
        Map.of(
            "transactional.id",
            topic.name(),
            "transaction.timeout.ms",
            MatrixServer.LONGER_THAN_TEST_MS);
    return new KafkaProducer<>(
        topic.server().admin().kafkaConfig(producerSettings),
        new StringSerializer(),
        new StringSerializer());
  }

  /** Checks that the producer cannot commit its current transaction, and replaces it. */
  final void producerIsFenced() {
    assertThatThrownBy(
            () -> {
              send(topic, 0, "fenced");
              producer.commitTransaction();
            })
        .isInstanceOfAny(ExecutionException.class, KafkaException.class);
    producer.close(Duration.ZERO);
    producer = newProducer(topic);
    producer.initTransactions();
  }

  @Override
  final void allowCompaction() throws Exception {
    queue.delete();
  }

  /** Writes a JSON string in the current transaction, and waits for the acknowledgement. */
  final void send(TestTopic target, int partition, String value) throws Exception {
    producer
        .send(new ProducerRecord<>(target.name(), partition, TestTopic.KEY, '"' + value + '"'))
        .get();
  }

  /** Waits until the outcome of the last transaction has reached partition 0. */
  static void awaitStable(TestTopic target) {
    eventually(() ->
        assertThat(target.offset("last_stable_offset")).isEqualTo(target.offset("end_offset")));
  }

  /** Checks the committed values of partition 0 over both protocols. */
  final void assertReadable(String... expected) throws Exception {
    assertThat(topic.read()).as("over HTTP").containsExactly(expected);

    var partition = new TopicPartition(topic.name(), 0);
    long lastStableOffset = topic.offset("last_stable_offset");
    List<String> consumed = new ArrayList<>();
    consumer.assign(List.of(partition));
    consumer.seek(partition, topic.offset("start_offset"));
    eventually(() -> {
      consumer
          .poll(Duration.ofMillis(50))
          .forEach(record -> consumed.add(Api.parse(record.value()).asString()));
      assertThat(consumer.position(partition)).isGreaterThanOrEqualTo(lastStableOffset);
    });
    assertThat(consumed).as("over the Kafka protocol").containsExactly(expected);
  }

  /** Checks that the producer can abort and commit again, in the topic's last partition. */
  final void runsNewTransactions() throws Exception {
    producer.beginTransaction();
    send(topic, topic.lastPartition(), "discarded");
    producer.abortTransaction();
    producer.beginTransaction();
    send(topic, topic.lastPartition(), "next");
    producer.commitTransaction();

    queue.assertDelivers("next");
  }

  final void neighborCannotFenceProducer() throws Exception {
    server.neighbor().assertForbidden("DELETE /transaction/" + topic.name());
    server.neighbor().assertForbidden("DELETE /transactional-id?id=" + topic.name());
    try (RawKafkaClient kafka =
        server.neighbor().connectToBroker(server.coordinatorOf(topic.name()))) {
      assertThat(Errors.forCode(kafka.initProducerId(topic.name()).errorCode()))
          .isEqualTo(Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
    }
  }

  @Override
  public final void close() {
    producer.close(Duration.ZERO);
    consumer.close();
  }
}
