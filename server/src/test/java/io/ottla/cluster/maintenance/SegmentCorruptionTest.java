package io.ottla.cluster.maintenance;

import static io.ottla.cluster.runtime.TestDeployment.value;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.cluster.runtime.cluster.ClusterDataGroup;
import io.ottla.cluster.serving.append.Event;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.result.Consent;
import io.ottla.service.admin.Clusters;
import io.ottla.service.admin.Clusters.StopMode;
import io.ottla.service.admin.verification.CheckCluster;
import io.ottla.service.admin.verification.CheckCursor;
import io.ottla.service.admin.verification.ClusterCheck;
import io.ottla.service.produce.ProduceEvents;
import io.ottla.service.produce.ProduceEvents.ProduceRequest;
import io.ottla.service.produce.ProduceEvents.ProduceResult;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.PartitionRead;
import io.ottla.state.partition.PartitionReader;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.Delay;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.record.StoredRecord;
import io.ottla.storage.record.TestRecords;
import io.ottla.testkit.HangTimeout;
import io.ottla.testkit.Seeds;
import io.ottla.testkit.TestScale;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Tests that corrupt segment files are detected and repaired from other replicas, and that reads
 * keep returning the acknowledged events.
 */
@Execution(ExecutionMode.CONCURRENT)
class SegmentCorruptionTest {

  @TempDir Path data;

  private final List<String> acked = new ArrayList<>();

  @Test
  void readRepairsCorruptLeaderFromOtherReplicas() throws IOException {
    try (var deployment = open(3)) {
      publish(deployment, 30);
      awaitReplicas(deployment);
      int leader = leader(deployment);
      byte[] intact = Files.readAllBytes(segmentFile(leader));
      for (int position : new int[] {8, 10, 23, 61, intact.length / 2, intact.length - 1}) {
        flipBit(segmentFile(leader), position);

        assertThat(readValues(deployment, leader)).isEqualTo(acked);
        assertThat(Files.readAllBytes(segmentFile(leader))).isEqualTo(intact);
      }
    }
  }

  @Test
  @Tag("merge")
  void rebuildFetchesBatchFromAnotherReplicaIfSourceIsCorrupt() throws IOException {
    try (var deployment = open(3)) {
      publish(deployment, 30);
      int leader = leader(deployment);
      int rebuilt = leader % 3 + 1;
      loseReplica(deployment, rebuilt);
      awaitReplica(deployment, leader);
      awaitReplica(deployment, rebuilt % 3 + 1);
      byte[] intact = Files.readAllBytes(segmentFile(leader));
      flipBit(segmentFile(leader), 70);

      new Clusters(deployment.deployment()).startBroker("c1", rebuilt);
      awaitReplica(deployment, rebuilt);

      assertThat(Files.readAllBytes(segmentFile(rebuilt))).isEqualTo(intact);
      assertThat(readValues(deployment, rebuilt)).isEqualTo(acked);
    }
  }

  @Test
  @Tag("merge")
  void batchCorruptOnAllReplicasDoesNotBlockRebuildAndIsStillReported() throws IOException {
    try (var deployment = open(3)) {
      publish(deployment, 30);
      int leader = leader(deployment);
      int rebuilt = leader % 3 + 1;
      int third = rebuilt % 3 + 1;
      loseReplica(deployment, rebuilt);
      awaitReplica(deployment, third);
      for (int corrupted : new int[] {leader, third}) {
        flipBit(segmentFile(corrupted), 24);
      }

      new Clusters(deployment.deployment()).startBroker("c1", rebuilt);
      awaitReplica(deployment, rebuilt);

      PartitionReader reader = reader(deployment, rebuilt).orElseThrow();
      assertThatThrownBy(() -> reader.read(topic(deployment).id(), 0, 0, 1))
          .isInstanceOf(CorruptBatchException.class)
          .hasMessageContaining("offset=0");
      assertThat(readValues(reader, topic(deployment), 1))
          .isEqualTo(acked.subList(1, acked.size()));
      publish(deployment, 3);
      awaitReplica(deployment, leader);
      assertThat(readValues(reader(deployment, leader).orElseThrow(), topic(deployment), 1))
          .isEqualTo(acked.subList(1, acked.size()));
    }
  }

