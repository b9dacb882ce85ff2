package io.ottla.cluster.runtime;

import static io.ottla.cluster.runtime.TestDeployment.value;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.maintenance.Compactor;
import io.ottla.cluster.maintenance.TestMaintenance;
import io.ottla.cluster.runtime.broker.Broker;
import io.ottla.cluster.runtime.broker.BrokerSettings;
import io.ottla.cluster.runtime.broker.BrokerState;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.cluster.runtime.cluster.ClusterDataGroup;
import io.ottla.cluster.serving.append.Event;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.result.Consent;
import io.ottla.replication.api.TestReplicationSettings;
import io.ottla.service.admin.Clusters;
import io.ottla.service.admin.Clusters.StopMode;
import io.ottla.service.admin.TopicRequest;
import io.ottla.service.admin.Topics;
import io.ottla.service.fetch.FetchEvents;
import io.ottla.service.fetch.FetchResult;
import io.ottla.service.fetch.ReadResolver;
import io.ottla.service.fetch.TestFetchRequests;
import io.ottla.service.fetch.reader.BatchReader;
import io.ottla.service.fetch.reader.FilteredScans;
import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.service.produce.ProduceEvents;
import io.ottla.service.produce.ProduceEvents.ProduceRequest;
import io.ottla.service.produce.ProduceEvents.ProduceResult;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.datagroup.PartitionReplica;
import io.ottla.state.metadata.CleanupPolicy;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.PartitionRead;
import io.ottla.state.partition.PartitionReader;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.record.StoredRecord;
import io.ottla.storage.record.TestRecords;
import io.ottla.storage.segment.SegmentSummary;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Tests that the replicas of a compacted topic have identical files across leader changes, restarts
 * and corruption.
 */
@Execution(ExecutionMode.CONCURRENT)
class CompactorTest {
  private static final Duration TOMBSTONE_RETENTION = Duration.ofMinutes(1);
  private static final int CRC_COVERAGE_START = 21;

  @TempDir Path data;

  private final AtomicLong clockOffsetMs = new AtomicLong();

  /** The latest acknowledged value of each key that has not been deleted. */
  private final Map<String, String> expectedTable = new TreeMap<>();

  private DeploymentConfig config;
  private int counter;

  @BeforeEach
  void configure() {
    InstantSource clock = new TestTime(() -> System.currentTimeMillis() + clockOffsetMs.get());
    Duration never = Duration.ofHours(1);
    var settings =
        new BrokerSettings(
            TestReplicationSettings.create(),
            100,
            50,
            Duration.ofMillis(50),
            never,
            never,
            TOMBSTONE_RETENTION);
    config = TestDeployment.config(new SystemDisk(), clock, settings, data);
  }

  @Test
  @Tag("merge")
  void replicasHaveIdenticalFilesAfterFailoverAndRestart() throws IOException {
    try (var deployment = TestDeployment.open(config)) {
      deployment.createCluster("c1", 3);
      createTopic(deployment);
      publish(deployment, 150);
      long bytesBefore = topicSizeBytes(deployment);

      TestDeployment.repeatUntil(
          compactor(deployment)::sweep, () -> topicSizeBytes(deployment) < bytesBefore / 2);
      awaitEqualFiles(deployment);
      assertThat(readTable(deployment)).isEqualTo(expectedTable);

      new Clusters(deployment.deployment()).stopBroker("c1", 1, StopMode.CRASH, Consent.FORCE);
      clockOffsetMs.addAndGet(2 * TOMBSTONE_RETENTION.toMillis());
      publish(deployment, 90);
      compactor(deployment).sweep();
      publish(deployment, 10);
      new Clusters(deployment.deployment()).startBroker("c1", 1);
      publish(deployment, 10);

      awaitEqualFiles(deployment);
      assertThat(readTable(deployment)).isEqualTo(expectedTable);
    }
    try (var deployment = TestDeployment.open(config)) {
      deployment.awaitReady();
      publish(deployment, 10);
      awaitEqualFiles(deployment);
      assertThat(readTable(deployment)).isEqualTo(expectedTable);
    }
  }

