package io.ottla.cluster.runtime;

import static io.ottla.cluster.runtime.TestDeployment.value;
import static io.ottla.platform.result.Rejections.errorOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.backup.BackupNames;
import io.ottla.cluster.backup.archive.ClusterArchive;
import io.ottla.cluster.backup.archive.FileDownloader;
import io.ottla.cluster.backup.archive.RestoreChain;
import io.ottla.cluster.backup.archive.RestorePoint;
import io.ottla.cluster.backup.archive.Snapshot;
import io.ottla.cluster.backup.archive.Snapshot.StoredFile;
import io.ottla.cluster.backup.archive.SnapshotDownload;
import io.ottla.cluster.runtime.broker.Broker;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.cluster.serving.append.Event;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskFile;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.result.ErrorCode;
import io.ottla.replication.api.Checkpoint;
import io.ottla.service.admin.Clusters;
import io.ottla.service.produce.ProduceEvents;
import io.ottla.service.produce.ProduceEvents.ProduceRequest;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.datagroup.DataGroupStateMachine;
import io.ottla.state.datagroup.OtherReplicas;
import io.ottla.state.datagroup.PartitionDirectories;
import io.ottla.state.metadata.BackupWriters;
import io.ottla.state.partition.PartitionListener;
import io.ottla.storage.bucket.BucketSettings;
import io.ottla.storage.bucket.DirectoryStore;
import io.ottla.storage.bucket.FaultyStore;
import io.ottla.storage.bucket.FaultyStore.Fault;
import io.ottla.storage.bucket.MemoryStore;
import io.ottla.storage.bucket.ObjectStore;
import io.ottla.storage.bucket.TestBucketSettings;
import io.ottla.storage.segment.OpenFileCache;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Backs up a real cluster. Restore points are written on request, because the interval is long. */
class ContinuousBackupTest {
  private final MemoryStore objects = new MemoryStore();
  private final FaultyStore store = new FaultyStore(objects);
  private final AckedEvents events = new AckedEvents("c");

  @TempDir Path directory;

  private TestDeployment open(String name) throws IOException {
    DeploymentConfig base = TestDeployment.config(directory.resolve(name));
    BucketSettings bucket = TestBucketSettings.of(store, Duration.ofHours(1));
    return TestDeployment.open(
        TestDeployment.config(
            base.dataDirectories(),
            base.address(),
            base.disk(),
            base.clock(),
            base.settings().withBucket(bucket),
            base.reserve()));
  }

  private Cluster createCluster(TestDeployment server) {
    server.createCluster("c", 1);
    server.createTopic("t", 1);
    events.publish(server, 3);
    return server.deployment().find("c").orElseThrow();
  }

  private static Path segmentIn(Path brokerDirectory) {
    return brokerDirectory.resolve("topics/t-0/00000000000000000000.log");
  }

  /** Replays the data group from the store alone, and compares its segment with the broker's. */
  private void assertRestorable(ObjectStore source, Cluster cluster, RestorePoint restorePoint)
      throws IOException {
    ClusterArchive archive = ClusterArchive.of(source, cluster.identity());
    Snapshot snapshot = archive.snapshot(restorePoint.groups().get(1));
    Checkpoint checkpoint = archive.checkpoint(snapshot);
    Disk disk = new SystemDisk();
    Path target = Files.createTempDirectory(directory, "replay");
    SnapshotDownload.writeFiles(
        archive, FileDownloader.DIRECT, snapshot, checkpoint, disk, target, _ -> {});
    try (var state =
        new DataGroupStateMachine(
            1,
            disk,
            PartitionDirectories.open(disk, target),
            new OpenFileCache(10),
            PartitionListener.NONE,
            OtherReplicas.NONE)) {
      state.restore(Optional.of(checkpoint.stateBytes()));
      RestoreChain.load(archive, archive.restorePoint(restorePoint.number()))
          .replay(Set.of(1), (_, entry) -> state.apply(entry));
    }
    assertThat(segmentIn(target))
        .hasSameBinaryContentAs(segmentIn(cluster.brokers().getFirst().directory()));
  }

  private static StoredFile storedSegment(
      ObjectStore source, Cluster cluster, RestorePoint restorePoint) throws IOException {
    int group = cluster.view().topic("t").orElseThrow().groupOfPartition().getFirst();
    return ClusterArchive.of(source, cluster.identity())
        .snapshot(restorePoint.groups().get(group))
        .partitions()
        .stream()
        .filter(partition -> partition.directory().endsWith("t-0"))
        .findAny()
        .orElseThrow()
        .files()
        .getFirst();
  }