  @Test
  void singleBrokerServesIntactBatches() throws IOException {
    try (var deployment = open(1)) {
      publish(deployment, 30);
    }
    byte[] intact = Files.readAllBytes(segmentFile(1));
    int batchBytes = intact.length / 30;
    flipBit(segmentFile(1), 3 * batchBytes + 10);
    flipBit(segmentFile(1), 5 * batchBytes + 24);

    try (var deployment = TestDeployment.open(data)) {
      deployment.awaitReady();
      publish(deployment, 5);

      PartitionReader reader = reader(deployment, 1).orElseThrow();
      for (int offset = 0; offset < acked.size(); offset++) {
        if (offset == 3 || offset == 5) {
          int corrupted = offset;
          assertThatThrownBy(() -> reader.read(topic(deployment).id(), 0, corrupted, 1))
              .isInstanceOf(CorruptBatchException.class)
              .hasMessageContaining("offset=" + corrupted);
        } else {
          assertThat(readValueAt(reader, topic(deployment), offset)).isEqualTo(acked.get(offset));
        }
      }
    }
  }

  @Test
  @Tag("merge")
  void replicasWithDifferentDamageRepairEachOther() throws IOException {
    try (var deployment = open(3)) {
      publish(deployment, 30);
      awaitReplicas(deployment);
    }
    byte[] intact = Files.readAllBytes(segmentFile(1));
    Files.write(segmentFile(1), Arrays.copyOf(intact, intact.length / 3));
    flipBit(segmentFile(2), 100);
    Files.delete(segmentFile(3));

    try (var deployment = TestDeployment.open(data)) {
      deployment.awaitReady();
      publish(deployment, 5);
      for (int broker = 1; broker <= 3; broker++) {
        awaitReplica(deployment, broker);
        assertThat(readValues(deployment, broker)).isEqualTo(acked);
      }
    }
  }

  @Test
  @Tag("merge")
  void repairsRandomCorruptionDuringReadsAndAppends() throws IOException {
    long seed = Seeds.current();
    Random random = new Random(seed);
    try (var deployment = open(3)) {
      publish(deployment, 20);
      awaitReplicas(deployment);
      for (int round = 0; round < TestScale.of(10, 60); round++) {
        int corrupted = 1 + random.nextInt(3);
        String description = corruptRandomly(random, segmentFile(corrupted));
        publish(deployment, 2);

        for (int broker = 1; broker <= 3; broker++) {
          assertThat(readValues(deployment, broker))
              .as(
                  "seed %d round %d broker %d, corrupted broker %d: %s",
                  seed, round, broker, corrupted, description)
              .isEqualTo(acked);
        }
      }
      byte[] first = Files.readAllBytes(segmentFile(1));
      assertThat(Files.readAllBytes(segmentFile(2))).as("seed %d", seed).isEqualTo(first);
      assertThat(Files.readAllBytes(segmentFile(3))).as("seed %d", seed).isEqualTo(first);
    }
  }

  @Test
  void scrubberRepairsUnreadReplica() throws IOException {
    try (var deployment = open(3)) {
      publish(deployment, 30);
      int follower = leader(deployment) % 3 + 1;
      awaitReplica(deployment, follower);
      byte[] intact = Files.readAllBytes(segmentFile(follower));
      flipBit(segmentFile(follower), intact.length - 10);
      write(segmentFile(follower), 0, new byte[200]);

      Scrubber scrubber =
          new Scrubber(
              "test",
              () ->
                  Map.of(follower, cluster(deployment).brokers().get(follower - 1).stateMachines()),
              InstantSource.system(),
              new ScrubFile(new SimulatedDisk(), Path.of("/scrub")),
              () -> true,
              new ScrubThrottler(1 << 30));
      await()
          .until(() -> {
            scrubber.step();
            return scrubber.stats().bytes() >= intact.length;
          });

      assertThat(Files.readAllBytes(segmentFile(follower))).isEqualTo(intact);
    }
  }