  /**
   * This must hold when the offset is in a compaction gap, and after an earlier fetch stopped
   * partway.
   */
  @Test
  void singleFetchReturnsAllRetainedRecordsFromAnyOffset() throws IOException {
    try (var deployment = TestDeployment.open(config)) {
      deployment.createCluster("c1", 1);
      createTopic(deployment);
      publish(deployment, 150);
      long bytesBefore = topicSizeBytes(deployment);
      TestDeployment.repeatUntil(
          compactor(deployment)::sweep, () -> topicSizeBytes(deployment) < bytesBefore / 2);
      var fetcher =
          new FetchEvents(
              new ReadResolver(deployment.deployment(), Map.of()),
              new BatchReader(new FilteredScans(FilteredScans.DEFAULT_TIME_LIMIT)));

      List<Long> retained = fetchOffsets(fetcher, 0, 1_000);

      assertThat(retained).hasSizeLessThan(50).isSorted();
      for (long offset = 0; offset <= retained.getLast(); offset++) {
        long from = offset;
        List<Long> expected = retained.stream().filter(candidate -> candidate >= from).toList();
        assertThat(fetchOffsets(fetcher, offset, 1)).containsExactly(expected.getFirst());
        assertThat(fetchOffsets(fetcher, offset, 1_000)).isEqualTo(expected);
      }
    }
  }

  @Test
  @Tag("merge")
  void compactionCanBeEnabledAndDisabled() throws IOException {
    try (var deployment = TestDeployment.open(config)) {
      deployment.createCluster("c1", 3);
      createTopic(deployment, CleanupPolicy.DELETE);
      publish(deployment, 150);
      long bytesBefore = topicSizeBytes(deployment);
      compactor(deployment).sweep();
      assertThat(topicSizeBytes(deployment)).isEqualTo(bytesBefore);

      alter(deployment, CleanupPolicy.COMPACT);

      TestDeployment.repeatUntil(
          compactor(deployment)::sweep, () -> topicSizeBytes(deployment) < bytesBefore / 2);
      awaitEqualFiles(deployment);
      assertThat(readTable(deployment)).isEqualTo(expectedTable);
      alter(deployment, CleanupPolicy.COMPACT_AND_DELETE);
      alter(deployment, CleanupPolicy.DELETE);
      publish(deployment, 150);
      long uncompacted = topicSizeBytes(deployment);
      compactor(deployment).sweep();
      assertThat(topicSizeBytes(deployment)).isEqualTo(uncompacted);
      assertThat(readTable(deployment)).isEqualTo(expectedTable);
    }
  }

  @Test
  @Tag("merge")
  void batchesThatAreLargeWhenDecompressedAreCompactedByOneEntryEach() throws IOException {
    try (var deployment = TestDeployment.open(config)) {
      deployment.createCluster("c1", 3);
      createTopic(deployment);
      Topic topic = topic(cluster(deployment));
      ClusterDataGroup group = cluster(deployment).dataGroup(topic.groupOfPartition().getFirst());
      var builder = new RecordBatchBuilder(Compression.ZSTD);
      builder.append(0, bytes("k"), ByteBuffer.allocate(3 << 20), List.of());
      var append = new DataCommand.Append(topic.id(), 0, builder.build(), Optional.empty());
      for (int i = 0; i < 12; i++) {
        assertThat(group.accumulator().submitAndAwait(List.of(append)))
            .isEqualTo(CommandResult.DONE);
      }
      var leader = TestDeployment.awaitLeaderReplica(group);
      PartitionReplica replica = leader.partition(topic.id(), 0).orElseThrow();
      var roll =
          new DataCommand.RollSegment(topic.id(), 0, replica.segments().getLast().baseOffset());
      assertThat(group.accumulator().submitAndAwait(List.of(roll))).isEqualTo(CommandResult.DONE);
      long indexBefore = leader.lastContentIndex();

      TestDeployment.repeatUntil(
          compactor(deployment)::sweep,
          () -> leader.compactionHistory(replica.id()).cleanOffset() == 12);

      assertThat(leader.lastContentIndex() - indexBefore).isGreaterThanOrEqualTo(12);
      assertThat(replica.sizeBytes()).isLessThan(1 << 20);
      awaitEqualFiles(deployment);
    }
  }

