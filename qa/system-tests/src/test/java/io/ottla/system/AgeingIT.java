package io.ottla.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.driver.Api;
import io.ottla.driver.ServerMemory;
import io.ottla.driver.ServerProcess;
import io.ottla.testkit.SmallestMemory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Stores much more than the smallest {@code memory} holds, and checks that the live heap does not
 * follow, that the code cache does not fill, and that the process stays within the setting.
 *
 * <p>Each round adds one batch to each of 400 partitions. A batch is slightly larger than the index
 * interval, which gives the most index entries. Half of the partitions keep one large segment. The
 * others have many small ones, and either a queue or compaction. All topics are read by key, and so
 * have a key index.
 */
class AgeingIT {
  private static final Map<String, Integer> PARTITIONS =
      Map.of("large", 200, "jobs", 190, "compacted", 10);
  private static final byte[] VALUE =
      ('"' + "x".repeat(4_130) + '"').getBytes(StandardCharsets.UTF_8);
  private static final long ROUND_BYTES = 400L * VALUE.length;
  private static final long MEGABYTE = 1_000_000;
  private static final int COMPACTED_KEYS = 50;

  /** Allows for open files, buffered index entries and classes that are loaded late. */
  private static final long UNCOUNTED_GROWTH_BYTES = 2 * MEGABYTE;

  @TempDir private Path directory;

  @AutoClose private ServerProcess server;
  @AutoClose private Api api;
  private int memoryMib = SmallestMemory.MIB;
  private long rounds;

  @Test
  @Tag("merge")
  void heapIsFlatUpTo400Megabytes() throws Exception {
    assertHeapIsFlat(40 * MEGABYTE, 400 * MEGABYTE, 128 << 10);
  }

  @Test
  @Tag("soak")
  void heapIsFlatUpToTenGigabytes() throws Exception {
    assertHeapIsFlat(1_000 * MEGABYTE, 10_000 * MEGABYTE, 1 << 20);
  }

  @Test
  @Tag("soak")
  void heapIsFlatWithTheStandardProfile() throws Exception {
    memoryMib = 1024;

    assertHeapIsFlat(1_000 * MEGABYTE, 10_000 * MEGABYTE, 1 << 20);
  }

  /** At startup, each of the nine replicas reads its own copy of the journal. */
  @Test
  @Tag("soak")
  void threeBrokersStartAfterEachKill() throws Exception {
    create(3, 1 << 20);

    for (int kill = 1; kill <= 3; kill++) {
      publishUpTo(170 * MEGABYTE * kill);
      killAndCheckThatNothingIsLost();
    }
  }

  private void assertHeapIsFlat(long earlyBytes, long lateBytes, int segmentBytes)
      throws Exception {
    create(1, segmentBytes);
    publishUpTo(earlyBytes);
    long earlyHeapBytes = liveHeapBytes();
    long earlySegmentBytes = countedSegmentBytes();

    publishUpTo(lateBytes);

    long countedBytes = countedSegmentBytes() - earlySegmentBytes;
    // A compaction pass in progress holds memory until it ends.
    await()
        .untilAsserted(() -> {
          long growthBytes = liveHeapBytes() - earlyHeapBytes;
          System.out.printf(
              "live heap: earlyBytes=%d growthBytes=%d countedBytes=%d%n",
              earlyHeapBytes, growthBytes, countedBytes);
          assertThat(growthBytes)
              .isLessThan(earlyHeapBytes / 5)
              .isLessThan(countedBytes + UNCOUNTED_GROWTH_BYTES);
        });
    assertThat(countedBytes).as("the heap for new segments").isPositive();
    assertThat(metric("ottla_key_index_bytes{")).isPositive();
    double codeBytes = metric("jvm_memory_pool_used_bytes{pool=\"Code");
    System.out.printf("code cache: usedBytes=%.0f%n", codeBytes);
    assertThat(codeBytes).isBetween(1.0, metric("jvm_memory_pool_max_bytes{pool=\"Code") * 3 / 4);
    killAndCheckThatNothingIsLost();
  }

  private void start() throws Exception {
    server = new TestServer(directory).startWithMemory(memoryMib);
    api = new Api(server.url());
    TestServer.awaitReady(server, api);
  }

