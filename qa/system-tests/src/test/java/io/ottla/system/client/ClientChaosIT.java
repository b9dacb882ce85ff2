package io.ottla.system.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.client.TopicPartition;
import io.ottla.client.consumer.ConsumerConfig;
import io.ottla.client.consumer.ConsumerRecord;
import io.ottla.client.consumer.OttlaConsumer;
import io.ottla.client.producer.OttlaProducer;
import io.ottla.client.producer.ProducerConfig;
import io.ottla.client.producer.ProducerRecord;
import io.ottla.client.producer.RecordMetadata;
import io.ottla.driver.Api;
import io.ottla.driver.DisconnectingProxy;
import io.ottla.driver.ServerProcess;
import io.ottla.system.TestServer;
import io.ottla.testkit.HangTimeout;
import io.ottla.testkit.Seeds;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the Java client under random disconnects and a server crash. Use {@code -Dottla.seed} to
 * rerun with the seed of a failed run.
 */
@Tag("soak")
class ClientChaosIT {
  private static final int RECORDS = 100_000;
  private static final int KEYS = 997;

  @TempDir private Path directory;

  @Test
  void disconnectsAndServerKillCauseNoLossDuplicatesOrReordering() throws Exception {
    long seed = Seeds.current();
    TestServer fixture = new TestServer(directory);
    ServerProcess server = fixture.start();
    RandomDisconnects disconnects = new RandomDisconnects(seed);
    try (DisconnectingProxy proxy = DisconnectingProxy.open(server.url(), disconnects)) {
      createTopic(server);
      List<CompletableFuture<RecordMetadata>> futures = new ArrayList<>();
      try (OttlaProducer producer = new OttlaProducer(config(proxy))) {
        for (int i = 0; i < RECORDS; i++) {
          if (i == RECORDS / 2) {
            server.kill();
            server = fixture.start();
            proxy.redirect(server.url());
          }
          ProducerRecord record = ProducerRecord.ofJson("t", "key-" + i % KEYS, "" + i);
          boolean hasId = i % 1_000 < 10; // rare: their long responses seldom survive the proxy
          futures.add(producer.send(hasId ? record.withId("id-" + i) : record));
        }
      }

      assertThat(proxy.requestDisconnects())
          .as("disconnects during requests, seed %d", seed)
          .isGreaterThan(10);
      assertThat(proxy.responseDisconnects())
          .as("disconnects during responses, seed %d", seed)
          .isGreaterThan(10);
      disconnects.startConsumePhase();
      assertConsumedOnceInOrder(futures, proxy, seed);
    } finally {
      server.kill();
    }
  }

  private static void createTopic(ServerProcess server) throws Exception {
    try (Api api = new Api(server.url())) {
      api.post("/cluster", Api.object().put("name", "c1")).expect(201);
      api.post("/topic", Api.object().put("name", "t").put("cluster", "c1")).expect(201);
    }
  }

  private static ProducerConfig config(DisconnectingProxy proxy) {
    return ProducerConfig.builder(proxy.url().toString())
        .maxRequestSize(64 * 1024)
        .bufferMemory(1024 * 1024)
        .compression(ProducerConfig.Compression.NONE)
        .retryBackoff(Duration.ofMillis(10))
        .build();
  }

  /** Consumes through the same proxy, so that poll responses are lost as well. */
  private static void assertConsumedOnceInOrder(
      List<CompletableFuture<RecordMetadata>> futures, DisconnectingProxy proxy, long seed)
      throws Exception {
    Map<String, Integer> lastNumberByKey = new HashMap<>();
    Map<TopicPartition, Long> nextOffsets = new HashMap<>();
    ConsumerConfig config = ConsumerConfig.builder(proxy.url().toString()).build();
    int consumedCount = 0;
    try (OttlaConsumer consumer = new OttlaConsumer(config)) {
      consumer.subscribe("t");
      while (consumedCount < RECORDS) {
        List<ConsumerRecord> records = consumer.poll(HangTimeout.DURATION);
        assertThat(records).as("after %d records, seed %d", consumedCount, seed).isNotEmpty();
        for (ConsumerRecord record : records) {
          int number = Integer.parseInt(record.valueText());
          RecordMetadata metadata = futures.get(number).get();
          assertThat(record.offset())
              .as("record %d, seed %d", number, seed)
              .isEqualTo(metadata.offset())
              .isEqualTo(nextOffsets.getOrDefault(record.topicPartition(), 0L));
          nextOffsets.put(record.topicPartition(), record.offset() + 1);
          Integer previous = lastNumberByKey.put(record.keyText(), number);
          assertThat(number - (previous == null ? number - KEYS : previous))
              .as("record %d follows record %d with the same key, seed %d", number, previous, seed)
              .isEqualTo(KEYS);
          consumedCount++;
        }
      }
    }
    assertThat(consumedCount).isEqualTo(RECORDS);
  }

  /**
   * Closes every connection after a random number of bytes. On average, a connection lasts for
   * several publish requests or several polls. Thread-safe.
   */
  private static final class RandomDisconnects implements DisconnectingProxy.DisconnectPolicy {
    private static final int MEAN_REQUEST_BYTES = 120_000;
    private static final int MEAN_RESPONSE_BYTES = 1_500;
    private static final int MEAN_POLL_BYTES = 300_000;

    private final Random random;
    private volatile int meanResponseBytes = MEAN_RESPONSE_BYTES;

    RandomDisconnects(long seed) {
      random = new Random(seed);
    }

    /** Raises the response limit to suit the larger poll responses. */
    void startConsumePhase() {
      meanResponseBytes = MEAN_POLL_BYTES;
    }

    @Override
    public synchronized long requestBytes() {
      return 1 + (long) (MEAN_REQUEST_BYTES * random.nextExponential());
    }

    @Override
    public synchronized long responseBytes() {
      return (long) (meanResponseBytes * random.nextExponential());
    }

    @Override
    public synchronized boolean shouldReset() {
      return random.nextBoolean();
    }
  }
}
