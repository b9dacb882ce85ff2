package io.ottla.http.api;

import static io.ottla.http.api.TieredTopic.CLOSED_EVENTS;
import static io.ottla.http.api.TieredTopic.EVENTS;
import static io.ottla.http.api.TieredTopic.eventually;
import static io.ottla.http.api.TieredTopic.range;
import static io.ottla.http.api.TieredTopic.valuesOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.runtime.FaultInjectingDisk;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.platform.memory.Claimant;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.fetch.FetchBatches;
import io.ottla.service.fetch.FetchBatches.FetchLimits;
import io.ottla.service.fetch.FetchBatches.FetchedPartition;
import io.ottla.service.fetch.FetchBatches.PartitionFetch;
import io.ottla.service.fetch.FindOffsets.OffsetResult;
import io.ottla.service.fetch.FindOffsets.OffsetSpec;
import io.ottla.service.fetch.PartitionUnavailable;
import io.ottla.service.fetch.PartitionUnavailable.UnavailableReason;
import io.ottla.service.fetch.ReadBufferPool;
import io.ottla.service.fetch.RequestedPartition;
import io.ottla.storage.bucket.FaultyStore;
import io.ottla.storage.bucket.FaultyStore.Fault;
import io.ottla.storage.bucket.MemoryStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests every reader of offloaded segments, with a healthy and a faulty bucket. */
class TieredStorageTest {
  private static final FaultyStore BUCKET = new FaultyStore(new MemoryStore());