  @Test
  void deletedValueLeavesAQuietTopicWithinAWeekByDefault() throws IOException {
    try (var deployment = TestDeployment.open(config)) {
      deployment.createCluster("c1", 1);
      new Topics(deployment.deployment())
          .create(
              new TopicRequest(
                  Optional.empty(),
                  "t",
                  OptionalInt.of(1),
                  topic -> topic.withCleanupPolicy(CleanupPolicy.COMPACT)));
      Topic topic = topic(cluster(deployment));
      var leader =
          TestDeployment.awaitLeaderReplica(
              cluster(deployment).dataGroup(topic.groupOfPartition().getFirst()));
      PartitionReplica replica = leader.partition(topic.id(), 0).orElseThrow();
      for (int i = 0; i < 10; i++) {
        publish(deployment, "key-" + i, "value");
      }
      clockOffsetMs.addAndGet(Duration.ofDays(7).toMillis());
      TestDeployment.repeatUntil(
          compactor(deployment)::sweep,
          () -> leader.compactionHistory(replica.id()).cleanOffset() == 10);

      publish(deployment, "key-0", null);
      clockOffsetMs.addAndGet(Duration.ofDays(7).toMillis());

      TestDeployment.repeatUntil(
          compactor(deployment)::sweep,
          () -> leader.compactionHistory(replica.id()).cleanOffset() == 11);
      var fetcher =
          new FetchEvents(
              new ReadResolver(deployment.deployment(), Map.of()),
              new BatchReader(new FilteredScans(FilteredScans.DEFAULT_TIME_LIMIT)));
      assertThat(fetchOffsets(fetcher, 0, 1_000)).startsWith(1L);
    }
  }

  /** A consumer that receives a stale value of a deleted key might never see its tombstone. */
  @Test
  void fetchDoesNotReturnCachedRecordsRemovedByCompaction() throws IOException {
    try (var deployment = TestDeployment.open(config)) {
      deployment.createCluster("c1", 1);
      createTopic(deployment, CleanupPolicy.DELETE);
      publish(deployment, 150);
      var fetcher =
          new FetchEvents(
              new ReadResolver(deployment.deployment(), Map.of()),
              new BatchReader(new FilteredScans(FilteredScans.DEFAULT_TIME_LIMIT)));
      List<Long> originalOffsets = fetchOffsets(fetcher, 0, 1_000);
      long bytesBefore = topicSizeBytes(deployment);
      alter(deployment, CleanupPolicy.COMPACT);

      TestDeployment.repeatUntil(
          compactor(deployment)::sweep, () -> topicSizeBytes(deployment) < bytesBefore / 2);

      var newFetcher =
          new FetchEvents(
              new ReadResolver(deployment.deployment(), Map.of()),
              new BatchReader(new FilteredScans(FilteredScans.DEFAULT_TIME_LIMIT)));
      assertThat(fetchOffsets(fetcher, 0, 1_000))
          .isNotEqualTo(originalOffsets)
          .isEqualTo(fetchOffsets(newFetcher, 0, 1_000));

      // The same must hold for a replica that is reopened after compaction was disabled.
      alter(deployment, CleanupPolicy.DELETE);
      new Clusters(deployment.deployment()).stopBroker("c1", 1, StopMode.CLEAN, Consent.FORCE);
      new Clusters(deployment.deployment()).startBroker("c1", 1);
      deployment.awaitReady();
      assertThat(fetchOffsets(fetcher, 0, 1_000)).isEqualTo(fetchOffsets(newFetcher, 0, 1_000));
    }
  }

  private static List<Long> fetchOffsets(FetchEvents fetcher, long offset, int maxEvents) {
    FetchResult read =
        fetcher.fetch(
            TestFetchRequests.of(
                Optional.empty(),
                "t",
                0,
                Optional.of(offset),
                Optional.empty(),
                new ReadLimits(maxEvents, 1 << 20, Duration.ZERO)));
    return read.records().stream().map(StoredRecord::offset).toList();
  }

