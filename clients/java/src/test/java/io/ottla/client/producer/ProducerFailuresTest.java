package io.ottla.client.producer;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.client.wire.InMemoryServer;
import io.ottla.client.wire.InMemoryServer.RecordedRequest;
import io.ottla.client.wire.InMemoryServer.Reply;
import io.ottla.testkit.HangTimeout;
import io.ottla.testkit.Seeds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Tests the producer under random server failures. To reproduce a failure, set the system property
 * {@code ottla.seed}.
 */
class ProducerFailuresTest {
  private static final int RECORDS = 10_000;
  private static final int PARTITIONS = 5;

  @Test
  void randomFailuresCauseNoLossDuplicatesOrReordering() throws Exception {
    long seed = Seeds.current();
    try (InMemoryServer server = new InMemoryServer()) {
      server.topics.put("t", PARTITIONS);
      Random random = new Random(seed);
      server.stub(
          "POST /events", (request, number) -> respondWithRandomFault(server, request, random));
      List<CompletableFuture<RecordMetadata>> futures = new ArrayList<>();

      try (OttlaProducer producer = new OttlaProducer(config(server))) {
        for (int i = 0; i < RECORDS; i++) {
          futures.add(producer.send(ProducerRecord.ofJson("t", "key-" + i % 97, "" + i)));
        }
      }

      List<List<Object>> values =
          IntStream.range(0, PARTITIONS).mapToObj(i -> server.readField(i, "value")).toList();
      for (int i = 0; i < RECORDS; i++) {
        RecordMetadata metadata = futures.get(i).get(HangTimeout.SECONDS, TimeUnit.SECONDS);
        assertThat(values.get(metadata.partition()).get((int) metadata.offset()))
            .as("record %d, seed %d", i, seed)
            .isEqualTo((long) i);
      }
      assertThat(verifyOrderPerKey(server, seed)).hasSize(97);
    }
  }

  private static ProducerConfig config(InMemoryServer server) {
    return ProducerConfig.builder(server.url().toString())
        .linger(Duration.ofMillis(1))
        .maxRequestSize(8_000)
        .bufferMemory(64_000)
        .retryBackoff(Duration.ofMillis(1))
        .maxBlock(HangTimeout.DURATION)
        .build();
  }

  /**
   * Appends all, some or none of the records, and then returns success, returns an error or
   * disconnects.
   */
  private static Reply respondWithRandomFault(
      InMemoryServer server, RecordedRequest request, Random random) {
    int choice;
    List<Integer> successfulPartitions = new ArrayList<>();
    synchronized (random) {
      choice = random.nextInt(10);
      InMemoryServer.eventsByPartition(request).keySet().stream()
          .filter(partition -> random.nextBoolean())
          .forEach(successfulPartitions::add);
    }
    return switch (choice) {
      case 0 -> Reply.disconnect();
      case 1 -> {
        server.append(request);
        yield Reply.disconnect();
      }
      case 2 -> Reply.problem(503, "no_leader", true, false);
      case 3 -> {
        server.append(request);
        yield Reply.problem(503, "not_committed", true, true);
      }
      case 4, 5 -> partialFailure(server, request, successfulPartitions);
      default -> server.append(request);
    };
  }

  /**
   * Returns a response in which only the given partitions succeed. Of the others, even partitions
   * are appended but report an unknown outcome, and odd partitions are not appended.
   */
  private static Reply partialFailure(
      InMemoryServer server, RecordedRequest request, List<Integer> successfulPartitions) {
    Map<String, Object> results = new LinkedHashMap<>();
    for (int partition : InMemoryServer.eventsByPartition(request).keySet()) {
      if (successfulPartitions.contains(partition)) {
        server.append(request, partition, results);
      } else if (partition % 2 == 0) {
        server.append(request, partition, new LinkedHashMap<>());
        results.put(
            "" + partition, InMemoryServer.failedPartition(503, "not_committed", true, true));
      } else {
        results.put("" + partition, InMemoryServer.failedPartition(503, "no_leader", true, false));
      }
    }
    return InMemoryServer.partlyCommitted(results);
  }

  /**
   * Asserts the total record count and the order of each key's values, and returns the last value
   * of each key.
   */
  private static Map<Object, Long> verifyOrderPerKey(InMemoryServer server, long seed) {
    Map<Object, Long> lastValueByKey = new LinkedHashMap<>();
    int recordCount = 0;
    for (int partition = 0; partition < PARTITIONS; partition++) {
      List<Object> keys = server.readField(partition, "key");
      List<Object> values = server.readField(partition, "value");
      for (int i = 0; i < keys.size(); i++) {
        Long previous = lastValueByKey.put(keys.get(i), (Long) values.get(i));
        assertThat((Long) values.get(i))
            .as("partition %d offset %d, seed %d", partition, i, seed)
            .isGreaterThan(previous == null ? -1 : previous);
        recordCount++;
      }
    }
    assertThat(recordCount).as("records, seed %d", seed).isEqualTo(RECORDS);
    return lastValueByKey;
  }
}
