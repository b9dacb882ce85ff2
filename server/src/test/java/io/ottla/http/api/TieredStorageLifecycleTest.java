package io.ottla.http.api;

import static io.ottla.http.api.TieredTopic.eventually;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.ottla.cluster.backup.ClusterArchiver;
import io.ottla.cluster.node.membership.Build;
import io.ottla.cluster.runtime.FaultInjectingDisk;
import io.ottla.cluster.runtime.broker.BrokerSettings;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.platform.disk.DiskSpace;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.replication.api.TestReplicationSettings;
import io.ottla.state.metadata.CleanupPolicy;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.Topic;
import io.ottla.storage.bucket.BucketSettings;
import io.ottla.storage.bucket.FaultyStore;
import io.ottla.storage.bucket.FaultyStore.Fault;
import io.ottla.storage.bucket.MemoryStore;
import io.ottla.storage.bucket.ObjectInfo;
import io.ottla.storage.bucket.Operation;
import io.ottla.storage.bucket.StoredObjects;
import io.ottla.storage.bucket.TestBucketSettings;
import io.ottla.storage.segment.SegmentSummary;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests offloaded segments across disk pressure, erasure, restarts, rebuilds, splits and moves. */
@Tag("soak")
class TieredStorageLifecycleTest {
  private static final String CLUSTER = "{\"name\":\"c1\",\"num_brokers\":3}";
  private static final String SINGLE_BROKER = "{\"name\":\"c1\",\"num_brokers\":1}";
  private static final String LARGE_VALUE = "x".repeat(512 * 1024);

  private final MemoryStore memory = new MemoryStore();
  private final FaultyStore bucket = new FaultyStore(memory);
  private final BucketSettings eager = TieredTopic.eagerSettings(bucket);
  private final FaultInjectingDisk disk = new FaultInjectingDisk();

  @TempDir private Path directory;

  @Test
  void diskBelowItsReserveOffloadsBeforeTheLocalRetentionEnds() throws IOException {
    try (var server =
        open(TestBucketSettings.withLocalRetention(eager, Optional.of(Duration.ofDays(1))))) {
      TieredTopic topic = createTopic(server);
      assertThat(topic.sizes("remote_bytes")).containsOnly(0L);

      disk.setSpace(_ -> new DiskSpace(50L << 20, 1L << 30));

      topic.awaitOffloaded();
      awaitAbsentFromSegments(0);
      topic.awaitReadableFrom(0);
    }
  }

  @Test
  void segmentWhoseObjectCannotBeReadBackStaysLocal() throws IOException {
    bucket.inject(Fault.CORRUPT_BODY, TieredStorageLifecycleTest::readsSegment);
    try (var server = open(eager)) {
      TieredTopic topic = createTopic(server);

      eventually(() ->
          assertThat(bucket.requests())
              .filteredOn(TieredStorageLifecycleTest::readsSegment)
              .hasSizeGreaterThan(10));

      assertThat(topic.sizes("remote_bytes")).containsOnly(0L);
      bucket.heal();
      topic.awaitOffloaded();
    }
  }

  @Test
  void nearlyFullDiskRollsAndOffloadsALargeActiveSegment() throws IOException {
    try (var server =
        open(TestBucketSettings.withLocalRetention(eager, Optional.of(Duration.ofDays(1))))) {
      Api api = server.api();
      api.post("/cluster", SINGLE_BROKER).ok(201);
      createLargeTopic(api, "t");

      disk.setSpace(_ -> new DiskSpace(150L << 20, 1L << 30));

      TieredTopic topic = new TieredTopic(api, "t").awaitOffloaded();
      eventually(() ->
          assertThat(topic.read("offset=31").ok(200).findValuesAsString("value"))
              .containsExactly(LARGE_VALUE));
    }
  }

  @Test
  void unreadableObjectDoesNotKeepLaterSegmentsLocal() throws IOException {
    bucket.inject(
        Fault.SHORT_BODY,
        request ->
            request.key().contains("/segment/") && request.key().contains("/0/" + "0".repeat(20)));
    try (var server = open(eager)) {
      TieredTopic topic = createTopic(server);

      eventually(() -> assertThat(topic.sizes("remote_bytes")).allMatch(bytes -> bytes > 2000));

      assertThat(topic.sizes("local_bytes")).allMatch(bytes -> bytes > 1000);
    }
  }

