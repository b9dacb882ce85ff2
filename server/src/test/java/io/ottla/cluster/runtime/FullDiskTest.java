package io.ottla.cluster.runtime;

import static io.ottla.cluster.runtime.TestDeployment.error;
import static io.ottla.cluster.runtime.TestDeployment.value;
import static io.ottla.platform.result.Rejections.errorOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.directory.space.Ballast;
import io.ottla.cluster.runtime.FaultInjectingDisk.Operation;
import io.ottla.cluster.runtime.broker.Broker;
import io.ottla.cluster.runtime.broker.BrokerState;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.cluster.serving.append.Event;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskSpace;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.admin.ClusterDescription;
import io.ottla.service.admin.ClusterDescriptions;
import io.ottla.service.admin.Clusters;
import io.ottla.service.admin.Readiness;
import io.ottla.service.admin.TopicRequest;
import io.ottla.service.admin.Topics;
import io.ottla.service.produce.ProduceEvents;
import io.ottla.service.produce.ProduceEvents.ProduceRequest;
import io.ottla.service.produce.ProduceEvents.ProduceResult;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.PartitionRead;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.record.StoredRecord;
import io.ottla.storage.record.TestRecords;
import io.ottla.testkit.HangTimeout;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a full or nearly full disk loses no acknowledged event, and that brokers recover
 * automatically once space is available.
 */
@Execution(ExecutionMode.CONCURRENT)
class FullDiskTest {
  private static final DiskSpace AMPLE_SPACE = new DiskSpace(900_000_000, 1_000_000_000);
  private static final DiskSpace BELOW_RESERVE = new DiskSpace(90_000_000, 1_000_000_000);
  private static final DiskSpace FULL = new DiskSpace(0, 1_000_000_000);

  @TempDir Path data;

  private final FaultInjectingDisk disk = new FaultInjectingDisk();
  private final Map<String, String> acked = new HashMap<>();
  private int counter;

  @Test
  void belowReserveRejectsWritesButAllowsReadsAndDeletions() throws IOException {
    disk.setSpace(_ -> AMPLE_SPACE);
    try (var deployment = TestDeployment.open(TestDeployment.configWithReserve(disk, data))) {
      deployment.createCluster("c1", 3);
      deployment.createTopic("t", 3);
      deployment.createTopic("old", 1);
      publish(deployment, 20);

      disk.setSpace(_ -> BELOW_RESERVE);
      await().until(() -> cluster(deployment).diskFullReason().isPresent());

      ServiceError error = error(tryPublish(deployment, "refused", HangTimeout.DURATION));
      assertThat(error.code()).isEqualTo(ErrorCode.DISK_FULL);
      assertThat(error.code().retriable()).isTrue();
      assertThat(error.mayBeAppended()).contains(false);
      assertThat(error.attributes()).hasAtLeastOneElementOfType(ErrorDetail.RetryAfter.class);
      assertThat(error.detail()).contains("broker-", "90000000", "100000000");
      assertThat(
              errorOf(() -> new Topics(deployment.deployment()).create(topicRequest("new"))).code())
          .isEqualTo(ErrorCode.DISK_FULL);
      assertThat(
              errorOf(() ->
                      new Clusters(deployment.deployment())
                          .create(TestDeployment.clusterRequest("c2", 3)))
                  .code())
          .isEqualTo(ErrorCode.DISK_FULL);
      assertThat(readAll(deployment)).containsExactlyInAnyOrderEntriesOf(acked);
      new Topics(deployment.deployment()).delete(Optional.empty(), "old");
      Readiness readiness = new Readiness(deployment.deployment());
      assertThat(readiness.reasonsNotReady()).isEmpty();
      assertThat(readiness.warnings())
          .singleElement()
          .asString()
          .startsWith("publishing is rejected: the disk of broker");

      disk.setSpace(_ -> AMPLE_SPACE);
      await().until(() -> cluster(deployment).diskFullReason().isEmpty());
      assertThat(readiness.warnings()).isEmpty();
      publish(deployment, 20);
      assertThat(readAll(deployment)).containsExactlyInAnyOrderEntriesOf(acked);
    }
  }