  @Test
  void checkReportsDivergentReplicasAndCorruptFiles() throws IOException {
    try (var deployment = open(3)) {
      publish(deployment, 30);
      awaitReplicas(deployment);
      CheckCluster checker = new CheckCluster(deployment.deployment());
      var request =
          new CheckCluster.CheckRequest(
              "c1", Optional.of("t"), Optional.empty(), Duration.ofHours(1));

      ClusterCheck.PartitionCheck before = checker.check(request).partitions().getFirst();
      forgeRecord(segmentFile(2));
      ClusterCheck.PartitionCheck forged = checker.check(request).partitions().getFirst();
      for (int broker = 1; broker <= 3; broker++) {
        flipBit(segmentFile(broker), 70 + (int) Files.size(segmentFile(broker)) / 2);
      }
      ClusterCheck.PartitionCheck corrupted = checker.check(request).partitions().getFirst();

      assertThat(before.equal()).isTrue();
      assertThat(before.brokers()).containsExactly(1, 2, 3);
      assertThat(before.comparedOffsets()).isEqualTo(30);
      assertThat(before.bytes()).isEqualTo(Files.size(segmentFile(1)));
      assertThat(forged.differing()).containsExactly(2);
      assertThat(forged.damaged()).isEmpty();
      assertThat(corrupted.damaged()).hasSize(3);
      assertThat(corrupted.damaged().getFirst().file())
          .isEqualTo(Path.of("topics/t-0/00000000000000000000.log"));
    }
  }

  @Test
  @Tag("merge")
  void corruptionThatACheckFindsIsRepaired() throws IOException {
    try (var deployment = open(3)) {
      publish(deployment, 30);
      awaitReplicas(deployment);
      byte[] intact = Files.readAllBytes(segmentFile(2));
      flipBit(segmentFile(2), intact.length - 10);

      await()
          .untilAsserted(() -> {
            var _ = checkTopic(deployment);
            assertThat(Files.readAllBytes(segmentFile(2))).isEqualTo(intact);
          });
    }
  }

  @Test
  @Tag("merge")
  void checkReportsDivergentState() throws IOException {
    try (var deployment = open(3)) {
      publish(deployment, 3);
      CheckCluster checker = new CheckCluster(deployment.deployment());
      var request =
          new CheckCluster.CheckRequest(
              "c1", Optional.empty(), Optional.empty(), Duration.ofHours(1));
      var cluster = deployment.deployment().resolveCluster(Optional.of("c1"));
      var broker = cluster.dataGroup(1).replicas().getLast();
      var dueLater = List.of(new Delay(0, 1, System.currentTimeMillis() + 3_600_000));

      broker
          .stateMachine(1)
          .orElseThrow()
          .queues()
          .schedules()
          .schedule(new UUID(1, 2), 0, 0, dueLater);

      ClusterCheck check = await().until(() -> checker.check(request), ClusterCheck::complete);
      assertThat(check.equal()).isFalse();
      assertThat(check.groups())
          .map(ClusterCheck.GroupCheck::differing)
          .containsExactly(List.of(broker.id()), List.of(), List.of());
    }
  }

  @Test
  @Tag("merge")
  void checkReportsUnavailableReplica() throws IOException {
    try (var deployment = open(3)) {
      publish(deployment, 30);
      awaitReplica(deployment, 1);
      awaitReplica(deployment, 3);
      new Clusters(deployment.deployment()).stopBroker("c1", 2, StopMode.CRASH, Consent.FORCE);

      ClusterCheck check = checkTopic(deployment);

      assertThat(check.complete()).isFalse();
      assertThat(check.next()).isEmpty();
      assertThat(check.partitions().getFirst().brokers()).containsExactly(1, 3);
      assertThat(check.partitions().getFirst().missing()).containsExactly(2);
      assertThat(check.equal()).isTrue();
    }
  }