  @Test
  void lostObjectFailsOnlyItsOffsetsAndIsNamed() throws IOException {
    try (var server = open(eager)) {
      TieredTopic topic = createTopic(server);
      DamagedBucket.awaitOnlyCopy(server, topic);
      loseFirstSegment();

      assertThat(
              topic
                  .read("offset=0")
                  .problem(503, "bucket_unavailable")
                  .required("detail")
                  .asString())
          .contains("segment/" + topic.id(), "missing");
      topic.awaitReadableFrom(10);
    }
  }

  @Test
  void lostObjectFailsADrillAndARestore() throws IOException {
    try (var server = open(eager)) {
      Api api = server.api();
      api.post("/cluster", SINGLE_BROKER).ok(201);
      TieredTopic.create(api, "t").awaitOffloaded();
      ClusterArchiver original = backupOf(server);
      original.requestSnapshot(1);
      eventually(() ->
          assertThat(original.committedSnapshot(1).orElseThrow().partitions())
              .allMatch(partition -> partition.files().size() <= 1));
      server.deployment().deleteCluster("c1");
      loseFirstSegment();

      assertThat(api.restore("drill=true", "{}").text()).contains("damaged_backup");
      assertThat(api.restore("{}").text()).contains("damaged_backup");
    }
  }

  private static ClusterArchiver backupOf(EmbeddedDeployment server) {
    return server.deployment().onlineClusters().getFirst().backup();
  }

  @Test
  void corruptSegmentDoesNotCountAsSpaceThatWillBeFreed() throws IOException {
    try (var server = EmbeddedDeployment.open(directory, disk, Optional.empty())) {
      server.api().post("/cluster", SINGLE_BROKER).ok(201);
      TieredTopic.create(server.api(), "t");
    }
    Path oldest = directory.resolve("c1/broker-1/topics/t-0/" + "0".repeat(20) + ".log");
    byte[] bytes = Files.readAllBytes(oldest);
    bytes[bytes.length - 4] ^= 1;
    Files.write(oldest, bytes);
    disk.setSpace(_ -> new DiskSpace(1_999, 10_000)); // One segment would free enough.

    try (var server =
        open(TestBucketSettings.withLocalRetention(eager, Optional.of(Duration.ofDays(1))))) {
      var topic = new TieredTopic(server.api(), "t");

      eventually(() -> assertThat(topic.sizes("remote_bytes")).anyMatch(size -> size > 0));
      assertThat(oldest).hasBinaryContent(bytes);
    }
  }

  @Test
  void restartAndRebuildNeedTheSettingButNotTheBucket() throws IOException {
    try (var server = open(eager)) {
      createTopic(server).awaitOffloaded();
    }

    assertThatThrownBy(() -> EmbeddedDeployment.open(directory, disk, Optional.empty()))
        .hasMessageContaining("stored only in a bucket");

    disk.deleteTree(directory.resolve("c1/broker-2"));
    bucket.inject(Fault.UNAVAILABLE);
    try (var server = open(TestBucketSettings.withLocalRetention(eager, Optional.empty()))) {
      var topic = new TieredTopic(server.api(), "t");
      eventually(() -> assertThat(topic.sizes("remote_bytes")).hasSize(3).doesNotContain(0L));
      awaitEqualReplicas(server.api());
      bucket.heal();
      topic.awaitReadableFrom(0);
    }
  }

  @Test
  void deletedPrefixOfAnOffloadedSegmentIsErased() throws IOException {
    BrokerSettings settings =
        settings(TestReplicationSettings.create()).withErasureDeadline(Duration.ofSeconds(4));
    try (var server = EmbeddedDeployment.open(directory, settings)) {
      TieredTopic topic = createTopic(server).awaitOffloaded();
      topic.awaitReadableFrom(0);

      server.api().delete("/topic/t/events?partition=0&before=17").ok(200);

      eventually(() -> assertThat(firstSegment(server, topic).baseOffset()).isEqualTo(17));
      awaitAbsentFromSegments(16);
      topic.awaitReadableFrom(17);
      awaitEqualReplicas(server.api());
    }
  }

  @Test
  void segmentsOfATopicThatBecameCompactedConcurrentlyAreRecalled() throws IOException {
    try (var server = open(eager)) {
      TieredTopic topic = createTopic(server).awaitOffloaded();
      Cluster cluster = server.deployment().onlineClusters().getFirst();
      Topic stored = cluster.view().topic("t").orElseThrow();

      var alter =
          new MetadataCommand.AlterTopic(
              stored.id(),
              stored.config().withCleanupPolicy(CleanupPolicy.COMPACT),
              1,
              stored.groupOfPartition().getFirst());
      cluster.submit(alter, HangTimeout.DURATION);

      eventually(() -> assertThat(topic.sizes("remote_bytes")).containsOnly(0L));
      topic.awaitReadableFrom(0);
    }
  }