  @Test
  @Tag("merge")
  void brokerOnFullDiskWaitsAndRestartsWhenSpaceIsAvailable() throws IOException {
    disk.setSpace(_ -> AMPLE_SPACE);
    Path second = Files.createDirectories(data.resolve("second")).toRealPath();
    var config =
        TestDeployment.configWithReserve(
            disk, data.resolve("first"), second, data.resolve("third"));
    try (var deployment = TestDeployment.open(config)) {
      deployment.createCluster("c1", 3);
      deployment.createTopic("t", 3);
      publish(deployment, 20);

      disk.setSpace(directory -> directory.startsWith(second) ? FULL : AMPLE_SPACE);
      await().until(() -> states(deployment).get(1) == BrokerState.WAITING);
      publish(deployment, 20);
      assertThat(description(deployment, 2).reason()).contains("waiting_for_space");
      assertThat(states(deployment))
          .containsExactly(BrokerState.RUNNING, BrokerState.WAITING, BrokerState.RUNNING);

      disk.setSpace(_ -> AMPLE_SPACE);
      awaitAllRunning(deployment);
      publish(deployment, 20);
      assertThat(readAll(deployment)).containsExactlyInAnyOrderEntriesOf(acked);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"No space left on device", "Too many open files"})
  @Tag("merge")
  void brokersRestartAfterResourceExhaustion(String message) throws IOException {
    long seed = Seeds.current();
    disk.setSpace(_ -> AMPLE_SPACE);
    try (var deployment = TestDeployment.open(TestDeployment.configWithReserve(disk, data))) {
      deployment.createCluster("c1", 3);
      deployment.createTopic("t", 3);
      for (int round = 0; round < 2; round++) {
        publish(deployment, 20);
        var random = new Random(seed + round);
        disk.setFault((operation, _) -> failRandomly(operation, random, message));
        // The last running broker has no quorum, so it makes no write that could fail.
        // A broker has no failure reason during a restart attempt.
        var brokers = ClusterDescriptions.of(cluster(deployment)).brokers();
        while (brokers.stream().filter(broker -> broker.state() == BrokerState.RUNNING).count() > 1
            || brokers.stream().allMatch(broker -> broker.reason().isEmpty())) {
          publishIgnoringErrors(deployment);
          brokers = ClusterDescriptions.of(cluster(deployment)).brokers();
        }
        assertThat(brokers)
            .anySatisfy(
                broker -> assertThat(broker.reason().orElse("")).startsWith("waiting_for_"));

        disk.setFault((_, _) -> {});
        awaitAllRunning(deployment);
        publish(deployment, 20);
        assertThat(readAll(deployment)).containsAllEntriesOf(acked);
      }
    }
  }

  private static void failRandomly(Operation operation, Random random, String message)
      throws IOException {
    boolean needsResources =
        operation == Operation.WRITE
            || operation == Operation.CREATE
            || operation == Operation.OPEN;
    synchronized (random) {
      if (needsResources && random.nextInt(4) == 0) {
        throw new IOException(message);
      }
    }
  }

  @Test
  @Tag("merge")
  void brokerWithIoErrorStaysFailedAndReportsReason() throws IOException {
    disk.setSpace(_ -> AMPLE_SPACE);
    try (var deployment = TestDeployment.open(TestDeployment.configWithReserve(disk, data))) {
      deployment.createCluster("c1", 3);
      deployment.createTopic("t", 3);
      publish(deployment, 5);
      Path faultyDirectory = cluster(deployment).brokers().getFirst().directory();
      disk.setFault((operation, path) -> {
        if (operation == Operation.WRITE && path.startsWith(faultyDirectory)) {
          throw new IOException("Input/output error");
        }
      });
      await()
          .until(() -> {
            publishIgnoringErrors(deployment);
            return states(deployment).getFirst() == BrokerState.FAILED;
          });

      assertThat(description(deployment, 1).reason())
          .hasValueSatisfying(reason ->
              assertThat(reason)
                  .containsAnyOf(
                      "apply failed", "checkpoint failed", "failed to persist ack watermarks"));
      publish(deployment, 5);
      assertThat(states(deployment))
          .containsExactly(BrokerState.FAILED, BrokerState.RUNNING, BrokerState.RUNNING);
    }
  }

  /** Fills a real file system. Skipped without permission to mount a tmpfs. */
  @Test
  @Tag("merge")
  void recoversFromFullFileSystem() throws IOException, InterruptedException {
    Path mountPoint = Files.createDirectory(data.resolve("small"));
    assumeTrue(run("mount", "-t", "tmpfs", "-o", "size=128m", "tmpfs", mountPoint.toString()));
    try (var deployment =
        TestDeployment.open(TestDeployment.configWithReserve(new SystemDisk(), mountPoint))) {
      deployment.createCluster("c1", 3);
      deployment.createTopic("t", 3);
      deployment.createTopic("old", 1);
      publish(deployment, 20);
      awaitBallast(deployment);
      Path filler = mountPoint.resolve("filler");
      fill(filler);
      for (int i = 0; i < 50; i++) {
        publishIgnoringErrors(deployment);
      }
      await().until(() -> cluster(deployment).diskFullReason().isPresent());
      assertThat(error(tryPublish(deployment, "no", HangTimeout.DURATION)).code())
          .isEqualTo(ErrorCode.DISK_FULL);
      // Publishing fails, but reads and deletions still work. Retry them, because a broker may be
      // restarting with the space freed by its ballast.
      await()
          .ignoreExceptionsInstanceOf(NoSuchElementException.class)
          .untilAsserted(() -> assertThat(readAll(deployment)).containsAllEntriesOf(acked));
      await()
          .ignoreExceptionsInstanceOf(ServiceException.class)
          .untilAsserted(() -> new Topics(deployment.deployment()).delete(Optional.empty(), "old"));

      Files.delete(filler);
      awaitAllRunning(deployment);
      await().until(() -> cluster(deployment).diskFullReason().isEmpty());
      publish(deployment, 20);
      assertThat(readAll(deployment)).containsAllEntriesOf(acked);
    } finally {
      assertThat(run("umount", "-l", mountPoint.toString())).isTrue();
    }
  }