  @Test
  void checkDetectsCorruptionOfOnlyReplica() throws IOException {
    try (var deployment = open(1)) {
      publish(deployment, 30);
      awaitReplica(deployment, 1);
      ClusterCheck before = checkTopic(deployment);
      flipBit(segmentFile(1), 70 + (int) Files.size(segmentFile(1)) / 2);

      ClusterCheck corrupted = checkTopic(deployment);

      assertThat(before.equal()).isTrue();
      assertThat(before.partitions().getFirst().comparedOffsets()).isEqualTo(30);
      assertThat(corrupted.equal()).isFalse();
      assertThat(corrupted.complete()).isTrue();
      assertThat(corrupted.partitions().getFirst().damaged()).hasSize(1);
    }
  }

  private static ClusterCheck checkTopic(TestDeployment deployment) {
    return new CheckCluster(deployment.deployment())
        .check(
            new CheckCluster.CheckRequest(
                "c1", Optional.of("t"), Optional.empty(), Duration.ofHours(1)));
  }

  @Test
  @Tag("merge")
  void timedOutCheckResumesFromCursor() throws IOException {
    try (var deployment = open(3)) {
      deployment.createTopic("u", 4);
      publish(deployment, 10);
      CheckCluster checker = new CheckCluster(deployment.deployment());
      List<String> checkedPartitions = new ArrayList<>();

      Optional<CheckCursor> from = Optional.empty();
      do {
        ClusterCheck page =
            checker.check(
                new CheckCluster.CheckRequest("c1", Optional.empty(), from, Duration.ZERO));
        assertThat(page.partitions()).hasSize(1);
        checkedPartitions.add(
            page.partitions().getFirst().topic() + page.partitions().getFirst().partition());
        from = page.next().flatMap(cursor -> CheckCursor.parse(cursor.toString()));
      } while (from.isPresent());

      assertThat(checkedPartitions).contains("t0", "u0", "u1", "u2", "u3").doesNotHaveDuplicates();
    }
  }