  /**
   * Publishes events of half a journal segment. The checkpoint after each one purges the journal.
   */
  private static void publishLarge(TestDeployment server, Cluster cluster, int count)
      throws IOException {
    byte[] bytes = new byte[8 * 1024];
    new Random(1).nextBytes(bytes);
    for (int i = 0; i < count; i++) {
      var event = new Event(null, null, ByteBuffer.wrap(bytes), List.of(), Event.NO_TIMESTAMP);
      var request =
          new ProduceRequest(
              Optional.of("c"), "t", List.of(event), HangTimeout.DURATION, Optional.empty());
      value(new ProduceEvents(server.deployment(), InstantSource.system()).produce(request));
      cluster.brokers().getFirst().raft().orElseThrow().checkpoint(1);
    }
  }

  @Test
  @Tag("soak")
  void journalIsRetainedDuringAnOutageButOnlyUpToItsLimit() throws IOException {
    try (TestDeployment server = open("data")) {
      Cluster cluster = createCluster(server);
      RestorePoint first = cluster.backup().backUpNow(false);

      store.inject(Fault.STALL);
      var stalled =
          CompletableFuture.supplyAsync(
              () -> cluster.backup().backUpNow(false), Thread::startVirtualThread);
      await().until(() -> store.stalledCount() > 0);
      publishLarge(server, cluster, 8);
      store.heal();
      stalled.join();
      RestorePoint continued = cluster.backup().backUpNow(false);
      assertThat(continued.groups().get(1).snapshot()).isEqualTo(first.groups().get(1).snapshot());
      assertRestorable(objects, cluster, continued);

      store.inject(Fault.UNAVAILABLE);
      publishLarge(server, cluster, 24);
      assertThat(errorOf(() -> cluster.backup().backUpNow(false)).code())
          .isEqualTo(ErrorCode.BUCKET_UNAVAILABLE);
      store.heal();
      RestorePoint resumed = cluster.backup().backUpNow(false);
      assertThat(resumed.groups().get(1).snapshot()).isNotEqualTo(first.groups().get(1).snapshot());
      assertRestorable(objects, cluster, resumed);
    }
  }

  @Test
  @Tag("soak")
  void backupContinuesAfterARestartAndReservesItsNameUntilTheClusterIsDeleted() throws IOException {
    RestorePoint first;
    try (TestDeployment server = open("data")) {
      first = createCluster(server).backup().backUpNow(false);
      events.publish(server, 1);
    }

    try (TestDeployment server = open("data");
        TestDeployment empty = open("empty")) {
      server.awaitReady();
      Cluster cluster = server.deployment().find("c").orElseThrow();
      RestorePoint next = cluster.backup().backUpNow(false);
      assertThat(next.groups().get(1).snapshot()).isEqualTo(first.groups().get(1).snapshot());
      assertRestorable(objects, cluster, next);
      assertThat(
              errorOf(() ->
                      new Clusters(empty.deployment())
                          .create(TestDeployment.clusterRequest("c", 1)))
                  .detail())
          .contains("ottla restore c");

      server.deployment().deleteCluster("c");

      ClusterArchive archive = ClusterArchive.of(objects, cluster.identity());
      await().until(() -> !archive.newest().orElseThrow().isLive());
      BackupNames.checkUnused(objects, "c");
    }
  }

  @Test
  @Tag("soak")
  void unchangedFileIsUploadedAgainOnlyIfItsObjectIsLost() throws IOException {
    Path target = directory.resolve("backup");
    try (TestDeployment server = TestDeployment.open(directory.resolve("data"));
        ObjectStore source = new DirectoryStore(target)) {
      Cluster cluster = createCluster(server);
      Supplier<RestorePoint> backUp = () -> cluster.backup().backUpTo(target.toString());
      StoredFile first = storedSegment(source, cluster, backUp.get());
      assertThat(storedSegment(source, cluster, backUp.get())).isEqualTo(first);

      ClusterArchive.of(source, cluster.identity()).delete(first.object().key());

      assertRestorable(source, cluster, backUp.get());
      assertThat(cluster.view().backupWriters()).isEqualTo(BackupWriters.NONE);
      assertThat(cluster.backup().retainedIndex(1)).isEqualTo(Long.MAX_VALUE);
    }
  }

