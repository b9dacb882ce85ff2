package io.ottla.cluster.runtime;

import static io.ottla.cluster.runtime.TestDeployment.value;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.runtime.broker.Broker;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.cluster.serving.append.Event;
import io.ottla.platform.disk.DiskSpace;
import io.ottla.replication.RaftBroker;
import io.ottla.replication.api.ReplicaStatus;
import io.ottla.service.admin.TopicRequest;
import io.ottla.service.admin.Topics;
import io.ottla.service.produce.ProduceEvents;
import io.ottla.service.produce.ProduceEvents.ProduceRequest;
import io.ottla.storage.record.Compression;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how broker 3 catches up after an outage, on a disk that counts only segment bytes. */
@Tag("merge")
class ReturningBrokerTest {
  private static final int EVENT_BYTES = 100_000;
  private static final long SEGMENT_BYTES = 1_050_000;

  /** An upper bound on the size of the partition metadata files, which are always fetched. */
  private static final long METADATA_BYTES = 10_000;

  @TempDir Path data;

  private volatile boolean supportsHardLinks = true;
  private final FaultInjectingDisk disk =
      new FaultInjectingDisk() {
        @Override
        public boolean tryHardLink(Path existing, Path link) throws IOException {
          return supportsHardLinks && super.tryHardLink(existing, link);
        }
      };
  private final Random random = new Random(1);
  private final AtomicLong peakBytes = new AtomicLong();
  private TestDeployment deployment;
  private Cluster cluster;
  private Broker returning;

  @BeforeEach
  void fillAndStopBroker() throws IOException {
    deployment = TestDeployment.open(TestDeployment.configWithReserve(disk, data));
    deployment.createCluster("c1", 3);
    cluster = deployment.deployment().find("c1").orElseThrow();
    returning = cluster.brokers().get(2);
    createTopic();
    publish(19);
    awaitSameSegments();
    returning.stop();
  }

  @AfterEach
  void close() throws IOException {
    deployment.close();
  }

  /** The free space would not even hold a second copy of the active segment. */
  @Test
  void fetchesOnlyMissedBytesOnWellFilledDisk() throws IOException {
    long oldBytes = usedBytes(returning);
    publish(3);
    purgeJournals();
    setCapacity(2_500_000);

    returning.start();

    awaitSameSegments();
    long missedBytes = usedBytes(returning) - oldBytes;
    assertThat(cluster.copies().fetchedBytes())
        .isBetween(missedBytes, missedBytes + METADATA_BYTES);
    assertThat(cluster.copies().reusedBytes()).isGreaterThanOrEqualTo(oldBytes);
    assertThat(returning.directory().resolve("topics/t-0/00000000000000000000.index")).exists();
  }

  @Test
  void indexesAreNotCopiedIntoTheReserveWithoutHardLinks() throws IOException {
    publish(3);
    purgeJournals();
    supportsHardLinks = false;
    Path staged = returning.directory().resolve("rebuild/" + group() + "/files/topics/t-0");
    Path firstIndex = staged.resolve("00000000000000000000.index");
    disk.setSpace(path ->
        path.startsWith(staged) && Files.exists(firstIndex)
            ? new DiskSpace(0, 1 << 30)
            : DiskSpace.UNBOUNDED);

    returning.start();

    RaftBroker raft = returning.raft().orElseThrow();
    await().until(() -> raft.rebuildsWaitingForSpace() == 1);
    disk.setSpace(_ -> DiskSpace.UNBOUNDED);
    awaitSameSegments();
  }

  @Test
  void brokerSizeIncludesJournals() {
    publish(1);

    Broker other = cluster.brokers().getFirst();
    await().until(() -> other.sizeBytes() > usedBytes(other));
  }

  @Test
  void freesDeletedSegmentsStopsAtReserveAndResumesAfterRestartWithoutLeader() throws IOException {
    new Topics(deployment.deployment()).delete(Optional.empty(), "t");
    createTopic();
    publish(30);
    purgeJournals();
    setCapacity(2_500_000);

    returning.start();

    RaftBroker raft = returning.raft().orElseThrow();
    await()
        .until(() ->
            cluster.copies().fetchedBytes() > SEGMENT_BYTES && raft.rebuildsWaitingForSpace() == 1);
    assertThat(raft.outOfSyncReason(group()).orElseThrow()).contains("disk reserve");
    assertThat(peakBytes.get()).isLessThanOrEqualTo(2_250_000);

    returning.crash();
    cluster.brokers().get(1).crash();
    setCapacity(5_000_000);
    returning.start();

    awaitSameSegments();
    assertThat(cluster.copies().fetchedBytes()).isLessThan(usedBytes(returning) + METADATA_BYTES);
  }

