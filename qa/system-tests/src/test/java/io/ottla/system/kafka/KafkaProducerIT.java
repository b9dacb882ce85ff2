package io.ottla.system.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.driver.Api;
import io.ottla.testkit.KafkaCluster;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the offsets and errors that the Kafka Java producer receives for its records. */
@Tag("soak")
class KafkaProducerIT {
  private static KafkaCluster cluster;

  @TempDir private static Path directory;

  @BeforeAll
  static void start() throws IOException, InterruptedException {
    cluster = KafkaCluster.start(directory);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"0", "1", "all"})
  void returnsOffsetsUnlessAcksIsZero(String acks)
      throws IOException, InterruptedException, ExecutionException {
    String topic = "acks-" + acks;
    int recordCount = 10_000;
    cluster.createTopic(topic, 1);
    List<Future<RecordMetadata>> futures = new ArrayList<>();
    try (KafkaProducer<byte[], byte[]> producer =
        Clients.producer(cluster, Map.of(ProducerConfig.ACKS_CONFIG, acks))) {
      for (int i = 0; i < recordCount; i++) {
        futures.add(producer.send(new ProducerRecord<>(topic, bytes("v" + i))));
      }
    }

    var records = Clients.readAll(cluster, topic, 1, recordCount);
    assertThat(records).hasSize(recordCount);
    for (int i = 0; i < recordCount; i++) {
      assertThat(records.get(i).value()).isEqualTo(bytes("v" + i));
      assertThat(futures.get(i).get().offset()).isEqualTo(acks.equals("0") ? -1 : i);
    }
  }

  @Test
  void onlyOversizedRecordOfBatchFails() throws IOException, InterruptedException {
    var topic = Api.object().put("name", "limited").put("partitions", 1);
    cluster.api().post("/topic", topic.put("max_record_bytes", 10_000)).expect(201);
    List<Future<RecordMetadata>> futures = new ArrayList<>();
    Map<String, Object> batchingConfig =
        Map.of(ProducerConfig.LINGER_MS_CONFIG, 1_000, ProducerConfig.BATCH_SIZE_CONFIG, 100_000);
    try (KafkaProducer<byte[], byte[]> producer = Clients.producer(cluster, batchingConfig)) {
      for (int i = 0; i < 101; i++) {
        byte[] value = new byte[i == 50 ? 10_001 : 10];
        value[0] = (byte) i;
        futures.add(producer.send(new ProducerRecord<>("limited", value)));
      }
    }

    assertThatThrownBy(() -> futures.get(50).get())
        .hasCauseInstanceOf(RecordTooLargeException.class);
    assertThat(Clients.readAll(cluster, "limited", 1, 100))
        .extracting(record -> (int) record.value()[0])
        .containsExactlyInAnyOrderElementsOf(
            IntStream.range(0, 101).filter(i -> i != 50).boxed().toList());
  }

  @Test
  void rejectsKeylessCompactedRecordAndInternalOrUnknownTopic()
      throws IOException, InterruptedException {
    var compacted = Api.object().put("name", "compacted").put("cleanup_policy", "compact");
    cluster.api().post("/topic", compacted).expect(201);
    try (KafkaProducer<byte[], byte[]> producer =
        Clients.producer(cluster, Map.of(ProducerConfig.MAX_BLOCK_MS_CONFIG, 1_000))) {
      assertThatThrownBy(() -> send(producer, "compacted"))
          .hasCauseInstanceOf(InvalidRecordException.class);
      assertThatThrownBy(() -> send(producer, "__consumer_offsets"))
          .hasCauseInstanceOf(InvalidTopicException.class);
      assertThatThrownBy(() -> send(producer, "unknown"))
          .hasCauseInstanceOf(TimeoutException.class)
          .hasMessageContaining("unknown not present in metadata");
    }
  }

  @Test
  void producerContinuesAfterTopicIsRecreated()
      throws IOException, InterruptedException, ExecutionException {
    cluster.createTopic("again", 1);
    try (KafkaProducer<byte[], byte[]> producer = Clients.producer(cluster, Map.of())) {
      for (int i = 0; i < 10; i++) {
        send(producer, "again");
      }
      cluster.api().delete("/topic/again").expect(204);
      cluster.createTopic("again", 1);

      for (int i = 0; i < 10; i++) {
        assertThat(send(producer, "again").offset()).isEqualTo(i);
      }
    }
  }

  @Test
  void servesHundredUnthrottledProducersWithoutStarvingHttp()
      throws IOException, InterruptedException, ExecutionException {
    cluster.createTopic("crowded", 3);
    List<KafkaProducer<byte[], byte[]>> producers = new ArrayList<>();
    List<Future<RecordMetadata>> futures = new ArrayList<>();
    try {
      for (int i = 0; i < 100; i++) {
        producers.add(
            Clients.producer(cluster, Map.of(ProducerConfig.BUFFER_MEMORY_CONFIG, 50_000)));
      }
      for (int round = 0; round < 200; round++) {
        for (KafkaProducer<byte[], byte[]> producer : producers) {
          futures.add(producer.send(new ProducerRecord<>("crowded", new byte[1_000])));
        }
        if (round % 20 == 0) {
          var event = Api.object().put("topic", "crowded").put("value", round);
          cluster.api().post("/events", event).expect(201);
        }
      }
      for (Future<RecordMetadata> future : futures) {
        future.get();
      }
    } finally {
      producers.forEach(KafkaProducer::close);
    }
  }

  private static RecordMetadata send(KafkaProducer<byte[], byte[]> producer, String topic)
      throws InterruptedException, ExecutionException {
    return producer.send(new ProducerRecord<>(topic, bytes("v"))).get();
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