  private static EmbeddedDeployment server;
  private static Api api;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    server =
        EmbeddedDeployment.open(
            directory, new FaultInjectingDisk(), Optional.of(TieredTopic.eagerSettings(BUCKET)));
    api = server.api();
    api.post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
  }

  @AfterEach
  void heal() {
    BUCKET.heal();
  }

  @AfterAll
  static void stop() throws IOException {
    server.close();
  }

  @Test
  void allReadersReturnOffloadedEvents() {
    TieredTopic topic = TieredTopic.create(api, "read").awaitOffloaded();

    topic.awaitReadableFrom(0);

    assertThat(valuesOf(topic.read("from=1012"))).isEqualTo(range(12, EVENTS));
    assertThat(valuesOf(api.get("/events?topic=read&group=g&from=earliest&wait_ms=50000")))
        .isEqualTo(range(0, EVENTS));
    eventually(
        () -> assertThat(valuesOf(topic.read("offset=0&filter=value%3C3"))).isEqualTo(range(0, 3)));
    eventually(() ->
        assertThat(valuesOf(api.get("/search?topic=read"))).isEqualTo(range(0, EVENTS).reversed()));

    assertThat(findOffset("read", new OffsetSpec.EarliestLocal())).isEqualTo(CLOSED_EVENTS);
    assertThat(findOffset("read", new OffsetSpec.LatestTiered())).isEqualTo(CLOSED_EVENTS - 1);
  }

  @Test
  void filteredQueueFindsAnEventThatIsNotCached() {
    TieredTopic.create(api, "scan").awaitOffloaded();

    createQueue("scan", ",\"filter\":\"value == 17\"");

    assertThat(valuesOf(take("scan"))).containsExactly(17);
  }

  @Test
  void retentionWaitsForAnOffloadedJob() {
    TieredTopic topic = TieredTopic.create(api, "held");
    topic.awaitOffloaded();
    createQueue("held", ",\"filter\":\"value == 17\"");

    api.send("PATCH", "/topic/held", "{\"retention_ms\":1}").ok(200);

    await().until(() -> topic.describe().at("/partition_details/0/start_offset").asInt() >= 17);
    assertThat(valuesOf(take("held"))).containsExactly(17);
  }

  @Test
  void shortResponsesAreReportedAsAnOutageAndMakeNoDeadLetters() {
    TieredTopic topic = TieredTopic.create(api, "outage").awaitOffloaded();
    createQueue("outage", ",\"order\":\"partition\"");

    inject(Fault.SHORT_BODY, topic);

    take("outage").problem(503, "bucket_unavailable");
    topic.read("offset=0").problem(503, "bucket_unavailable");
    for (String path :
        List.of(
            "/events?topic=outage&group=h&from=earliest&wait_ms=50000",
            "/events?topic=outage&group=i&from=1003",
            "/search?topic=outage&until=1005",
            "/queue/outage/jobs?state=ready")) {
      api.get(path).problem(503, "bucket_unavailable");
    }
    eventually(() ->
        assertThat(fetch("outage", 0))
            .singleElement()
            .isEqualTo(
                new FetchedPartition.Unavailable(
                    new PartitionUnavailable(
                        UnavailableReason.BUCKET_UNAVAILABLE, Optional.empty()))));
    topic.awaitReadableFrom(CLOSED_EVENTS);

    BUCKET.heal();
    topic.awaitReadableFrom(0);
    assertThat(valuesOf(take("outage"))).isEqualTo(range(0, EVENTS));
    assertThat(api.get("/queue/outage").ok(200).required("dead").asInt()).isZero();
  }

  @Test
  void stalledDownloadDelaysNeitherPublishesNorOtherPartsOfAFetch() throws InterruptedException {
    TieredTopic topic = TieredTopic.create(api, "stall").awaitOffloaded();
    inject(Fault.STALL, topic);

    List<FetchedPartition> fetched = fetch("stall", 0, CLOSED_EVENTS);
    api.post("/events", "{\"topic\":\"stall\",\"value\":35}").ok(201);

    assertThat(fetched).map(TieredStorageTest::hasBatches).containsExactly(false, true);
    BUCKET.heal();
    eventually(() -> assertThat(fetch("stall", 0)).allMatch(TieredStorageTest::hasBatches));
  }

  @Test
  void monitoringAndChecksDownloadNothing() {
    TieredTopic.create(api, "idle").awaitOffloaded();
    long missesBefore = cluster().segmentCacheStats().misses();

    createQueue("idle", "");
    api.get("/queue/idle").ok(200);
    api.get("/topic/idle/volume?since=0&until=4000").ok(200);
    assertThat(api.get("/cluster/c1/check").ok(200).required("equal").asBoolean()).isTrue();

    assertThat(MetricsPage.read(api).value("ottla_tiering_cache_reads_total", "outcome", "miss"))
        .isEqualTo((double) missesBefore);
  }

  @Test
  void topicCannotBecomeCompactedWhileItHasOffloadedEvents() {
    TieredTopic.create(api, "state").awaitOffloaded();
    String compact = "{\"cleanup_policy\":\"compact\"}";

    api.send("PATCH", "/topic/state", compact).problem(422, "topic_compacted");

    api.delete("/topic/state/events?partition=0&before=" + CLOSED_EVENTS).ok(200);
    api.send("PATCH", "/topic/state", compact).ok(200);
  }

  private static void inject(Fault fault, TieredTopic topic) {
    String id = topic.id();
    BUCKET.inject(fault, request -> request.key().contains(id));
  }

  private static void createQueue(String topic, String moreSettings) {
    api.post(
            "/queue",
            "{\"name\":\"%s\",\"topics\":[\"%s\"],\"from\":\"earliest\"%s}"
                .formatted(topic, topic, moreSettings))
        .ok(201);
  }

  private static Api.Response take(String queue) {
    return api.post("/queue/" + queue + "/take", "{\"max_events\":100,\"wait_ms\":50000}");
  }

  private static Cluster cluster() {
    return server.deployment().onlineClusters().getFirst();
  }

  private static long findOffset(String topic, OffsetSpec spec) {
    OffsetResult result =
        server
            .services()
            .findOffsets(Permissions.ALL)
            .find(cluster(), 1, RequestedPartition.of(topic, 0, OptionalInt.empty()), spec);
    return ((OffsetResult.Found) result).offset();
  }

  /** Runs one Kafka fetch for several offsets of a topic's partition. */
  private static List<FetchedPartition> fetch(String topic, long... offsets)
      throws InterruptedException {
    RequestedPartition partition = RequestedPartition.of(topic, 0, OptionalInt.empty());
    List<PartitionFetch> requests =
        LongStream.of(offsets)
            .mapToObj(offset -> new PartitionFetch(partition, offset, 10_000))
            .toList();
    try (var lease = new ReadBufferPool(8, 64).lease(Claimant.UNRESTRICTED)) {
      return server
          .services()
          .fetchBatches(Permissions.ALL)
          .begin(cluster(), 1, requests, new FetchLimits(1, 100_000, FetchBatches.MAX_WAIT))
          .read(lease);
    }
  }

  private static boolean hasBatches(FetchedPartition result) {
    return result instanceof FetchedPartition.Batches batches && batches.bytes().hasRemaining();
  }
}
