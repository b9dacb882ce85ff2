package io.ottla.client.producer;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.client.wire.InMemoryServer;
import io.ottla.client.wire.InMemoryServer.RecordedRequest;
import io.ottla.client.wire.InMemoryServer.Reply;
import io.ottla.testkit.HangTimeout;
import io.ottla.testkit.Seeds;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a producer with a backlog, which has several requests in flight. */
class ConcurrentRequestsTest {
  private static final int RECORDS = 4000;
  private static final int PARTITIONS = 7;

  private final long seed = Seeds.current();
  private final Random random = new Random(seed);

  /** Holds the first request until all records are buffered. */
  private final CountDownLatch buffered = new CountDownLatch(1);

  /** Requests that the client has given up on, and that the server will still apply. */
  private final List<RecordedRequest> delayed = new ArrayList<>();

  /** The positions of the events with ids. */
  private final Map<Object, Map<String, Object>> positionsById = new HashMap<>();

  /** The values of the events whose partition the server has chosen, by partition. */
  private final Map<Integer, List<Object>> storedByServer = new HashMap<>();

  @AutoClose private final InMemoryServer server = InMemoryServer.withTopic("t", PARTITIONS);

  /** What a server without faults does with a publish. */
  private interface Storage {
    Reply append(RecordedRequest request);
  }

  @Test
  void fiveRequestsAreInFlightAtOnce() throws Exception {
    CountDownLatch inFlight = new CountDownLatch(5);
    server.stub(
        "POST /events",
        (request, number) -> {
          buffered.await();
          if (number > 1) {
            inFlight.countDown();
            inFlight.await();
          }
          return server.append(request);
        });

    assertThat(sendAll(ConcurrentRequestsTest::keyed)).hasSize(RECORDS);
  }

  @Test
  void lostAndDelayedRequestsKeepTheOrderOfEachPartition() throws Exception {
    injectFaults(server::append);

    List<RecordMetadata> results =
        sendAll(i ->
            switch (i % 3) {
              case 0 -> keyed(i);
              case 1 -> keyed(i).withPartition(i % PARTITIONS);
              default -> ProducerRecord.ofJson("t", null, "" + i);
            });

    delayed.forEach(server::append);
    assertStoredOnceAndInOrder(results, partition -> server.readField(partition, "value"));
  }

  @Test
  void lostAndDelayedRequestsWithIdsKeepTheOrderOfEachPartition() throws Exception {
    injectFaults(this::appendWithIds);

    List<RecordMetadata> results =
        sendAll(i ->
            (i % 2 == 0 ? keyed(i) : ProducerRecord.ofJson("t", null, "" + i)).withId("i" + i));

    assertStoredOnceAndInOrder(results, storedByServer::get);
  }

  @Test
  void addedPartitionsKeepTheOrderOfEachKey() throws Exception {
    injectFaults(request -> {
      if (positionsById.size() > RECORDS / 4) {
        server.topics.put("t", PARTITIONS + 4);
      }
      return appendWithIds(request);
    });

    sendAll(i -> keyed(i).withId("i" + i));

    assertThat(storedByServer.values().stream().mapToInt(List::size).sum()).isEqualTo(RECORDS);
    assertThat(server.received("GET /topic/t")).hasSizeGreaterThan(1);
    for (List<Object> values : storedByServer.values()) {
      Map<Long, Long> lastByKey = new HashMap<>();
      for (Object value : values) {
        assertThat(lastByKey.getOrDefault((Long) value % 97, -1L))
            .as("seed %d", seed)
            .isLessThan((Long) value);
        lastByKey.put((Long) value % 97, (Long) value);
      }
    }
  }

