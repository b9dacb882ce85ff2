package io.ottla.kafka.warmup;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Writes and reads a topic with Kafka's client, as fast as the server lets it. Ends within a minute
 * even if the server never answers, since a user's first start waits for the training.
 */
public final class KafkaLoad {
  private static final int VALUE_BYTES = 200;
  private static final Duration POLL = Duration.ofMillis(100);

  /** How long the client waits for a server that does not answer, in milliseconds. */
  private static final Map<String, Object> PATIENCE =
      Map.of("max.block.ms", 5_000, "request.timeout.ms", 10_000, "delivery.timeout.ms", 20_000);

  private KafkaLoad() {}

  /**
   * Writes records without keys, and then reads partition 0 from its start.
   *
   * @param bootstrap the address of a broker's port for Kafka's clients, {@code HOST:PORT}
   * @param time how long to write, and then to read
   */
  public static void run(String bootstrap, String topic, Duration time) {
    write(bootstrap, topic, time);
    read(bootstrap, new TopicPartition(topic, 0), time);
  }

  @SuppressWarnings("FutureReturnValueIgnored") // a record that fails costs the training nothing
  private static void write(String bootstrap, String topic, Duration time) {
    SplittableRandom random = new SplittableRandom(0);
    long startNanos = System.nanoTime();
    Map<String, Object> settings = new HashMap<>(PATIENCE);
    settings.put("bootstrap.servers", bootstrap);
    try (KafkaProducer<byte[], byte[]> producer =
        new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
      while (System.nanoTime() - startNanos < time.toNanos()) {
        byte[] value = new byte[VALUE_BYTES];
        random.nextBytes(value);
        producer.send(new ProducerRecord<>(topic, value));
      }
    }
  }

  private static void read(String bootstrap, TopicPartition partition, Duration time) {
    long startNanos = System.nanoTime();
    try (KafkaConsumer<byte[], byte[]> consumer =
        new KafkaConsumer<>(
            Map.of("bootstrap.servers", bootstrap),
            new ByteArrayDeserializer(),
            new ByteArrayDeserializer())) {
      consumer.assign(List.of(partition));
      consumer.seekToBeginning(List.of(partition));
      while (System.nanoTime() - startNanos < time.toNanos()) {
        consumer.poll(POLL);
      }
    }
  }
}
