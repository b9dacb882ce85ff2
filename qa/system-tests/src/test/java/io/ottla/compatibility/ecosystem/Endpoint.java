package io.ottla.compatibility.ecosystem;

import java.io.IOException;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.awaitility.Awaitility;

/** An Ottla or Kafka cluster, as Kafka clients see it. Keys and values are text. Thread-safe. */
final class Endpoint implements AutoCloseable {
  private static final Duration POLL_TIMEOUT = Duration.ofMillis(100);

  private final String bootstrapServers;
  private final String securitySettings;
  private final int replicationFactor;
  private final Admin admin;

  /**
   * Creates a client of the cluster.
   *
   * @param securitySettings the lines of a properties file; empty for an unsecured cluster
   * @param replicationFactor the factor that suits this cluster
   */
  Endpoint(String bootstrapServers, String securitySettings, int replicationFactor) {
    this.bootstrapServers = bootstrapServers;
    this.securitySettings = securitySettings;
    this.replicationFactor = replicationFactor;
    this.admin = Admin.create(properties());
  }

  String bootstrapServers() {
    return bootstrapServers;
  }

  String securitySettings() {
    return securitySettings;
  }

  int replicationFactor() {
    return replicationFactor;
  }

  Admin admin() {
    return admin;
  }

  /** Returns the lines of a properties file that a client needs to connect, each with a prefix. */
  String clientSettings(String prefix) {
    return ("bootstrap.servers=" + bootstrapServers + "\n" + securitySettings)
        .lines()
        .map(line -> prefix + line + "\n")
        .collect(Collectors.joining());
  }

  private Properties properties(String... settings) {
    Properties properties = new Properties();
    try {
      properties.load(new StringReader(clientSettings("") + String.join("\n", settings)));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return properties;
  }

  void createTopic(String name, int partitions, Map<String, String> settings) throws Exception {
    NewTopic topic = new NewTopic(name, partitions, (short) replicationFactor).configs(settings);
    admin.createTopics(List.of(topic)).all().get();
  }

  /** Returns the settings that were given for a topic, without defaults. */
  Map<String, String> topicSettings(String topic) throws Exception {
    ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
    return admin.describeConfigs(List.of(resource)).all().get().get(resource).entries().stream()
        .filter(entry -> entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG)
        .collect(Collectors.toMap(ConfigEntry::name, ConfigEntry::value));
  }

  /** Returns a topic's partitions in order. Fails if the topic does not exist. */
  List<TopicPartition> partitions(String topic) throws Exception {
    return admin
        .describeTopics(List.of(topic))
        .allTopicNames()
        .get()
        .get(topic)
        .partitions()
        .stream()
        .map(partition -> new TopicPartition(topic, partition.partition()))
        .toList();
  }

  /** Returns the sum of a group's committed offsets in all its partitions. */
  long committedOffsetSum(String group) throws Exception {
    return admin
        .listConsumerGroupOffsets(group)
        .partitionsToOffsetAndMetadata()
        .get()
        .values()
        .stream()
        .mapToLong(OffsetAndMetadata::offset)
        .sum();
  }

  /** Creates a producer with additional settings, each as {@code name=value}. */
  KafkaProducer<String, String> producer(String... settings) {
    return new KafkaProducer<>(
        properties(settings), new StringSerializer(), new StringSerializer());
  }

  /** Sends records, and waits until all are acknowledged. */
  void send(List<ProducerRecord<String, String>> records, String... settings) throws Exception {
    try (var producer = producer(settings)) {
      for (var result : records.stream().map(producer::send).toList()) {
        result.get();
      }
    }
  }

  /** Returns the values of a topic's committed records, ordered by partition and offset. */
  List<String> values(String topic) throws Exception {
    return read(topic).stream().map(ConsumerRecord::value).toList();
  }

  /**
   * Reads a topic to its end, and returns its committed records, ordered by partition and offset.
   *
   * @param settings consumer settings, each as {@code name=value}. With {@code group.id}, the
   *     consumer starts at the group's offsets, and commits new ones
   */
  List<ConsumerRecord<String, String>> read(String topic, String... settings) throws Exception {
    List<TopicPartition> partitions = partitions(topic);
    Properties properties = properties(settings);
    properties.putIfAbsent("isolation.level", "read_committed");
    properties.put("auto.offset.reset", "earliest");
    properties.put("fetch.max.wait.ms", "50");
    List<ConsumerRecord<String, String>> records = new ArrayList<>();
    try (var consumer =
        new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer())) {
      consumer.assign(partitions);
      Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
      Awaitility.await("the end of " + topic)
          .atMost(Program.TIMEOUT)
          .pollInSameThread()
          .dontCatchUncaughtExceptions()
          .until(() -> {
            consumer.poll(POLL_TIMEOUT).forEach(records::add);
            return partitions.stream()
                .allMatch(partition -> consumer.position(partition) >= ends.get(partition));
          });
      if (properties.containsKey("group.id")) {
        consumer.commitSync();
      }
    }
    records.sort(Comparator.comparingInt(ConsumerRecord::partition));
    return records;
  }

  @Override
  public void close() {
    admin.close(Duration.ZERO);
  }
}
