package io.ottla.kafka.handler.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.kafka.server.KafkaClients;
import io.ottla.state.metadata.Topic;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndTimestamp;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the Kafka Java consumer with manually assigned partitions. */
class JavaConsumerTest {
  @TempDir private static Path directory;
  private static SingleBrokerFixture broker;
  private static String bootstrapServers;

  @BeforeAll
  static void open() throws IOException {
    broker = new SingleBrokerFixture(directory);
    bootstrapServers = broker.listen();
  }

  @AfterAll
  static void close() throws IOException {
    broker.close();
  }

  @Test
  void consumerLooksUpOffsetsSeeksAndResetsWhenOutOfRange() {
    Topic topic = broker.createTopic("places", 1);
    for (int i = 0; i < 10; i++) {
      broker.append("places", 0, 10, 1_000L * i, 1_000L * i + 500);
    }
    broker.deleteRecordsBefore(topic, 0, 3);
    TopicPartition partition = new TopicPartition("places", 0);
    try (KafkaConsumer<byte[], byte[]> consumer = consumer(Map.of())) {
      consumer.assign(List.of(partition));

      assertThat(consumer.beginningOffsets(List.of(partition))).containsEntry(partition, 3L);
      assertThat(consumer.endOffsets(List.of(partition))).containsEntry(partition, 20L);
      OffsetAndTimestamp found = consumer.offsetsForTimes(Map.of(partition, 4_400L)).get(partition);
      assertThat(found.offset()).isEqualTo(9);
      assertThat(found.timestamp()).isEqualTo(4_500);
      assertThat(consumer.offsetsForTimes(Map.of(partition, 9_501L)))
          .containsEntry(partition, null);

      consumer.seek(partition, 17);
      assertThat(read(consumer, 3)).containsExactly(17L, 18L, 19L);
      consumer.seek(partition, 1);
      assertThat(read(consumer, 17)).as("reset from below the log start offset").startsWith(3L);
      consumer.seek(partition, 21);
      assertThat(read(consumer, 17)).as("reset from past the log end offset").startsWith(3L);
    }
  }

  @Test
  void consumerWithTinyFetchLimitsReceivesEveryBatch() {
    broker.createTopic("batches", 1);
    for (int i = 0; i < 6; i++) {
      broker.append("batches", 0, 1_000_000, i);
    }
    Map<String, Object> tinyLimits =
        Map.of(
            ConsumerConfig.MAX_PARTITION_FETCH_BYTES_CONFIG, 1,
            ConsumerConfig.FETCH_MAX_BYTES_CONFIG, 1);
    try (KafkaConsumer<byte[], byte[]> consumer = consumer(tinyLimits)) {
      TopicPartition partition = new TopicPartition("batches", 0);
      consumer.assign(List.of(partition));
      consumer.seekToBeginning(List.of(partition));

      assertThat(read(consumer, 6)).containsExactly(0L, 1L, 2L, 3L, 4L, 5L);
    }
  }

  /** Polls until at least {@code count} records have arrived, and returns their offsets. */
  private static List<Long> read(KafkaConsumer<byte[], byte[]> consumer, int count) {
    List<Long> offsets = new ArrayList<>();
    while (offsets.size() < count) {
      var records = consumer.poll(HangTimeout.DURATION);
      assertThat(records).as("records after %s", offsets).isNotEmpty();
      records.forEach(record -> offsets.add(record.offset()));
    }
    return offsets;
  }

  private static KafkaConsumer<byte[], byte[]> consumer(Map<String, Object> overrides) {
    Map<String, Object> config = KafkaClients.config(bootstrapServers, overrides);
    config.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest");
    return new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer());
  }
}