  private static void awaitBallast(TestDeployment deployment) {
    await()
        .until(() ->
            cluster(deployment).brokers().stream()
                .allMatch(b -> Files.exists(b.directory().resolve(Ballast.NAME))));
  }

  /**
   * Uses up all space that is currently free. Space that the brokers release in the meantime is not
   * used, because they could not recover without it.
   */
  private static void fill(Path filler) throws IOException {
    Disk disk = new SystemDisk();
    long freeBytes = disk.space(filler.getParent()).usableBytes();
    try (var file = disk.open(filler, Disk.OpenMode.CREATE)) {
      long position = 0;
      for (int maxChunkBytes = 1 << 20; maxChunkBytes > 0 && position < freeBytes; ) {
        int chunkBytes = (int) Math.min(maxChunkBytes, freeBytes - position);
        try {
          file.write(ByteBuffer.allocate(chunkBytes), position);
          position += chunkBytes;
        } catch (IOException e) {
          maxChunkBytes /= 2;
        }
      }
    }
  }

  private static boolean run(String... command) throws IOException, InterruptedException {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    return process.waitFor(HangTimeout.SECONDS, TimeUnit.SECONDS) && process.exitValue() == 0;
  }

  private void awaitAllRunning(TestDeployment deployment) {
    await()
        .untilAsserted(() ->
            assertThat(ClusterDescriptions.of(cluster(deployment)).brokers())
                .allMatch(broker -> broker.state() == BrokerState.RUNNING));
    deployment.awaitReady();
  }

  private static Cluster cluster(TestDeployment deployment) {
    return deployment.deployment().onlineClusters().getFirst();
  }

  private static List<BrokerState> states(TestDeployment deployment) {
    return cluster(deployment).brokers().stream().map(Broker::state).toList();
  }

  private static ClusterDescription.BrokerDescription description(
      TestDeployment deployment, int broker) {
    return ClusterDescriptions.of(cluster(deployment)).brokers().get(broker - 1);
  }

  private static TopicRequest topicRequest(String name) {
    return TestDeployment.topicRequest(name, 1);
  }

  private void publish(TestDeployment deployment, int count) {
    for (int i = 0; i < count; i++) {
      String text = "event-" + counter++;
      recordAck(text, value(tryPublish(deployment, text, HangTimeout.DURATION)));
    }
  }

  private void publishIgnoringErrors(TestDeployment deployment) {
    String text = "event-" + counter++;
    if (tryPublish(deployment, text, Duration.ofMillis(200))
        instanceof ServiceResult.Ok<ProduceResult> ok) {
      recordAck(text, ok.value());
    }
  }

  private void recordAck(String text, ProduceResult result) {
    var committed = (ProduceResult.EventResult.Committed) result.events().getFirst();
    acked.put(committed.partition() + "@" + committed.offset(), text);
  }

  private static ServiceResult<ProduceResult> tryPublish(
      TestDeployment deployment, String text, Duration timeout) {
    ByteBuffer bytes = ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
    var event = new Event(null, null, bytes, List.of(), Event.NO_TIMESTAMP);
    return new ProduceEvents(deployment.deployment(), InstantSource.system())
        .produce(
            new ProduceRequest(Optional.empty(), "t", List.of(event), timeout, Optional.empty()));
  }

  private static Map<String, String> readAll(TestDeployment deployment) throws IOException {
    Cluster cluster = cluster(deployment);
    Topic topic = cluster.view().topic("t").orElseThrow();
    Map<String, String> events = new HashMap<>();
    for (int partition = 0; partition < topic.partitions(); partition++) {
      DataGroup group = cluster.dataGroup(topic.groupOfPartition().get(partition));
      var reader = group.leaderReader().or(group::mostRecentReader).orElseThrow();
      long nextOffset = 0;
      while (true) {
        var batches =
            (PartitionRead.Batches) reader.read(topic.id(), partition, nextOffset, 1 << 20);
        if (!batches.bytes().hasRemaining()) {
          break;
        }
        for (RecordBatch batch : RecordBatches.iterate(batches.bytes())) {
          for (StoredRecord record : TestRecords.of(batch)) {
            assertThat(record.offset()).isEqualTo(nextOffset);
            nextOffset++;
            events.put(
                partition + "@" + record.offset(),
                StandardCharsets.UTF_8.decode(record.value().duplicate()).toString());
          }
        }
      }
    }
    return events;
  }
}