  @Test
  void keylessBacklogMovesToTheRemainingPartitionsOfARecreatedTopic() throws Exception {
    server.stub(
        "POST /events",
        (request, number) -> {
          buffered.await();
          if (number > 1) {
            server.topics.put("t", 1);
          }
          if (number == 1 || InMemoryServer.eventsByPartition(request).keySet().equals(Set.of(0))) {
            return server.append(request);
          }
          return Reply.of(422, InMemoryServer.error("partition_out_of_range", false, false));
        });

    List<CompletableFuture<RecordMetadata>> futures =
        sendAndFlush(i -> ProducerRecord.ofJson("t", null, "" + i));

    assertThat(futures.stream().filter(CompletableFuture::isCompletedExceptionally).count())
        .as("only the requests in flight fail, and each has fewer than 100 records")
        .isLessThan(5 * 100);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void theServerPartitionsKeysThatItEncodes(boolean isFramed) throws Exception {
    String validation = isFramed ? "framed" : "none";
    server.stub(
        "GET /topic/t",
        (request, number) ->
            Reply.of(
                200,
                Map.of(
                    "cluster", "c1", "partitions", PARTITIONS, "schema_validation", validation)));
    server.stub(
        "POST /events",
        (request, number) -> {
          buffered.await();
          return appendWithEncodedKeys(request);
        });

    List<RecordMetadata> results =
        sendAll(i ->
            ProducerRecord.ofJson("t", "" + i % 97, "" + i).withKeySchemaId(isFramed ? null : 1));

    assertThat(server.received("POST /events"))
        .flatMap(RecordedRequest::events)
        .noneMatch(event -> event.containsKey("partition"));
    assertStoredOnceAndInOrder(results, storedByServer::get);
  }

  private synchronized Reply appendWithEncodedKeys(RecordedRequest request) {
    List<Map<String, Object>> results = new ArrayList<>();
    for (Map<String, Object> event : request.events()) {
      results.add(store(Map.of("key", "encoded " + event.get("key"), "value", event.get("value"))));
    }
    return Reply.of(201, Map.of("cluster", "c1", "events", results));
  }

  private static ProducerRecord keyed(int value) {
    return ProducerRecord.ofJson("t", "key-" + value % 97, "" + value);
  }

  private List<RecordMetadata> sendAll(IntFunction<ProducerRecord> records) throws Exception {
    List<RecordMetadata> results = new ArrayList<>();
    for (CompletableFuture<RecordMetadata> future : sendAndFlush(records)) {
      results.add(future.get(HangTimeout.SECONDS, TimeUnit.SECONDS));
    }
    return results;
  }

  private List<CompletableFuture<RecordMetadata>> sendAndFlush(
      IntFunction<ProducerRecord> records) {
    ProducerConfig config =
        ProducerConfig.builder(server.url().toString())
            .maxRequestSize(6000)
            .retryBackoff(Duration.ofMillis(1))
            .deliveryTimeout(HangTimeout.DURATION)
            .build();
    List<CompletableFuture<RecordMetadata>> futures = new ArrayList<>();
    try (OttlaProducer producer = new OttlaProducer(config)) {
      for (int i = 0; i < RECORDS; i++) {
        futures.add(producer.send(records.apply(i)));
      }
      buffered.countDown();
      producer.flush();
      assertThat(futures).allMatch(CompletableFuture::isDone);
    }
    return futures;
  }

  private void injectFaults(Storage storage) {
    server.stub(
        "POST /events",
        (request, number) -> {
          buffered.await();
          return respondWithFault(request, storage);
        });
  }

  /** Loses a request or its response, or applies it after later requests. */
  private synchronized Reply respondWithFault(RecordedRequest request, Storage storage) {
    Collections.shuffle(delayed, random);
    while (!delayed.isEmpty() && random.nextInt(4) == 0) {
      storage.append(delayed.remove(0));
    }
    switch (random.nextInt(8)) {
      case 0 -> {}
      case 1 -> storage.append(request);
      case 2, 3 -> delayed.add(request);
      default -> {
        return storage.append(request);
      }
    }
    return Reply.disconnect();
  }

  /** Partitions and deduplicates as the server does. */
  private Reply appendWithIds(RecordedRequest request) {
    List<Map<String, Object>> results = new ArrayList<>();
    for (Object element : (List<?>) request.json().get("events")) {
      Map<?, ?> event = (Map<?, ?>) element;
      results.add(positionsById.computeIfAbsent(event.get("id"), id -> store(event)));
    }
    return Reply.of(201, Map.of("cluster", "c1", "events", results));
  }

  private Map<String, Object> store(Map<?, ?> event) {
    String key = (String) event.get(event.containsKey("key") ? "key" : "id");
    int partition =
        Murmur2.partition(
            Murmur2.hash(key.getBytes(StandardCharsets.UTF_8)), server.topics.get("t"));
    List<Object> values = storedByServer.computeIfAbsent(partition, absent -> new ArrayList<>());
    values.add(event.get("value"));
    return Map.of("partition", partition, "offset", values.size() - 1);
  }

  private void assertStoredOnceAndInOrder(
      List<RecordMetadata> results, IntFunction<List<Object>> storedValues) {
    for (int partition = 0; partition < PARTITIONS; partition++) {
      List<Object> expected = new ArrayList<>();
      for (int i = 0; i < RECORDS; i++) {
        if (results.get(i).partition() == partition) {
          assertThat(results.get(i).offset()).as("seed %d", seed).isEqualTo(expected.size());
          expected.add((long) i);
        }
      }
      assertThat(storedValues.apply(partition)).as("seed %d", seed).isEqualTo(expected);
    }
  }
}