  @Test
  @Tag("merge")
  void repairsCorruptFollowerDuringCompaction() throws IOException {
    try (var deployment = TestDeployment.open(config)) {
      deployment.createCluster("c1", 3);
      createTopic(deployment);
      publish(deployment, 60);
      awaitEqualFiles(deployment);
      Cluster cluster = cluster(deployment);
      ClusterDataGroup group = cluster.dataGroup(topic(cluster).groupOfPartition().getFirst());
      int leader = TestDeployment.awaitLeader(group);
      Broker follower = cluster.broker(leader % 3 + 1).orElseThrow();
      var stateMachine = follower.stateMachine(group.number()).orElseThrow();
      PartitionReplica replica = stateMachine.partition(topic(cluster).id(), 0).orElseThrow();
      flipBit(segmentFile(follower, group, replica, replica.segments().getFirst()));

      compactor(deployment).sweep();

      awaitEqualFiles(deployment);
      assertThat(follower.stateMachine(group.number())).contains(stateMachine);
      publish(deployment, 10);
      awaitEqualFiles(deployment);
      assertThat(readTable(deployment)).isEqualTo(expectedTable);
      assertThat(follower.state()).isEqualTo(BrokerState.RUNNING);
    }
  }

  @Test
  void skipsPartitionThatIsCorruptOnLeader() throws IOException {
    try (var deployment = TestDeployment.open(config)) {
      deployment.createCluster("c1", 1);
      createTopic(deployment);
      publish(deployment, 60);
      Cluster cluster = cluster(deployment);
      ClusterDataGroup group = cluster.dataGroup(1);
      Broker leader = cluster.broker(TestDeployment.awaitLeader(group)).orElseThrow();
      PartitionReplica replica =
          leader.stateMachine(1).orElseThrow().partition(topic(cluster).id(), 0).orElseThrow();
      List<SegmentSummary> segments = replica.segments();
      flipBit(segmentFile(leader, group, replica, segments.getFirst()));

      compactor(deployment).sweep();

      assertThat(replica.segments()).isEqualTo(segments);
      publish(deployment, 10);
      assertThat(group.localLeader()).isPresent();
    }
  }

  private void createTopic(TestDeployment deployment) {
    createTopic(deployment, CleanupPolicy.COMPACT);
  }

  private static void createTopic(TestDeployment deployment, CleanupPolicy policy) {
    new Topics(deployment.deployment())
        .create(
            new TopicRequest(
                Optional.empty(),
                "t",
                OptionalInt.of(3),
                config ->
                    config
                        .withSegmentBytes(1024)
                        .withCompression(Compression.LZ4)
                        .withCleanupPolicy(policy)));
  }

  private static void alter(TestDeployment deployment, CleanupPolicy policy) {
    new Topics(deployment.deployment())
        .alter(
            new TopicRequest(
                Optional.empty(),
                "t",
                OptionalInt.empty(),
                config -> config.withCleanupPolicy(policy)));
  }

  private static Cluster cluster(TestDeployment deployment) {
    return deployment.deployment().onlineClusters().getFirst();
  }

  private static Compactor compactor(TestDeployment deployment) {
    return TestMaintenance.compactor(cluster(deployment).maintenance());
  }

  private static Topic topic(Cluster cluster) {
    return cluster.view().topic("t").orElseThrow();
  }

  /** Publishes keyed events, every fifth of which is a tombstone. */
  private void publish(TestDeployment deployment, int count) {
    for (int i = 0; i < count; i++) {
      int number = counter++;
      String key = "key-" + number * 7 % 12;
      String text = number % 5 == 0 ? null : "value-" + number + "-" + "x".repeat(40);
      publish(deployment, key, text);
    }
  }

  private void publish(TestDeployment deployment, String key, @Nullable String text) {
    var event =
        new Event(
            null, bytes(key), text == null ? null : bytes(text), List.of(), Event.NO_TIMESTAMP);
    var result =
        value(
            new ProduceEvents(deployment.deployment(), InstantSource.system())
                .produce(
                    new ProduceRequest(
                        Optional.empty(),
                        "t",
                        List.of(event),
                        HangTimeout.DURATION,
                        Optional.empty())));
    assertThat(result.events().getFirst()).isInstanceOf(ProduceResult.EventResult.Committed.class);
    if (text == null) {
      expectedTable.remove(key);
    } else {
      expectedTable.put(key, text);
    }
  }

  private static ByteBuffer bytes(String text) {
    return ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
  }

