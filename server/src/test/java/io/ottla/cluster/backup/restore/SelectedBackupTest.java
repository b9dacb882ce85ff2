package io.ottla.cluster.backup.restore;

import static io.ottla.cluster.runtime.TestDeployment.error;
import static io.ottla.platform.result.Rejections.errorOf;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.cluster.api.FeatureLevel;
import io.ottla.cluster.backup.archive.ClusterArchive;
import io.ottla.cluster.backup.archive.ObjectKeys;
import io.ottla.cluster.backup.archive.ObjectRef;
import io.ottla.cluster.backup.archive.RestorePoint;
import io.ottla.cluster.backup.archive.WalObject;
import io.ottla.cluster.directory.space.DiskReserve;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.ReplicatedState.PinnedFile;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.group.decision.LogBounds;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.Precedence;
import io.ottla.state.metadata.Topic;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.state.partition.PartitionConfig;
import io.ottla.storage.bucket.Content;
import io.ottla.storage.bucket.DirectoryStore;
import io.ottla.storage.bucket.FaultyStore;
import io.ottla.storage.bucket.FaultyStore.Fault;
import io.ottla.storage.bucket.MemoryStore;
import io.ottla.storage.bucket.ObjectInfo;
import io.ottla.storage.bucket.ObjectStore;
import io.ottla.storage.bucket.Operation;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Selects, replays, verifies, copies and takes over restore points, without a server. */
class SelectedBackupTest {
  private static final Optional<String> ONLY_CLUSTER = Optional.empty();
  private static final Optional<Instant> NEWEST = Optional.empty();

  private final List<RestorePoint> restorePoints = new ArrayList<>();
  private ScriptedBackup backup;
  @TempDir Path scratch;