  @Test
  void replicaWithoutJournalFetchesOnlyItsDamagedSegment() throws IOException {
    Path segment = returning.directory().resolve("topics/t-0/00000000000000000000.log");
    byte[] bytes = Files.readAllBytes(segment);
    bytes[1_000] ^= 1;
    Files.write(segment, bytes);
    disk.deleteTree(returning.directory().resolve("raft"));

    returning.start();

    awaitSameSegments();
    assertThat(cluster.copies().fetchedBytes())
        .isBetween((long) bytes.length, bytes.length + METADATA_BYTES);
  }

  @Test
  void abandonedCopyIsDeletedOnceReplicaHasCaughtUp() throws IOException {
    Path staging = returning.directory().resolve("rebuild/" + group());
    Files.writeString(Files.createDirectories(staging.resolve("files")).resolve("partial"), "x");

    returning.start();

    await().until(() -> Files.notExists(staging));
  }

  /**
   * Creates a partition in every group, so that a recreated topic replaces files of the same group.
   */
  private void createTopic() {
    new Topics(deployment.deployment())
        .create(
            new TopicRequest(
                Optional.empty(),
                "t",
                OptionalInt.of(3),
                config ->
                    config.withSegmentBytes(SEGMENT_BYTES).withCompression(Compression.NONE)));
  }

  private int group() {
    return cluster.view().topic("t").orElseThrow().groupOfPartition().getFirst();
  }

  private void publish(int count) {
    for (int i = 0; i < count; i++) {
      byte[] bytes = new byte[EVENT_BYTES];
      random.nextBytes(bytes);
      var event = new Event(0, null, ByteBuffer.wrap(bytes), List.of(), Event.NO_TIMESTAMP);
      value(
          new ProduceEvents(deployment.deployment(), InstantSource.system())
              .produce(
                  new ProduceRequest(
                      Optional.empty(),
                      "t",
                      List.of(event),
                      HangTimeout.DURATION,
                      Optional.empty())));
    }
  }

  private void purgeJournals() throws IOException {
    List<RaftBroker> running =
        cluster.brokers().stream().flatMap(broker -> broker.raft().stream()).toList();
    long index =
        running.stream().mapToLong(raft -> raft.status(group()).appliedIndex()).max().orElseThrow();
    for (RaftBroker raft : running) {
      await().until(() -> raft.status(group()).appliedIndex() >= index);
      raft.preventReplayThrough(group(), index);
    }
  }

  /** Limits the returning broker's disk. A tenth of it is the reserve. */
  private void setCapacity(long capacityBytes) {
    disk.setSpace(path -> {
      if (!path.startsWith(returning.directory())) {
        return DiskSpace.UNBOUNDED;
      }
      long usedBytes = usedBytes(returning);
      peakBytes.accumulateAndGet(usedBytes, Math::max);
      return new DiskSpace(capacityBytes - usedBytes, capacityBytes);
    });
  }

  private void awaitSameSegments() {
    await()
        .ignoreExceptionsInstanceOf(NoSuchFileException.class)
        .untilAsserted(() -> {
          ReplicaStatus status = returning.raft().orElseThrow().status(group());
          assertThat(status.upToDate()).isTrue();
          assertThat(cluster.brokers().stream().flatMap(broker -> broker.raft().stream()))
              .allMatch(raft -> raft.status(group()).appliedIndex() == status.appliedIndex());
          assertThat(segmentHashes(returning))
              .isEqualTo(segmentHashes(cluster.brokers().getFirst()));
        });
  }

  private static List<Integer> segmentHashes(Broker broker) throws IOException {
    List<Integer> hashes = new ArrayList<>();
    for (Path segment : segments(broker).keySet()) {
      hashes.add(Arrays.hashCode(Files.readAllBytes(segment)));
    }
    return hashes.stream().sorted().toList();
  }

  /** Counts the hard links to a segment only once. */
  private static long usedBytes(Broker broker) {
    Map<Object, Long> sizes = new HashMap<>();
    segments(broker).values().forEach(file -> sizes.put(file.fileKey(), file.size()));
    return sizes.values().stream().mapToLong(Long::longValue).sum();
  }

  private static Map<Path, BasicFileAttributes> segments(Broker broker) {
    Map<Path, BasicFileAttributes> segments = new HashMap<>();
    try {
      Files.walkFileTree(
          broker.directory(),
          new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
              if (file.toString().endsWith(".log") && attributes.size() > 0) {
                segments.put(file, attributes);
              }
              return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException deletedConcurrently) {
              return FileVisitResult.CONTINUE;
            }
          });
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return segments;
  }
}