  private static long topicSizeBytes(TestDeployment deployment) {
    Cluster cluster = cluster(deployment);
    long bytes = 0;
    for (int partition = 0; partition < 3; partition++) {
      bytes +=
          TestDeployment.awaitLeaderReader(
                  cluster.dataGroup(topic(cluster).groupOfPartition().get(partition)))
              .logInfo(topic(cluster).id(), partition)
              .orElseThrow()
              .sizeBytes();
    }
    return bytes;
  }

  private static void awaitEqualFiles(TestDeployment deployment) {
    await()
        .ignoreExceptionsInstanceOf(UncheckedIOException.class)
        .untilAsserted(() -> assertEqualFiles(deployment));
  }

  private static void assertEqualFiles(TestDeployment deployment) {
    Cluster cluster = cluster(deployment);
    for (int partition = 0; partition < 3; partition++) {
      ClusterDataGroup group = cluster.dataGroup(topic(cluster).groupOfPartition().get(partition));
      List<List<String>> files = new ArrayList<>();
      for (Broker broker : group.replicas()) {
        files.add(segmentChecksums(broker, group, topic(cluster), partition));
      }
      assertThat(files).hasSize(3);
      assertThat(files.get(1)).isEqualTo(files.get(0)).isNotEmpty();
      assertThat(files.get(2)).isEqualTo(files.get(0));
    }
  }

  /** Returns the file name and checksum of each segment. */
  private static List<String> segmentChecksums(
      Broker broker, ClusterDataGroup group, Topic topic, int partition) {
    var stateMachine = broker.stateMachine(group.number());
    if (stateMachine.isEmpty() || stateMachine.get().partition(topic.id(), partition).isEmpty()) {
      return List.of("no replica on broker " + broker.id());
    }
    PartitionReplica replica = stateMachine.get().partition(topic.id(), partition).get();
    List<String> files = new ArrayList<>();
    try {
      for (SegmentSummary segment : replica.segments()) {
        Path file = segmentFile(broker, group, replica, segment);
        CRC32C checksum = new CRC32C();
        checksum.update(Arrays.copyOf(Files.readAllBytes(file), (int) segment.sizeBytes()));
        files.add(file.getFileName() + " " + HexFormat.of().toHexDigits(checksum.getValue()));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return files;
  }

  private static Path segmentFile(
      Broker broker, ClusterDataGroup group, PartitionReplica replica, SegmentSummary segment) {
    PartitionReader reader = broker.stateMachine(group.number()).orElseThrow().reader();
    String name =
        segment.compactions() == 0
            ? String.format(Locale.ROOT, "%020d.log", segment.baseOffset())
            : String.format(
                Locale.ROOT, "%020d.%d.log", segment.baseOffset(), segment.compactions());
    return broker
        .directory()
        .resolve(reader.logInfo(replica.topicId(), replica.partition()).orElseThrow().directory())
        .resolve(name);
  }

  private static void flipBit(Path file) throws IOException {
    try (RandomAccessFile segment = new RandomAccessFile(file.toFile(), "rw")) {
      segment.seek(CRC_COVERAGE_START + 50);
      int original = segment.read();
      segment.seek(CRC_COVERAGE_START + 50);
      segment.write(original ^ 2);
    }
  }

  /**
   * Reads all partitions from their leaders and returns the latest value of each key that is not
   * deleted.
   */
  private static Map<String, String> readTable(TestDeployment deployment) throws IOException {
    Cluster cluster = cluster(deployment);
    Map<String, String> result = new TreeMap<>();
    for (int partition = 0; partition < 3; partition++) {
      PartitionReader reader =
          TestDeployment.awaitLeaderReader(
              cluster.dataGroup(topic(cluster).groupOfPartition().get(partition)));
      long offset = 0;
      while (true) {
        var read =
            (PartitionRead.Batches) reader.read(topic(cluster).id(), partition, offset, 1 << 20);
        if (!read.bytes().hasRemaining()) {
          break;
        }
        for (RecordBatch batch : RecordBatches.iterate(read.bytes())) {
          for (StoredRecord record : TestRecords.of(batch)) {
            if (record.value() == null) {
              result.remove(text(record.key()));
            } else {
              result.put(text(record.key()), text(record.value()));
            }
          }
          offset = batch.nextOffset();
        }
      }
    }
    return result;
  }

  private static String text(ByteBuffer bytes) {
    return StandardCharsets.UTF_8.decode(bytes.duplicate()).toString();
  }
}