  @Test
  void restorePointReplaysToTheSameSegmentAndAnOutageDelaysNoPublish() throws IOException {
    try (TestDeployment server = open("data")) {
      Cluster cluster = createCluster(server);
      cluster.backup().backUpNow(false);
      store.inject(Fault.STALL);
      var stalled =
          CompletableFuture.supplyAsync(
              () -> cluster.backup().backUpNow(false), Thread::startVirtualThread);
      await().until(() -> store.stalledCount() > 0);

      events.publish(server, 3);

      store.heal();
      stalled.join();
      assertRestorable(objects, cluster, cluster.backup().backUpNow(false));
    }
  }

  @Test
  @Tag("soak")
  void cleanStopWritesARestorePoint() throws IOException {
    Cluster cluster;
    try (TestDeployment server = open("data")) {
      cluster = createCluster(server);
      cluster.backup().backUpNow(false);
      events.publish(server, 1);
    }

    assertRestorable(
        objects, cluster, ClusterArchive.of(objects, cluster.identity()).newest().orElseThrow());
  }

  @Test
  void paddingIsNotUploaded() throws IOException {
    try (TestDeployment server = open("data")) {
      Cluster cluster = createCluster(server);
      cluster.backup().backUpNow(false);
      var padding = new DataCommand.Padding(8_000);
      assertThat(cluster.dataGroup(1).accumulator().submitAndAwait(List.of(padding)))
          .isEqualTo(CommandResult.DONE);
      events.publish(server, 1);

      RestorePoint restorePoint = cluster.backup().backUpNow(false);

      assertThat(objects.list(""))
          .filteredOn(object -> object.key().contains("/wal/"))
          .isNotEmpty()
          .allMatch(object -> object.sizeBytes() < padding.sizeBytes());
      assertRestorable(objects, cluster, restorePoint);
    }
  }

  private static void corruptLastBytes(Path path) throws IOException {
    try (DiskFile file = new SystemDisk().open(path, Disk.OpenMode.READ_WRITE)) {
      file.write(ByteBuffer.wrap(new byte[] {-1, -1}), file.sizeBytes() - 4);
    }
  }

  @Test
  @Tag("soak")
  void corruptSegmentIsRepairedFromAnotherReplicaBeforeItsUpload() throws IOException {
    Path target = directory.resolve("backup");
    try (TestDeployment server = TestDeployment.open(directory.resolve("data"));
        ObjectStore source = new DirectoryStore(target)) {
      server.createCluster("c", 3);
      server.createTopic("t", 1);
      server.awaitPreferredLeaders();
      events.publish(server, 3);
      Cluster cluster = server.deployment().find("c").orElseThrow();
      int group = cluster.view().topic("t").orElseThrow().groupOfPartition().getFirst();
      int leader = TestDeployment.awaitLeader(cluster.dataGroup(group));
      Path segment = segmentIn(cluster.broker(leader).orElseThrow().directory());
      byte[] intact = Files.readAllBytes(segment);
      for (Broker broker : cluster.brokers()) {
        await()
            .untilAsserted(
                () -> assertThat(segmentIn(broker.directory())).hasBinaryContent(intact));
      }
      corruptLastBytes(segment);

      RestorePoint restorePoint = cluster.backup().backUpTo(target.toString());

      StoredFile stored = storedSegment(source, cluster, restorePoint);
      assertThat(stored.isCorrupt()).isFalse();
      assertThat(ClusterArchive.of(source, cluster.identity()).read(stored.object()))
          .startsWith(intact);
    }
  }

  @Test
  @Tag("soak")
  void corruptSegmentWithoutAnotherReplicaIsMarkedAndDoesNotPreventTheBackup() throws IOException {
    Path target = directory.resolve("backup");
    try (TestDeployment server = TestDeployment.open(directory.resolve("data"));
        ObjectStore source = new DirectoryStore(target)) {
      Cluster cluster = createCluster(server);
      corruptLastBytes(segmentIn(cluster.brokers().getFirst().directory()));

      RestorePoint restorePoint = cluster.backup().backUpTo(target.toString());

      assertThat(storedSegment(source, cluster, restorePoint).isCorrupt()).isTrue();
    }
  }
}