  @Test
  void nodeWithoutReplicaReadsThroughTheLeaderAndReportsItsOutage() throws Exception {
    InstantSource clock = InstantSource.system();
    try (var nodes =
        EmbeddedNodes.bootstrap(
            directory,
            settings(ReplicationSettings.production()),
            Build.CURRENT,
            clock,
            clock,
            clock)) {
      nodes.createCluster("c1");
      TieredTopic.create(nodes.api(1), "t").awaitOffloaded();
      nodes.addNode(directory);

      bucket.inject(Fault.UNAVAILABLE);
      for (int node : nodes.ids()) {
        eventually(() ->
            new TieredTopic(nodes.api(node), "t")
                .read("offset=0")
                .problem(503, "bucket_unavailable"));
      }

      bucket.heal();
      for (int node : nodes.ids()) {
        new TieredTopic(nodes.api(node), "t").awaitReadableFrom(0);
      }
      awaitEqualReplicas(nodes.api(1));
    }
  }

  @Test
  void splitAndMoveNeitherDownloadNorUploadOffloadedSegments() throws Exception {
    InstantSource clock = InstantSource.system();
    BrokerSettings settings = settings(ReplicationSettings.production());
    try (var nodes =
        EmbeddedNodes.bootstrap(directory, settings, Build.CURRENT, clock, clock, clock)) {
      nodes.createCluster("c1");
      Api api = nodes.api(1);
      TieredTopic topic = TieredTopic.create(api, "t", 6).awaitOffloaded();
      Pattern offloadedKey = Pattern.compile(topic.id() + "/\\d/0{18}[012]0");
      Predicate<FaultyStore.Request> transfersOffloaded =
          request ->
              request.operation() != Operation.LIST && offloadedKey.matcher(request.key()).find();
      long transfers = bucket.requests().stream().filter(transfersOffloaded).count();

      eventually(() ->
          assertThat(api.send("PATCH", "/cluster/c1", "{\"num_brokers\":6}").ok(200).get("brokers"))
              .hasSize(6));
      int added = nodes.addNode(directory, settings);
      eventually(() -> api.post("/node/3/drain", "{}").ok(200));
      eventually(() ->
          assertThat(nodes.deployment(added).onlineClusters())
              .anyMatch(cluster -> cluster.locator().localBrokers().size() == 2));
      awaitEqualReplicas(api);
      eventually(() ->
          assertDoesNotThrow(
              () -> nodes.deployment(1).onlineClusters().getFirst().backup().backUpNow(false)));

      topic.awaitOffloaded();
      assertThat(bucket.requests().stream().filter(transfersOffloaded).count())
          .isPositive()
          .isEqualTo(transfers);
      for (int partition = 0; partition < 6; partition++) {
        String path = "/events?topic=t&offset=0&partition=" + partition;
        eventually(() ->
            assertThat(TieredTopic.valuesOf(nodes.api(added).get(path)))
                .isEqualTo(TieredTopic.range(0, TieredTopic.EVENTS)));
      }
    }
  }

  @Test
  void rebuildCopiesOnlyLocalSegmentsAndDownloadsNone() throws IOException {
    try (var server = open(eager)) {
      createTopic(server).awaitOffloaded();
      createLargeTopic(server.api(), "local");
      awaitEqualReplicas(server.api());
    }
    long localBytes = treeSizeBytes(directory.resolve("c1/broker-2/topics"));
    long downloads = segmentDownloads();

    disk.deleteTree(directory.resolve("c1/broker-2"));
    try (var server = open(eager)) {
      var topic = new TieredTopic(server.api(), "t");
      eventually(() -> assertThat(topic.sizes("remote_bytes")).hasSize(3).doesNotContain(0L));
      awaitEqualReplicas(server.api());

      assertThat(server.deployment().onlineClusters().getFirst().copies().fetchedBytes())
          .isPositive()
          .isLessThanOrEqualTo(localBytes * 11 / 10);
      assertThat(segmentDownloads()).isPositive().isEqualTo(downloads);
    }
  }