  @BeforeEach
  void writeThreeRestorePoints() throws IOException {
    backup = new ScriptedBackup();
    for (int i = 1; i <= 3; i++) {
      backup.commit(i);
      restorePoints.add(backup.cut());
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void everyRestorePointHasEachCommittedTransactionExactlyOnce(long seed) throws IOException {
    Random random = new Random(seed);
    for (long committed = 4; committed < 12; committed++) {
      backup.commit(random.nextInt(1, 4));
      for (int deliveries = random.nextInt(8); deliveries > 0; deliveries--) {
        backup.deliver(random.nextInt(1, 4), random.nextInt(1, 4), random.nextBoolean());
      }
      backup.cut();
    }

    for (long second = 1; second < 12; second++) {
      assertThat(endOffsets(backup.store, at(second))).containsExactly(second, second, second);
    }
    assertThat(scratch).isEmptyDirectory();
  }

  @Test
  void timeSelectsTheNewestRestorePointThatIsNotLater() {
    assertThat(select(Optional.of(Instant.ofEpochMilli(2999))).summary().restorePoint())
        .isEqualTo(2);
    assertThat(select(Optional.of(Instant.MAX)).summary().restorePoint()).isEqualTo(3);
    assertThat(errorOf(() -> verify(backup.store, Optional.of(Instant.MIN))).detail())
        .endsWith("the oldest is from 1970-01-01T00:00:01Z");
    assertThat(errorOf(() -> verify(new MemoryStore(), NEWEST)).code())
        .isEqualTo(ErrorCode.BACKUP_NOT_FOUND);
  }

  @Test
  void clustersWithTheSameNameAreSelectedById() throws IOException {
    ScriptedBackup other = new ScriptedBackup();
    other.cut();
    copy(other.store, backup.store, NEWEST);

    assertThat(errorOf(() -> verify(backup.store, NEWEST)).detail())
        .contains(backup.archive.directory(), other.archive.directory());
    assertThat(
            SelectedBackup.use(
                    backup.store,
                    Optional.of(other.archive.directory()),
                    NEWEST,
                    selected -> selected.identityIn(selected.readMetadata()))
                .backupId())
        .isEqualTo(other.archive.id());
  }

  @Test
  void nameOfADeletedAndALostClusterIsAmbiguous() throws IOException {
    ScriptedBackup lost = new ScriptedBackup();
    lost.cut();
    copy(lost.store, backup.store, NEWEST);
    assertThat(backup.archive.commitFirst(restorePoints.getLast().deleted(4_000))).isTrue();

    assertThat(errorOf(() -> verify(backup.store, NEWEST)).detail())
        .contains(backup.archive.directory() + " (deleted at", lost.archive.directory());
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void lostOrCorruptObjectIsRefusedWithTheLastCompleteRestorePoint(boolean isLost)
      throws IOException {
    for (String key :
        List.of(restorePoints.get(1).wal().getFirst().object().key(), ObjectKeys.restorePoint(2))) {
      MemoryStore store = backup.store.copy();
      if (isLost) {
        store.delete(backup.archive.directory() + "/" + key);
      } else {
        store.overwrite(backup.archive.directory() + "/" + key, new byte[10]);
      }
      MemoryStore target = new MemoryStore();

      for (ServiceError error :
          List.of(
              errorOf(() -> verify(store, NEWEST)), errorOf(() -> copy(store, target, NEWEST)))) {
        assertThat(error.code()).isEqualTo(ErrorCode.DAMAGED_BACKUP);
        assertThat(error.detail()).contains(key).endsWith("--at 1970-01-01T00:00:01Z");
      }
      assertThat(endOffsets(store, at(1))).containsOnly(1L);
      assertThat(errorOf(() -> verify(target, NEWEST)).code())
          .isEqualTo(ErrorCode.BACKUP_NOT_FOUND);
      assertThat(scratch).isEmptyDirectory();
    }
  }

  @Test
  void corruptNewestRestorePointDoesNotPreventTakingOverAnEarlierOne() throws IOException {
    backup.store.overwrite(
        backup.archive.directory() + "/" + ObjectKeys.restorePoint(3), new byte[10]);
    assertThat(errorOf(() -> verify(backup.store, NEWEST)).detail())
        .endsWith("--at 1970-01-01T00:00:02Z");

    select(at(2)).takeOver(UUID.randomUUID(), 9000, false);

    assertThat(endOffsets(backup.store, NEWEST)).containsOnly(2L);
  }

  @ParameterizedTest
  @EnumSource(names = {"UNAVAILABLE", "SHORT_BODY"})
  void outageThatBeginsAtAnyObjectIsNeverReportedAsDamage(Fault fault) throws IOException {
    for (ObjectInfo object : backup.store.list("")) {
      FaultyStore store = new FaultyStore(backup.store);
      store.injectFrom(fault, request -> request.key().equals(object.key()));

      assertThat(errorOf(() -> verify(store, NEWEST)).code())
          .as(object.key())
          .isEqualTo(ErrorCode.BUCKET_UNAVAILABLE);
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"UNAVAILABLE", "SHORT_BODY"})
  void objectThatAloneKeepsFailingIsUnavailable(Fault fault) throws IOException {
    for (ObjectInfo object : backup.store.list("")) {
      FaultyStore store = new FaultyStore(backup.store);
      store.inject(fault, request -> request.key().equals(object.key()));
      MemoryStore target = new MemoryStore();

      for (ServiceError error :
          List.of(
              errorOf(() -> verify(store, NEWEST)), errorOf(() -> copy(store, target, NEWEST)))) {
        assertThat(error.code()).as(object.key()).isEqualTo(ErrorCode.BUCKET_UNAVAILABLE);
        assertThat(error.detail()).contains("injected fault");
      }
      assertThat(errorOf(() -> verify(target, NEWEST)).code())
          .isEqualTo(ErrorCode.BACKUP_NOT_FOUND);
    }
  }

  @Test
  void timeNeverSelectsAnEarlierRestorePointInPlaceOfAnUnavailableOne() {
    FaultyStore store = new FaultyStore(backup.store);
    store.inject(Fault.UNAVAILABLE, request -> request.key().endsWith(ObjectKeys.restorePoint(2)));

    assertThat(errorOf(() -> verify(store, at(2))).code()).isEqualTo(ErrorCode.BUCKET_UNAVAILABLE);
  }

  @Test
  void forgedTopicNameCreatesNoFileOutsideTheReplay(@TempDir Path outside) throws IOException {
    PartitionConfig config = PartitionConfig.of(TopicConfig.defaults(-1));
    backup.forge(new DataCommand.CreatePartition(UUID.randomUUID(), outside + "/t", 0, config));
    backup.cut();

    ServiceError error = errorOf(() -> verify(backup.store, NEWEST));

    assertThat(outside).isEmptyDirectory();
    assertThat(error.code()).isEqualTo(ErrorCode.DAMAGED_BACKUP);
  }

  @Test
  void forgedPathInACheckpointCreatesNoFileOutsideTheReplay(@TempDir Path outside)
      throws IOException {
    for (Path path : List.of(outside.resolve("x"), Path.of("../../x"))) {
      String key = backup.forgeCheckpoint(1, checkpoint(1, List.of(new PinnedFile(path, 0)), ""));
      backup.cut();

      assertThat(errorOf(() -> verify(backup.store, NEWEST)).detail())
          .contains(key, "invalid path");
    }
    assertThat(outside).isEmptyDirectory();
    assertThat(scratch).isEmptyDirectory();
  }

  @Test
  void entryThatBreaksAnInvariantOfAStateMachineIsDamage() throws IOException {
    backup.forgeTwice(
        new MetadataCommand.CreateTopic(
            UUID.randomUUID(), "twice", 1, TopicConfig.defaults(-1), 1, Precedence.FIRST));
    backup.cut();

    ServiceError error = errorOf(() -> verify(backup.store, NEWEST));

    assertThat(error.code()).isEqualTo(ErrorCode.DAMAGED_BACKUP);
    assertThat(error.detail()).contains("entry out of order");
  }

  @Test
  void oversizedWalObjectIsDamage() throws IOException {
    RestorePoint first = restorePoints.getFirst();
    var wal =
        new WalObject(new ObjectRef("wal/large", 17 << 20, ""), first.wal().getFirst().ranges());
    var forged =
        new RestorePoint(
            4,
            0,
            first.kind(),
            first.writer(),
            true,
            4_000,
            0,
            1,
            0,
            first.counters(),
            first.groups(),
            List.of(wal),
            FeatureLevel.V1_0,
            /* requiresAuthentication= */ false);
    assertThat(backup.archive.commit(forged)).isTrue();

    assertThat(errorOf(() -> verify(backup.store, NEWEST)).detail())
        .contains("wal/large is too large")
        .endsWith("--at 1970-01-01T00:00:03Z");
  }

  @Test
  void forgedFileCountOfACheckpointIsDamage() throws IOException {
    ByteBuffer bytes = ByteBuffer.wrap(checkpoint(1, List.of(), ""));
    int checksumPosition = bytes.limit() - Integer.BYTES;
    bytes.putInt(checksumPosition - 2 * Integer.BYTES, Integer.MAX_VALUE);
    CRC32C checksum = new CRC32C();
    checksum.update(bytes.array(), 0, checksumPosition);
    bytes.putInt(checksumPosition, (int) checksum.getValue());
    String key = backup.forgeCheckpoint(1, bytes.array());
    backup.cut();

    assertThat(errorOf(() -> verify(backup.store, NEWEST)).detail())
        .contains(key + " is not a checkpoint");
  }

  @Test
  @Tag("soak")
  void metadataWithTooManyValuesIsNotDecoded() throws IOException {
    String values = "1,".repeat((int) (Runtime.getRuntime().maxMemory() / 256));
    String key = backup.forgeCheckpoint(0, checkpoint(0, List.of(), "\1[" + values + "1]"));
    backup.cut();

    assertThat(errorOf(() -> verify(backup.store, NEWEST)).detail())
        .contains(key + " is too large");
  }

  @Test
  @Tag("soak")
  void metadataCannotGrowWithoutLimitDuringAReplay() throws IOException {
    TopicConfig config = TopicConfig.defaults(-1);
    for (long i = 0; i < Runtime.getRuntime().maxMemory() / 64 / Topic.MAX_PARTITIONS; i++) {
      backup.forge(
          new MetadataCommand.CreateTopic(
              UUID.randomUUID(), "t" + i, Topic.MAX_PARTITIONS, config, 1, Precedence.FIRST));
    }
    String key = ObjectKeys.restorePoint(backup.cut().number());

    assertThat(errorOf(() -> verify(backup.store, NEWEST)).detail())
        .contains(key + " is too large");
  }

  private static byte[] checkpoint(int group, List<PinnedFile> files, String state)
      throws IOException {
    return new Checkpoint(new UUID(0, group), 1, 0, files, UTF_8.encode(state)).toBytes();
  }

  @Test
  void searchForTheOldestRestorePointSkipsMoreThanAPageOfDamageAndAHugeGap() throws IOException {
    for (int number = 1; number <= 1_100; number++) {
      backup.store.overwrite(
          backup.archive.directory() + "/" + ObjectKeys.restorePoint(number), new byte[1]);
    }
    RestorePoint last = restorePoints.getLast();
    var oldest =
        new RestorePoint(
            1L << 39,
            0,
            last.kind(),
            last.writer(),
            true,
            0,
            0,
            1,
            0,
            last.counters(),
            last.groups(),
            List.of(),
            FeatureLevel.V1_0,
            /* requiresAuthentication= */ false);
    assertThat(backup.archive.commit(oldest)).isTrue();

    assertThat(backup.archive.oldest(oldest.deleted(1))).isEqualTo(oldest);
  }

  @Test
  void strayRestorePointWithAHugeNumberDoesNotHideTheOthers() throws IOException {
    String key = backup.archive.directory() + "/restore-point/000000000000.json";
    assertThat(backup.store.create(key, new byte[1])).isTrue();

    assertThat(errorOf(() -> verify(backup.store, NEWEST)).detail())
        .endsWith("--at 1970-01-01T00:00:03Z");
    assertThat(endOffsets(backup.store, at(3))).containsOnly(3L);
  }

  @Test
  void hugeObjectIsNotReadIntoMemory(@TempDir Path bucket) throws IOException {
    var archive = new ClusterArchive(new DirectoryStore(bucket), "c", UUID.randomUUID());
    String key = ObjectKeys.restorePoint(1);
    Path file = bucket.resolve(archive.directory()).resolve(key);
    Files.createDirectories(file.getParent());
    long sizeBytes = 3L << 30;
    try (var sparse = new RandomAccessFile(file.toFile(), "rw")) {
      sparse.setLength(sizeBytes);
    }

    assertThatThrownBy(archive::newest).hasMessageContaining(key + " is too large");
    assertThatThrownBy(() -> archive.read(new ObjectRef(key, sizeBytes, "")))
        .hasMessageContaining("too large");
    assertThatThrownBy(() -> archive.read(new ObjectRef(key, 10, "")))
        .hasMessageContaining(key + " does not match its checksum");
    long unparsableBytes = Runtime.getRuntime().maxMemory() / 15;
    assertThatThrownBy(() -> archive.snapshot(new ObjectRef(key, unparsableBytes, "")))
        .hasMessageContaining(key + " is too large");
  }

  @Test
  void snapshotThatCouldNotBeReadIsNotWritten() {
    var content = new Content(Runtime.getRuntime().maxMemory() / 15, InputStream::nullInputStream);

    assertThatThrownBy(
            () -> backup.archive.uploadSnapshot(ObjectKeys.newSnapshot(1, 1, 1), content))
        .hasMessageContaining("too many segments");
  }

  @Test
  void activeWriterIsFencedOnlyOnRequest() throws IOException {
    SelectedBackup selected = select(at(1));
    backup.cut();

    assertThatThrownBy(() -> selected.takeOver(UUID.randomUUID(), 9000, false))
        .hasMessageContaining("take_over");
    assertThat(backup.archive.newestNumber()).isEqualTo(4);
    selected.takeOver(UUID.randomUUID(), 9000, true);

    assertThat(select(NEWEST).summary()).isEqualTo(selected.summary());
    assertThat(endOffsets(backup.store, at(3))).as("the abandoned history").containsOnly(3L);
  }

  @Test
  void twoRestoresNeverStartWithTheSameTermOrIds() throws IOException {
    SelectedBackup first = select(at(1));
    SelectedBackup concurrent = select(at(1));

    first.takeOver(UUID.randomUUID(), 9000, true);

    assertThatThrownBy(() -> concurrent.takeOver(UUID.randomUUID(), 9000, true))
        .hasMessageContaining("another restore");
    assertThat(select(at(1)).raisedCounters())
        .isEqualTo(new RestorePoint.Counters(2001, 2_000_000, 2_000_000));
  }

  @Test
  void restoresThatLeaveNoTraceStartInLaterTermsAndWithOtherIds() {
    SelectedBackup selected = select(NEWEST);
    Random random = new Random(1);

    var first = selected.unrecordedCounters(3_000, random);
    var second = selected.unrecordedCounters(63_000, random);

    assertThat(first.max(selected.raisedCounters())).isEqualTo(first);
    assertThat(second.term()).isEqualTo(first.term() + 60);
    assertThat(Math.abs(second.producers() - first.producers())).isGreaterThan(10_000);
    assertThat(selected.unrecordedCounters(Long.MAX_VALUE, random).term()).isLessThan(1 << 30);
  }

  @Test
  void copyKeepsTheCountersOfALaterRestore() throws IOException {
    select(NEWEST).takeOver(UUID.randomUUID(), 9000, true);
    MemoryStore target = new MemoryStore();

    copy(backup.store, target, at(1));

    assertThat(SelectedBackup.use(target, ONLY_CLUSTER, NEWEST, SelectedBackup::raisedCounters))
        .isEqualTo(select(NEWEST).raisedCounters());
  }

  @Test
  void downloadThreadsReportProgress() throws InterruptedException {
    AtomicLong reported = new AtomicLong();
    var counter = new ProgressCounter((_, doneBytes, _) -> reported.set(doneBytes), "phase", 10);

    Thread.startVirtualThread(() -> counter.add(3)).join();

    assertThat(reported).hasValue(3);
  }

  @Test
  void copiesAreIndependentIncrementalAndRepeatable() throws IOException {
    FaultyStore target = new FaultyStore(new MemoryStore());
    target.injectOnce(Fault.LOST_RESPONSE, request -> request.key().contains("/wal/"));

    assertThat(errorOf(() -> copy(backup.store, target, at(2))).code())
        .isEqualTo(ErrorCode.BUCKET_UNAVAILABLE);
    copy(backup.store, target, at(2));
    copy(backup.store, target, NEWEST);
    copy(backup.store, target, NEWEST);

    assertThat(target.requests())
        .filteredOn(request ->
            request.operation() == Operation.CREATE
                && request.key().startsWith(backup.archive.directory()))
        .doesNotHaveDuplicates();
    assertThat(endOffsets(target, at(2))).containsOnly(2L);
    assertThat(verify(target, NEWEST).restorePoint()).isEqualTo(3);
    assertThat(errorOf(() -> copy(backup.store, target, at(1))).detail())
        .contains("a later backup");
    assertThat(errorOf(() -> copy(target, backup.store, NEWEST)).detail())
        .contains("a continuous backup");
  }

  private static Optional<Instant> at(long second) {
    return Optional.of(Instant.ofEpochSecond(second));
  }

  private SelectedBackup select(Optional<Instant> at) {
    return SelectedBackup.use(backup.store, ONLY_CLUSTER, at, selected -> selected);
  }

  private RestorePointSummary verify(ObjectStore store, Optional<Instant> at) {
    return BackupVerifier.verify(store, ONLY_CLUSTER, at, scratch, RestoreProgress.NONE);
  }

  private static RestorePointSummary copy(ObjectStore from, ObjectStore to, Optional<Instant> at) {
    return BackupCopier.copy(from, to, ONLY_CLUSTER, at, RestoreProgress.NONE, _ -> {});
  }

  private List<Long> endOffsets(ObjectStore store, Optional<Instant> at) {
    var directory = new ScratchDirectory(new SystemDisk(), DiskReserve.automatic(), scratch);
    return SelectedBackup.use(
        store,
        ONLY_CLUSTER,
        at,
        selected -> {
          try (var cluster =
              ReplayedCluster.open(selected, directory, Long.MAX_VALUE, RestoreProgress.NONE)) {
            Topic topic = cluster.view().topic(ScriptedBackup.TOPIC).orElseThrow();
            return cluster.offsetRanges(topic).stream().map(LogBounds.Bounds::endOffset).toList();
          }
        });
  }
}