  private void create(int brokers, int segmentBytes) throws Exception {
    start();
    api.post("/cluster", Api.object().put("name", "c1").put("num_brokers", brokers)).expect(201);
    api.post("/topic", topic("large")).expect(201);
    api.post("/topic", topic("jobs").put("segment_bytes", segmentBytes)).expect(201);
    api.post(
            "/topic",
            topic("compacted").put("segment_bytes", segmentBytes).put("cleanup_policy", "compact"))
        .expect(201);
    api.post(
            "/topic",
            Api.object().put("name", "padding").put("partitions", 1).put("compression", "none"))
        .expect(201);
    api.post("/queue", Api.parse("{\"name\":\"work\",\"topics\":[\"jobs\"]}")).expect(201);
  }

  private static ObjectNode topic(String name) {
    return Api.object().put("name", name).put("partitions", PARTITIONS.get(name));
  }

  private void publishUpTo(long storedBytes) throws Exception {
    int port = api.get("/cluster/c1").expect(200).at("/brokers/0/kafka_port").asInt();
    Map<String, Object> settings =
        Map.of(
            "bootstrap.servers",
            "127.0.0.1:" + port,
            "batch.size",
            0,
            "enable.idempotence",
            false,
            "max.in.flight.requests.per.connection",
            1,
            "max.request.size",
            2 << 20);
    var failure = new AtomicReference<Exception>();
    try (var producer =
        new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
      for (; rounds * ROUND_BYTES < storedBytes && failure.get() == null; rounds++) {
        byte[] key = ("key-" + rounds % COMPACTED_KEYS).getBytes(StandardCharsets.UTF_8);
        PARTITIONS.forEach((topic, partitions) -> {
          for (int partition = 0; partition < partitions; partition++) {
            var _ =
                producer.send(
                    new ProducerRecord<>(topic, partition, key, VALUE),
                    (_, error) -> failure.compareAndSet(null, error));
          }
        });
        if (rounds % 20 == 10) {
          acceptJobs();
        }
      }
    }
    assertThat(failure.get()).isNull();
    readByKey();
  }

  /** A partition gets an index once it has 64 events. */
  private void readByKey() throws Exception {
    for (String topic : PARTITIONS.keySet()) {
      String path = "/events?key=absent&topic=" + topic;
      JsonNode page = api.get(path).expect(200);
      while (page.has("scan_limit_reached")) {
        page = api.get(path + "&cursor=" + page.required("cursor").asString()).expect(200);
      }
    }
    await().until(() -> metric("ottla_key_index_pending_partitions{") == 0);
  }

  /** Returns the sum of the samples whose name and labels begin with the prefix. */
  private double metric(String prefix) throws Exception {
    return api.text("/metrics")
        .lines()
        .filter(line -> line.startsWith(prefix))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
        .sum();
  }

  private void acceptJobs() throws Exception {
    JsonNode taken =
        api.post("/queue/work/take", Api.object().put("max_events", 100).put("wait_ms", 20_000))
            .expect(200);
    api.post("/queue/work/ack", Api.object().put("accept", taken.required("lease").asString()))
        .expect(200);
  }

  /**
   * Measures the heap with a known amount in the journal's cache. Each of these entries fills more
   * than half of a journal segment, so the one or two cached segments have one entry each.
   */
  private long liveHeapBytes() throws Exception {
    ObjectNode batch = Api.object().put("topic", "padding");
    ObjectNode event = Api.object().put("value", "x".repeat(600_000));
    batch.putArray("events").add(event).add(event);
    for (int entry = 0; entry < 4; entry++) {
      api.post("/events", batch).expect(201);
    }
    return ServerMemory.measure(server.pid()).heapBytes();
  }

  private long countedSegmentBytes() throws Exception {
    return api.get("/limits")
        .expect(200)
        .required("limits")
        .valueStream()
        .filter(limit -> limit.required("kind").asString().equals("segments"))
        .mapToLong(limit -> limit.at("/usage/used").asLong())
        .sum();
  }

  private void killAndCheckThatNothingIsLost() throws Exception {
    SmallestMemory.assertPeakBelow(memoryMib, server);
    server.kill();
    api.close();
    start();

    for (var topic : PARTITIONS.entrySet()) {
      String lastEvent =
          "/events?topic=%s&partition=%d&offset=%d"
              .formatted(topic.getKey(), topic.getValue() - 1, rounds - 1);
      await().until(() -> api.get(lastEvent).body().path("events").size() > 0);
    }
    JsonNode middle =
        api.get("/events?topic=large&partition=0&max_events=1&offset=" + rounds / 2).expect(200);
    assertThat(middle.at("/events/0/offset").asLong()).isEqualTo(rounds / 2);
    acceptJobs();
    SmallestMemory.assertPeakBelow(memoryMib, server);
  }
}