  @Test
  void moveCopiesOnlyTheBrokerDirectoryAndDownloadsNoSegment() throws Exception {
    InstantSource clock = InstantSource.system();
    BrokerSettings settings = settings(ReplicationSettings.production());
    try (var nodes =
        EmbeddedNodes.bootstrap(directory, settings, Build.CURRENT, clock, clock, clock)) {
      nodes.createCluster("c1");
      Api api = nodes.api(1);
      TieredTopic.create(api, "t").awaitOffloaded();
      createLargeTopic(api, "local");
      awaitEqualReplicas(api);
      long localBytes = treeSizeBytes(directory.resolve("node-3/c1"));
      long downloads = segmentDownloads();

      int added = nodes.addNode(directory, settings);
      eventually(() -> api.post("/node/3/drain", "{}").ok(200));
      eventually(() ->
          assertThat(nodes.deployment(added).onlineClusters())
              .anyMatch(cluster -> cluster.locator().localBrokers().size() == 1));
      awaitEqualReplicas(api);

      assertThat(nodes.deployment(added).onlineClusters().getFirst().copies().fetchedBytes())
          .isPositive()
          .isLessThanOrEqualTo(localBytes * 11 / 10);
      assertThat(segmentDownloads()).isPositive().isEqualTo(downloads);
    }
  }

  /** Creates a topic with 16 MiB in its active segment. */
  private static void createLargeTopic(Api api, String name) {
    api.post(
            "/topic", "{\"name\":\"%s\",\"partitions\":1,\"compression\":\"none\"}".formatted(name))
        .ok(201);
    for (int i = 0; i < 32; i++) {
      api.post("/events", "{\"topic\":\"%s\",\"value\":\"%s\"}".formatted(name, LARGE_VALUE))
          .ok(201);
    }
  }

  /** Ignores files that are deleted concurrently. */
  private long treeSizeBytes(Path path) throws IOException {
    if (!Files.isDirectory(path)) {
      return path.toFile().length();
    }
    long totalBytes = 0;
    for (Path child : disk.list(path)) {
      totalBytes += treeSizeBytes(child);
    }
    return totalBytes;
  }

  private static boolean readsSegment(FaultyStore.Request request) {
    return request.operation() == Operation.GET && request.key().contains("/segment/");
  }

  private long segmentDownloads() {
    return bucket.requests().stream().filter(TieredStorageLifecycleTest::readsSegment).count();
  }

  private void loseFirstSegment() throws IOException {
    for (ObjectInfo object : memory.list("")) {
      if (object.key().contains("/segment/")
          && new String(StoredObjects.read(memory, object.key()), ISO_8859_1)
              .contains(TieredTopic.keyAt(0))) {
        memory.delete(object.key());
      }
    }
  }

  private EmbeddedDeployment open(BucketSettings settings) throws IOException {
    return EmbeddedDeployment.open(directory, disk, Optional.of(settings));
  }

  private BrokerSettings settings(ReplicationSettings replication) {
    Duration interval = Duration.ofMillis(50);
    return new BrokerSettings(replication, 100, 50, interval, interval).withBucket(eager);
  }

  private static TieredTopic createTopic(EmbeddedDeployment server) {
    server.api().post("/cluster", CLUSTER).ok(201);
    return TieredTopic.create(server.api(), "t");
  }

  private static SegmentSummary firstSegment(EmbeddedDeployment server, TieredTopic topic) {
    Cluster cluster = server.deployment().onlineClusters().getFirst();
    Topic stored = cluster.view().topic(topic.name()).orElseThrow();
    return cluster
        .dataGroup(stored, 0)
        .anyReader()
        .orElseThrow()
        .segments(stored.id(), 0)
        .getFirst();
  }

  private static void awaitEqualReplicas(Api api) {
    eventually(() -> {
      // Each request has a time limit, so the number of pages depends on the machine.
      Optional<String> query = Optional.of("");
      while (query.isPresent()) {
        JsonNode page = api.get("/cluster/c1/check" + query.get()).ok(200);
        assertThat(page.required("equal").asBoolean()).as("%s", page).isTrue();
        assertThat(page.findValues("missing"))
            .as("%s", page)
            .isNotEmpty()
            .allMatch(JsonNode::isEmpty);
        query = page.path("next_cursor").stringValueOpt().map(cursor -> "?cursor=" + cursor);
      }
    });
  }

  /** Waits until no segment file and no cached chunk contains an event. */
  private void awaitAbsentFromSegments(int offset) {
    eventually(() -> {
      try (Stream<Path> paths = Files.walk(directory)) {
        for (Path path : paths.toList()) {
          if (path.toString().endsWith(".log") || path.getParent().endsWith(".segment-cache")) {
            assertThat(Files.readString(path, ISO_8859_1))
                .as("%s", path)
                .doesNotContain(TieredTopic.keyAt(offset));
          }
        }
      } catch (NoSuchFileException | UncheckedIOException e) {
        throw new AssertionError("a file was deleted concurrently", e);
      }
    });
  }
}