  /**
   * Modifies a record in the first batch and recomputes the CRC, so that the batch remains valid.
   */
  private static void forgeRecord(Path file) throws IOException {
    ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file));
    int sizeBytes = 12 + bytes.getInt(8);
    bytes.put(sizeBytes - 2, (byte) (bytes.get(sizeBytes - 2) ^ 1));
    CRC32C crc = new CRC32C();
    crc.update(bytes.array(), 21, sizeBytes - 21);
    bytes.putInt(17, (int) crc.getValue());
    write(file, 0, bytes.array());
  }

  /**
   * Overwrites a random range of the file in place, with zeros or random bytes.
   *
   * @return a description of the corruption, for assertion messages
   */
  private static String corruptRandomly(Random random, Path file) throws IOException {
    int size = (int) Files.size(file);
    int position = random.nextInt(size);
    int kind = random.nextInt(4);
    byte[] bytes =
        new byte
            [switch (kind) {
              case 0 -> 1;
              case 1 -> Math.min(1 + random.nextInt(300), size - position);
              case 2 -> size - position;
              default -> Math.min(61, size - position);
            }];
    if (kind == 0 || kind == 3) {
      random.nextBytes(bytes);
    }
    write(file, position, bytes);
    return "kind %d at %d of %d".formatted(kind, position, size);
  }

  private TestDeployment open(int brokers) throws IOException {
    TestDeployment deployment = TestDeployment.open(data);
    deployment.createCluster("c1", brokers);
    deployment.createTopic("t", 1);
    return deployment;
  }

  /** Crashes a broker, deletes its data, and publishes one event while it is down. */
  private void loseReplica(TestDeployment deployment, int broker) throws IOException {
    new Clusters(deployment.deployment()).stopBroker("c1", broker, StopMode.CRASH, Consent.FORCE);
    Path directory = data.resolve("c1/broker-" + broker);
    for (String subdirectory : List.of("raft", "checkpoints", "topics")) {
      new SystemDisk().deleteTree(directory.resolve(subdirectory));
    }
    publish(deployment, 1);
  }

  private Path segmentFile(int broker) {
    return data.resolve("c1/broker-" + broker + "/topics/t-0/00000000000000000000.log");
  }

  private static void flipBit(Path file, int position) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    write(file, position, new byte[] {(byte) (bytes[position] ^ 4)});
  }

  private static void write(Path file, int position, byte[] bytes) throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      channel.write(ByteBuffer.wrap(bytes), position);
    }
  }

  private void publish(TestDeployment deployment, int count) {
    for (int i = 0; i < count; i++) {
      String text = "event-" + (1000 + acked.size());
      ByteBuffer bytes = ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
      var event = new Event(null, null, bytes, List.of(), Event.NO_TIMESTAMP);
      ProduceResult result =
          value(
              new ProduceEvents(deployment.deployment(), InstantSource.system())
                  .produce(
                      new ProduceRequest(
                          Optional.empty(),
                          "t",
                          List.of(event),
                          HangTimeout.DURATION,
                          Optional.empty())));
      var committed = (ProduceResult.EventResult.Committed) result.events().getFirst();
      assertThat(committed.offset()).isEqualTo(acked.size());
      acked.add(text);
    }
  }

  private static Topic topic(TestDeployment deployment) {
    return cluster(deployment).view().topic("t").orElseThrow();
  }

  private static Cluster cluster(TestDeployment deployment) {
    return deployment.deployment().onlineClusters().getFirst();
  }

  private static ClusterDataGroup group(TestDeployment deployment) {
    return cluster(deployment).dataGroup(topic(deployment).groupOfPartition().get(0));
  }

  private static int leader(TestDeployment deployment) {
    return await()
        .until(() -> group(deployment).replication().leadership(), Optional::isPresent)
        .orElseThrow()
        .brokerId();
  }

  private static Optional<PartitionReader> reader(TestDeployment deployment, int broker) {
    return cluster(deployment)
        .broker(broker)
        .flatMap(localBroker -> localBroker.stateMachine(group(deployment).number()))
        .map(stateMachine -> stateMachine.reader());
  }

  /** Waits until the broker's replica contains all acknowledged events. */
  private void awaitReplica(TestDeployment deployment, int broker) {
    await()
        .until(() ->
            reader(deployment, broker)
                .flatMap(reader -> reader.offsets(topic(deployment).id(), 0))
                .filter(offsets -> offsets.logEndOffset() == acked.size())
                .isPresent());
  }

  /** Waits until all three replicas have caught up. Call this before modifying their files. */
  private void awaitReplicas(TestDeployment deployment) {
    for (int broker = 1; broker <= 3; broker++) {
      awaitReplica(deployment, broker);
    }
  }

  private List<String> readValues(TestDeployment deployment, int broker) {
    awaitReplica(deployment, broker);
    return readValues(reader(deployment, broker).orElseThrow(), topic(deployment), 0);
  }

  private static String readValueAt(PartitionReader reader, Topic topic, int offset)
      throws IOException {
    var read = (PartitionRead.Batches) reader.read(topic.id(), 0, offset, 1);
    for (RecordBatch batch : RecordBatches.iterate(read.bytes())) {
      for (StoredRecord record : TestRecords.of(batch)) {
        if (record.offset() == offset) {
          return StandardCharsets.UTF_8.decode(record.value().duplicate()).toString();
        }
      }
    }
    return "nothing";
  }

  private static List<String> readValues(PartitionReader reader, Topic topic, int fromOffset) {
    List<String> values = new ArrayList<>();
    try {
      while (true) {
        long offset = (long) fromOffset + values.size();
        var read = (PartitionRead.Batches) reader.read(topic.id(), 0, offset, 1 << 20);
        if (!read.bytes().hasRemaining()) {
          return values;
        }
        for (RecordBatch batch : RecordBatches.iterate(read.bytes())) {
          for (StoredRecord record : TestRecords.of(batch)) {
            assertThat(record.offset()).isEqualTo(fromOffset + values.size());
            values.add(StandardCharsets.UTF_8.decode(record.value().duplicate()).toString());
          }
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
