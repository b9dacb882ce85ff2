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
 * Produces to and consumes from a topic at full speed with the Kafka Java client. Finishes within a
 * minute even if the server never responds, because the first server start waits for the training
 * run.
 */
public final class KafkaLoad {
  private static final int VALUE_BYTES = 200;
  private static final Duration POLL_TIMEOUT = Duration.ofMillis(100);

  /** Timeouts, in milliseconds, that bound the wait for an unresponsive server. */
  static final Map<String, Integer> PRODUCER_TIMEOUTS =
      Map.of("max.block.ms", 5_000, "request.timeout.ms", 10_000, "delivery.timeout.ms", 20_000);

  private KafkaLoad() {}

  /**
   * Produces records without keys, then consumes partition 0 from the beginning.
   *
   * @param bootstrap the address of a Kafka listener, as {@code HOST:PORT}
   * @param duration the duration of each of the two phases
   */
  public static void run(String bootstrap, String topic, Duration duration) {
    produce(bootstrap, topic, duration);
    consume(bootstrap, new TopicPartition(topic, 0), duration);
  }

  @SuppressWarnings("FutureReturnValueIgnored") // failed sends do not matter for training
  private static void produce(String bootstrap, String topic, Duration duration) {
    SplittableRandom random = new SplittableRandom(0);
    long startNanos = System.nanoTime();
    Map<String, Object> settings = new HashMap<>(PRODUCER_TIMEOUTS);
    settings.put("bootstrap.servers", bootstrap);
    try (KafkaProducer<byte[], byte[]> producer =
        new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
      while (System.nanoTime() - startNanos < duration.toNanos()) {
        byte[] value = new byte[VALUE_BYTES];
        random.nextBytes(value);
        producer.send(new ProducerRecord<>(topic, value));
      }
    }
  }

  private static void consume(String bootstrap, TopicPartition partition, Duration duration) {
    long startNanos = System.nanoTime();
    try (KafkaConsumer<byte[], byte[]> consumer =
        new KafkaConsumer<>(
            Map.of("bootstrap.servers", bootstrap),
            new ByteArrayDeserializer(),
            new ByteArrayDeserializer())) {
      consumer.assign(List.of(partition));
      consumer.seekToBeginning(List.of(partition));
      while (System.nanoTime() - startNanos < duration.toNanos()) {
        consumer.poll(POLL_TIMEOUT);
      }
    }
  }
}
