package io.ottla.system.kafka;

import io.ottla.testkit.HangTimeout;
import io.ottla.testkit.KafkaCluster;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Creates Kafka Java clients for a test cluster, with default settings unless overridden. */
final class Clients {
  private Clients() {}

  static KafkaProducer<byte[], byte[]> producer(
      KafkaCluster cluster, Map<String, Object> overrides) {
    Map<String, Object> config = new HashMap<>(overrides);
    config.put(ProducerConfig.BOOTSTRAP_SERVERS_CONFIG, cluster.bootstrapServers());
    return new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
  }

  /** Returns a consumer whose {@code auto.offset.reset} defaults to {@code earliest}. */
  static KafkaConsumer<byte[], byte[]> consumer(
      KafkaCluster cluster, Map<String, Object> overrides) {
    Map<String, Object> config = new HashMap<>(overrides);
    config.put(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG, cluster.bootstrapServers());
    config.putIfAbsent(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest");
    return new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer());
  }

  /**
   * Reads all partitions of a topic from the beginning, without a consumer group.
   *
   * @return at least the expected number of records, or fewer if none arrives within the hang
   *     timeout
   */
  static List<ConsumerRecord<byte[], byte[]>> readAll(
      KafkaCluster cluster, String topic, int partitionCount, int expectedCount) {
    List<ConsumerRecord<byte[], byte[]>> consumed = new ArrayList<>();
    try (KafkaConsumer<byte[], byte[]> consumer = consumer(cluster, Map.of())) {
      List<TopicPartition> topicPartitions =
          IntStream.range(0, partitionCount).mapToObj(i -> new TopicPartition(topic, i)).toList();
      consumer.assign(topicPartitions);
      consumer.seekToBeginning(topicPartitions);
      while (consumed.size() < expectedCount) {
        ConsumerRecords<byte[], byte[]> batch = consumer.poll(HangTimeout.DURATION);
        if (batch.isEmpty()) {
          return consumed;
        }
        batch.forEach(consumed::add);
      }
    }
    return consumed;
  }
}
