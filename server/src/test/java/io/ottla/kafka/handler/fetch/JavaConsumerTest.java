package io.ottla.kafka.handler.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.metadata.Topic;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndTimestamp;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kafka's own consumer reads partitions that it chooses itself. */
class JavaConsumerTest {
  @TempDir private static Path directory;
  private static ServedTopics topics;
  private static String address;

  @BeforeAll
  static void open() throws IOException {
    topics = new ServedTopics(directory);
    address = topics.listen();
  }

  @AfterAll
  static void close() throws IOException {
    topics.close();
  }

  @Test
  void aConsumerFindsItsPlaceByEndByTimeAndByReset() {
    Topic topic = topics.createTopic("places", 1);
    for (int i = 0; i < 10; i++) {
      topics.append("places", 0, 10, 1_000L * i, 1_000L * i + 500);
    }
    topics.trim(topic, 0, 3);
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
      assertThat(read(consumer, 17)).as("reset from before the start").startsWith(3L);
      consumer.seek(partition, 21);
      assertThat(read(consumer, 17)).as("reset from behind the end").startsWith(3L);
    }
  }

  @Test
  void aConsumerWithATinyLimitGetsOneBatchAfterTheOther() {
    topics.createTopic("batches", 1);
    for (int i = 0; i < 6; i++) {
      topics.append("batches", 0, 1_000_000, i);
    }
    Map<String, Object> tiny =
        Map.of(
            ConsumerConfig.MAX_PARTITION_FETCH_BYTES_CONFIG, 1,
            ConsumerConfig.FETCH_MAX_BYTES_CONFIG, 1);
    try (KafkaConsumer<byte[], byte[]> consumer = consumer(tiny)) {
      TopicPartition partition = new TopicPartition("batches", 0);
      consumer.assign(List.of(partition));
      consumer.seekToBeginning(List.of(partition));

      assertThat(read(consumer, 6)).containsExactly(0L, 1L, 2L, 3L, 4L, 5L);
    }
  }

  /** Reads at least so many records; returns their offsets. */
  private static List<Long> read(KafkaConsumer<byte[], byte[]> consumer, int count) {
    List<Long> offsets = new ArrayList<>();
    long deadlineNanos = System.nanoTime() + Duration.ofSeconds(60).toNanos();
    while (offsets.size() < count && System.nanoTime() < deadlineNanos) {
      for (ConsumerRecord<byte[], byte[]> each : consumer.poll(Duration.ofSeconds(1))) {
        offsets.add(each.offset());
      }
    }
    return offsets;
  }

  private static KafkaConsumer<byte[], byte[]> consumer(Map<String, Object> more) {
    Map<String, Object> config = new java.util.HashMap<>(more);
    config.put(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG, address);
    config.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest");
    return new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer());
  }
}
