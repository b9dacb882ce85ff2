package io.ottla.benchmarks.race;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Creates thousands of partitions, kills all nodes and starts them again, and then measures the
 * idle servers. The creation and the restart are each measured once, and end when every partition
 * has acknowledged a record.
 */
record ManyPartitionsScenario() implements ComparisonScenario {
  private static final int MAX_PARTITIONS_PER_TOPIC = 1_000;
  private static final int WRITE_TIMEOUT_MS = (int) Duration.ofMinutes(10).toMillis();
  private static final int MAX_BACKOFF_MS = 200;

  /** Small enough that the producer's buffer has room for a batch of every partition. */
  private static final int BATCH_BYTES = 256;

  /** The default memory of one Ottla process, and the small profile, allow fewer partitions. */
  @Override
  public boolean appliesTo(Entrant entrant) {
    return entrant.isKafka() || entrant == Entrant.OTTLA;
  }

  @Override
  public void run(ComparisonHarness harness) throws IOException, InterruptedException {
    SystemUnderTest system = harness.system();
    Map<String, Integer> topics = new LinkedHashMap<>();
    for (int left = harness.options().partitions; left > 0; left -= MAX_PARTITIONS_PER_TOPIC) {
      topics.put("many-" + topics.size(), Math.min(left, MAX_PARTITIONS_PER_TOPIC));
    }

    long startNanos = System.nanoTime();
    for (Map.Entry<String, Integer> topic : topics.entrySet()) {
      system.ensureTopic(topic.getKey(), topic.getValue());
    }
    try (Producer<byte[], byte[]> producer = openProducer(system)) {
      writeToEach(producer, topics, 0);
      harness.save(Map.of(Metric.CREATION, (System.nanoTime() - startNanos) / 1e9));
    }

    for (int node : system.nodes()) {
      system.kill(node);
    }
    startNanos = System.nanoTime();
    system.launch();
    try (Producer<byte[], byte[]> producer = openProducer(system)) {
      writeToEach(producer, topics, 1);
      harness.save(Map.of(Metric.RECOVERY, (System.nanoTime() - startNanos) / 1e9));
    }

    system.awaitReady();
    for (String topic : topics.keySet()) {
      system.topics().awaitInSync(topic);
    }
    // Each system has periodic work that follows the writes, such as a checkpoint.
    Thread.sleep(Duration.ofSeconds(harness.options().firstMinuteSeconds));
    new IdleScenario().run(harness);
  }

  /** Returns a producer that retries often, so that its backoff adds little to the result. */
  private static Producer<byte[], byte[]> openProducer(SystemUnderTest system) {
    Map<String, Object> config =
        Map.of(
            "bootstrap.servers", system.bootstrapServers(),
            "batch.size", BATCH_BYTES,
            "max.block.ms", WRITE_TIMEOUT_MS,
            "delivery.timeout.ms", WRITE_TIMEOUT_MS,
            "reconnect.backoff.max.ms", MAX_BACKOFF_MS,
            "retry.backoff.max.ms", MAX_BACKOFF_MS);
    return new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
  }

  /**
   * Writes one record to each partition, and waits for all acknowledgements.
   *
   * @param topics the number of partitions of each topic
   * @throws IOException if a write fails or gets another offset, as it would after a lost record
   */
  static void writeToEach(
      Producer<byte[], byte[]> producer, Map<String, Integer> topics, long expectedOffset)
      throws IOException, InterruptedException {
    List<Future<RecordMetadata>> writes = new ArrayList<>();
    topics.forEach((topic, partitions) -> {
      for (int partition = 0; partition < partitions; partition++) {
        writes.add(producer.send(new ProducerRecord<>(topic, partition, null, new byte[1])));
      }
    });
    try {
      for (Future<RecordMetadata> write : writes) {
        if (write.get().offset() != expectedOffset) {
          throw new IOException("expected offset " + expectedOffset + ", but wrote " + write.get());
        }
      }
    } catch (ExecutionException e) {
      throw new IOException("a record was not acknowledged: " + e.getCause(), e);
    }
  }
}
