package io.ottla.cluster.backup;

import static io.ottla.cluster.backup.SimulatedCluster.DAY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.backup.BackupRequest.Hold;
import io.ottla.cluster.backup.BackupRequest.UploadSnapshot;
import io.ottla.cluster.backup.BackupStatus.State;
import io.ottla.cluster.backup.archive.BackupLease;
import io.ottla.cluster.backup.archive.ClusterArchive;
import io.ottla.cluster.backup.archive.GroupCut;
import io.ottla.cluster.backup.archive.Heartbeat;
import io.ottla.cluster.backup.archive.ObjectKeys;
import io.ottla.cluster.backup.archive.ObjectRef;
import io.ottla.cluster.backup.archive.RestoreChain;
import io.ottla.cluster.backup.archive.RestorePoint;
import io.ottla.storage.bucket.BucketException;
import io.ottla.storage.bucket.Content;
import io.ottla.storage.bucket.FaultyStore;
import io.ottla.storage.bucket.FaultyStore.Fault;
import io.ottla.storage.bucket.FaultyStore.Request;
import io.ottla.storage.bucket.MemoryStore;
import io.ottla.storage.bucket.ObjectInfo;
import io.ottla.storage.bucket.Operation;
import io.ottla.storage.bucket.StoredObjects;
import io.ottla.storage.bucket.TestBucketSettings;
import io.ottla.testkit.Seeds;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the coordinator of a {@link SimulatedCluster} of three nodes against a faulty store. */
class BackupCoordinatorTest {
  private final MemoryStore objects = new MemoryStore();
  private final FaultyStore store = new FaultyStore(objects);
  private final SimulatedCluster cluster =
      new SimulatedCluster(new AtomicLong(1L << 40), store, store, store);
  private final ClusterArchive archive = ClusterArchive.of(objects, cluster.identity());

  @BeforeEach
  void writeTwoRestorePoints() throws IOException {
    cluster.writeAndBackUp();
    cluster.writeAndBackUp();
  }

  private void assertBackedUp(SimulatedCluster source) throws IOException {
    assertThat(SimulatedCluster.restore(archive, archive.newest().orElseThrow()))
        .isEqualTo(source.history);
  }

  /** Runs enough rounds to notice a conflict, and checks that later ones change nothing. */
  private void assertFenced(SimulatedCluster fenced) throws IOException {
    long newest = archive.newestNumber();
    fenced.writeToAll();
    fenced.tryRound();
    fenced.tryRound();
    List<ObjectInfo> before = objects.list("");

    assertThatThrownBy(fenced::round).hasMessageContaining("--take-over");

    assertThat(fenced.coordinator().status().state()).isEqualTo(State.FENCED);
    assertThat(fenced.participant(1).committedSnapshot(1)).isEmpty();
    assertThat(fenced.participant(1).retainedIndex(1)).isEqualTo(Long.MAX_VALUE);
    assertThat(archive.newestNumber()).isEqualTo(newest);
    assertThat(objects.list("")).isEqualTo(before);
  }

  private static boolean isRestorePointCreation(Request request) {
    return request.operation() == Operation.CREATE && request.key().contains("/restore-point/");
  }

  private static void runForDays(SimulatedCluster running, int days) throws IOException {
    for (int day = 0; day < days; day++) {
      running.advance(DAY);
      running.writeAndBackUp();
      running.writeAndBackUp();
    }
  }

  @Test
  void idleClusterMakesFourRequestsAMinute() throws IOException {
    int requests = store.requests().size();

    for (int round = 0; round < 120; round++) {
      assertThat(cluster.round()).isEmpty();
    }

    assertThat(store.requests()).hasSize(requests + 4 * 10);
    assertThat(Heartbeat.list(archive))
        .singleElement()
        .matches(heartbeat -> heartbeat.expiresAtMs() > cluster.nowMs.get());
    assertThat(cluster.coordinator().status().lagMs()).isZero();
    assertBackedUp(cluster);
  }

  /** The warning of deleted events in the bucket relies on this. */
  @ParameterizedTest
  @ValueSource(ints = {0, 3, 100})
  void oldestRestorePointOfAHealthyBackupMeetsTheErasureDeadline(int writePercent)
      throws IOException {
    Random random = new Random(Seeds.current());
    long delayMs = TestBucketSettings.of(store).erasureDelay().toMillis();

    for (int hour = 0; hour < 12 * 24; hour++) {
      cluster.advance(Duration.ofHours(1));
      if (random.nextInt(100) < writePercent) {
        cluster.writeToAll();
      }
      cluster.round();

      RestorePoint oldest = archive.oldest(archive.newest().orElseThrow());
      assertThat(cluster.nowMs.get() - oldest.timeMs()).isLessThanOrEqualTo(delayMs);
    }
  }

  private List<BackupLease> leases() throws IOException {
    return BackupLease.list(archive);
  }

  @Test
  void clusterThatOffloadsNothingHasNoLeaseEvenIfItIsCopiedOrFenced() throws IOException {
    ObjectRef segment =
        archive.upload(ObjectKeys.newFile(new UUID(0, 0), 0, "a", 0), Content.of(new byte[1]));
    SimulatedCluster clone = cluster.copy(store);
    clone.locations.replaceAll((_, _) -> UUID.randomUUID());

    clone.writeAndBackUp();
    assertFenced(cluster);
    runForDays(clone, 5);

    assertThat(leases()).isEmpty();
    assertThat(clone.view().backupWriters().holder()).isEmpty();
    assertThat(clone.participant(1).committedSnapshot(1)).isEmpty();
    assertThat(archive.contains(segment)).isFalse();
  }

  @Test
  void nothingMayBeOffloadedUntilALeaseProtectsIt() throws IOException {
    // The objects of a copied backup can have any generation.
    ObjectRef copied =
        archive.upload(ObjectKeys.newFile(new UUID(0, 0), 0, "a", 99), Content.of(new byte[1]));
    cluster.participant(1).requestSnapshot(1);
    store.inject(
        Fault.UNAVAILABLE,
        request -> request.operation() == Operation.CREATE && request.key().contains("/lease/"));

    IntStream.range(0, 3).forEach(_ -> cluster.tryRound());
    assertThat(cluster.participant(1).committedSnapshot(1)).isEmpty();

    store.heal();
    cluster.writeAndBackUp();
    assertThat(cluster.participant(1).committedSnapshot(1)).isPresent();
    assertThat(leases()).singleElement().matches(lease -> lease.protects(copied.key()));
  }

  @Test
  void clusterThatHasNotNoticedATakeOverCannotBeginToOffload() throws IOException {
    cluster.copy(store).writeAndBackUp();

    cluster.participant(1).requestSnapshot(1);

    assertThat(cluster.tryRound()).isEmpty();
    assertThat(cluster.participant(1).committedSnapshot(1)).isEmpty();
    assertFenced(cluster);
  }

  @Test
  void idleClusterNoticesATakeOverAndShowsThatItStillRuns() throws IOException {
    RestorePoint newest = cluster.beginToOffload();
    archive.commitFirst(newest.takeOver(newest, UUID.randomUUID(), 0, newest.counters()));

    IntStream.range(0, 60).forEach(_ -> cluster.tryRound());

    assertThat(cluster.coordinator().status().state()).isEqualTo(State.FENCED);
    assertThat(leases())
        .filteredOn(lease -> lease.isValidAt(cluster.nowMs.get()))
        .singleElement()
        .matches(BackupLease::isFenced);
  }

  @Test
  void cloneKeepsTheSegmentsOfItsOriginalUntilThatIsRetired() throws IOException {
    long generation = cluster.beginToOffload().number() + 1;
    Content content = Content.of(new byte[1]);
    ObjectRef inherited = archive.upload(ObjectKeys.newFile(new UUID(0, 0), 0, "a", 0), content);
    SimulatedCluster clone = cluster.copy(store);
    clone.writeAndBackUp();
    assertFenced(cluster);
    ObjectRef own = archive.upload(ObjectKeys.newFile(new UUID(0, 0), 0, "b", generation), content);

    runForDays(clone, 5);
    assertThat(archive.contains(inherited)).isTrue();
    assertThat(archive.contains(own)).isFalse();

    archive.delete(leases().stream().filter(BackupLease::isFenced).findAny().orElseThrow().key());
    runForDays(clone, 1);
    assertThat(archive.contains(inherited)).isFalse();
  }

  @Test
  void requestForASnapshotOutlastsAnOutageAndIsServedOnce() throws IOException {
    cluster.participant(3).requestSnapshot(1);
    store.inject(Fault.UNAVAILABLE);
    cluster.tryRound();
    store.heal();

    GroupCut served = cluster.writeAndBackUp().groups().get(1);

    assertThat(served.snapshot().index()).isEqualTo(served.index());
    assertThat(cluster.writeAndBackUp().groups().get(1).snapshot()).isEqualTo(served.snapshot());
  }

  @Test
  @Tag("merge")
  void longWalIsSplitIntoObjects() throws IOException {
    cluster.journals.get(3).payloadBytes = 2 << 20;
    IntStream.range(0, 9).forEach(_ -> cluster.write(3));

    RestorePoint restorePoint = cluster.writeAndBackUp();

    assertThat(restorePoint.wal()).hasSize(7);
    assertBackedUp(cluster);
  }

  @Test
  void commitBetweenHoldAndReleaseInvalidatesTheCut() throws IOException {
    cluster.onRequest =
        request -> {
          if (request instanceof Hold) {
            cluster.writeToAll();
          }
        };

    assertThatThrownBy(cluster::writeAndBackUp).hasMessageContaining("no consistent cut");

    assertThat(archive.newestNumber()).isEqualTo(2);
  }

  @Test
  void deposedLeaderNeitherCompletesACutNorFencesTheCluster() throws IOException {
    SimulatedCluster.Journal deposed = cluster.journals.get(1);
    deposed.isDeposed = true;
    cluster.write(2);
    assertThatThrownBy(cluster::round).hasMessageContaining("no consistent cut");

    deposed.removeLast();

    assertThatThrownBy(cluster::round).hasMessageContaining("data group 1 has no");
    assertThat(cluster.view().backupWriters().ids()).isNotEmpty();
    assertThat(archive.newestNumber()).isEqualTo(2);
  }

  @Test
  void groupWithoutLeaderSuspendsRestorePoints() throws IOException {
    cluster.journals.get(2).hasLeader = false;
    cluster.write(1);
    for (int round = 0; round < 10; round++) {
      assertThat(cluster.tryRound()).isEmpty();
    }
    assertThat(cluster.coordinator().status().error())
        .contains("data group 2 has no reachable leader");
    assertThat(cluster.coordinator().status().lagMs()).isEqualTo(50_000);

    cluster.journals.get(2).hasLeader = true;
    cluster.round();

    assertBackedUp(cluster);
  }

  @Test
  void outageLongerThanTheJournalEndsWithASnapshotOfThatGroup() throws IOException {
    RestorePoint before = archive.restorePoint(2);
    store.inject(Fault.UNAVAILABLE);
    assertThatThrownBy(cluster::writeAndBackUp).isInstanceOf(BucketException.class);
    assertThat(cluster.coordinator().status().state()).isEqualTo(State.FAILING);
    assertThat(cluster.participant(3).committedSnapshot(1)).isEmpty();
    assertThat(cluster.participant(3).retainedIndex(1)).isEqualTo(before.groups().get(1).index());

    cluster.journals.get(1).purge();
    store.heal();
    RestorePoint after = cluster.writeAndBackUp();

    assertThat(after.groups().get(1).snapshot()).isNotEqualTo(before.groups().get(1).snapshot());
    assertThat(after.groups().get(2).snapshot()).isEqualTo(before.groups().get(2).snapshot());
    assertBackedUp(cluster);
  }

  @Test
  void walUploadWaitsWhileOtherClustersUseAllBuffers() throws IOException {
    cluster.walPermits.drainPermits();
    cluster.writeToAll();
    var round = CompletableFuture.supplyAsync(cluster::tryRound, Thread::startVirtualThread);
    await().until(() -> cluster.walPermits.getQueueLength() == 3);

    cluster.walPermits.release();

    assertThat(round.join()).isPresent();
    assertBackedUp(cluster);
  }

  @Test
  void hangingRoundCountsAsLag() throws IOException {
    cluster.writeToAll();
    cluster.participant(1).requestSnapshot(1);
    store.inject(Fault.STALL);
    var round = CompletableFuture.supplyAsync(cluster::tryRound, Thread::startVirtualThread);
    await().until(() -> store.stalledCount() > 0);

    cluster.advance(Duration.ofMinutes(1));
    long lagMs = cluster.coordinator().status().lagMs();
    store.heal();

    assertThat(lagMs).isEqualTo(65_000);
    assertThat(round.join()).isPresent();
    assertBackedUp(cluster);
  }

  /** Otherwise, under load, each group's snapshot could expire while the next one is repeated. */
  @Test
  void allSnapshotsThatTheJournalsHaveOutrunAreRepeatedInOneRound() throws IOException {
    cluster.writeToAll();
    cluster.journals.forEach(SimulatedCluster.Journal::purge);
    cluster.journals.get(1).isDeposed = true;
    assertThatThrownBy(cluster::round).hasMessageContaining("no consistent cut");
    cluster.journals.get(1).isDeposed = false;
    cluster.writeToAll();
    cluster.writeToAll();
    cluster.journals.forEach(SimulatedCluster.Journal::purge);
    assertThatThrownBy(cluster::round).hasMessageContaining("left the journal");

    cluster.round();

    assertBackedUp(cluster);
  }

  @ParameterizedTest
  @ValueSource(strings = {"/wal/", "/snapshot/"})
  void refusedUploadIsRepeatedOnceAMinuteOrOnDemand(String refused) throws IOException {
    store.inject(
        Fault.UNAVAILABLE,
        request -> request.operation() == Operation.CREATE && request.key().contains(refused));
    cluster.write(1);
    if (refused.equals("/snapshot/")) {
      cluster.journals.get(1).purge();
    }
    IntStream.range(0, 24).forEach(_ -> cluster.tryRound());
    int before = store.requests().size();

    IntStream.range(0, 24).forEach(_ -> cluster.tryRound());

    assertThat(store.requests().stream().skip(before))
        .filteredOn(request -> request.operation() == Operation.CREATE)
        .filteredOn(request -> !request.key().matches(".*/(heartbeat|lease)/.*"))
        .extracting(Request::key)
        .satisfies(keys -> assertThat(Set.copyOf(keys)).hasSize(2));
    assertThat(cluster.coordinator().status().state()).isEqualTo(State.FAILING);
    store.heal();
    assertThat(cluster.coordinator().runRound(true, false)).isPresent();
    assertBackedUp(cluster);
  }

  /** Lets the snapshots that all groups need fail after the round that has started them. */
  private void failSnapshotsInTheBackground() throws IOException {
    List<Runnable> uploads = new ArrayList<>();
    cluster.executor = uploads::add;
    cluster.writeToAll();
    cluster.journals.forEach(SimulatedCluster.Journal::purge);
    cluster.round();
    store.inject(Fault.UNAVAILABLE);
    uploads.forEach(Runnable::run);
    store.heal();
  }

  @Test
  void backupIsFailingUntilARequiredSnapshotSucceeds() throws IOException {
    failSnapshotsInTheBackground();

    for (int round = 0; round < 6; round++) {
      cluster.tryRound();
      assertThat(cluster.coordinator().status().state()).isEqualTo(State.FAILING);
    }
  }

  @Test
  void demandIsNotAnsweredWithTheFailureOfAnEarlierUpload() throws IOException {
    failSnapshotsInTheBackground();
    cluster.executor = Runnable::run;

    cluster.coordinator().runRound(true, false);
    cluster.coordinator().runRound(true, false);

    assertBackedUp(cluster);
  }

  @ParameterizedTest
  @ValueSource(ints = {-365, 365})
  void restorePointsFollowTheWallClockButDoNotExpireByIt(int stepDays) throws IOException {
    cluster.wallClockStepMs = stepDays * DAY.toMillis();
    RestorePoint stepped = cluster.writeAndBackUp();
    assertThat(stepped.timeMs()).isEqualTo(cluster.nowMs.get() + cluster.wallClockStepMs);
    runForDays(cluster, 2);
    assertThat(archive.newest().orElseThrow().lowWaterMark()).isOne();

    cluster.wallClockStepMs = 0;
    runForDays(cluster, 3);

    RestorePoint newest = archive.newest().orElseThrow();
    assertThat(newest.timeMs()).isEqualTo(cluster.nowMs.get());
    assertThat(newest.lowWaterMark()).isGreaterThan(stepped.number());
  }

  @Test
  void nextCoordinatorRepeatsAnInterruptedCollection() throws IOException {
    ObjectRef orphan = archive.upload(ObjectKeys.newWal(1), Content.of(new byte[1]));
    store.inject(Fault.UNAVAILABLE, request -> request.operation() == Operation.DELETE);
    runForDays(cluster, 4);
    store.heal();

    cluster.failOver();
    cluster.writeAndBackUp();

    assertThat(archive.contains(orphan)).isFalse();
  }

  @Test
  void contentThatChangesDuringItsUploadIsNotStored() throws IOException {
    AtomicLong reads = new AtomicLong();
    var changing =
        new Content(1, () -> new ByteArrayInputStream(new byte[] {(byte) reads.incrementAndGet()}));
    List<ObjectInfo> before = objects.list("");

    assertThatThrownBy(() -> archive.upload(ObjectKeys.newWal(2), changing))
        .hasMessageContaining("changed during its upload");

    assertThat(objects.list("")).isEqualTo(before);
  }

  @Test
  void failingSnapshotIsReportedAndDoesNotStopTheWal() throws IOException {
    store.inject(Fault.UNAVAILABLE, request -> request.key().contains("/snapshot/"));
    cluster.participant(3).requestSnapshot(1);

    cluster.writeAndBackUp();

    assertThat(cluster.coordinator().status().error().orElseThrow())
        .contains("snapshot of group 1");
    assertBackedUp(cluster);
  }

  @ParameterizedTest
  @EnumSource(names = {"LOST_RESPONSE", "DELAYED"})
  void restorePointWithUnknownOutcomeDoesNotFenceItsOwnCluster(Fault fault) throws IOException {
    for (boolean failsOver : List.of(false, true)) {
      store.injectOnce(fault, BackupCoordinatorTest::isRestorePointCreation);
      assertThatThrownBy(cluster::writeAndBackUp).isInstanceOf(BucketException.class);
      if (failsOver) {
        cluster.failOver();
        store.injectOnce(Fault.UNAVAILABLE, request -> request.key().contains("/wal/"));
        cluster.writeToAll();
        cluster.tryRound();
      }

      store.deliverDelayed();
      cluster.tryRound();
      cluster.writeAndBackUp();

      assertBackedUp(cluster);
    }
  }

  @Test
  void deposedCoordinatorWritesNoRestorePointEvenAfterItsSuccessorsHaveExpired()
      throws IOException {
    BackupCoordinator deposed = cluster.failOver();
    runForDays(cluster, 6);
    String prefix = archive.directory() + "/restore-point/";
    List<ObjectInfo> restorePoints = objects.list(prefix);

    for (int round = 0; round < 3; round++) {
      assertThatThrownBy(() -> deposed.runRound(true, false)).isInstanceOf(BackupException.class);
    }

    assertThat(objects.list(prefix)).isEqualTo(restorePoints);
    assertThat(archive.intactRestorePoint(3)).as("the successor's first restore point").isPresent();
    assertThat(archive.intactRestorePoint(4)).isEmpty();
  }

  @Test
  void restoreFencesTheOldServerUntilAnOperatorTakesOver() throws IOException {
    RestorePoint newest = archive.restorePoint(2);
    archive.commitFirst(newest.takeOver(newest, UUID.randomUUID(), 0, newest.counters()));
    assertFenced(cluster);

    cluster.coordinator().runRound(true, true);
    cluster.failOver();
    cluster.writeAndBackUp();

    assertBackedUp(cluster);
  }

  @Test
  void cloneWithOtherEntriesAtTheSameIndexesStaysFencedAfterAPurge() throws IOException {
    SimulatedCluster clone = cluster.copy(store);
    cluster.writeAndBackUp();
    assertFenced(clone);

    clone.writeToAll();
    clone.journals.forEach(SimulatedCluster.Journal::purge);
    clone.failOver();

    assertFenced(clone);
    cluster.writeAndBackUp();
    assertBackedUp(cluster);
  }

  @Test
  void cloneOfAnIdleClusterFencesTheOriginal() throws IOException {
    SimulatedCluster clone = cluster.copy(store);

    clone.writeAndBackUp();

    assertFenced(cluster);
    assertBackedUp(clone);
  }

  @Test
  void copyOfTheBucketThatMayLackOffloadedSegmentsIsNotContinued() throws IOException {
    MemoryStore outdated = new MemoryStore();
    for (ObjectInfo object : objects.list("")) {
      assertThat(outdated.create(object.key(), StoredObjects.read(objects, object.key()))).isTrue();
    }
    cluster.participant(1).requestSnapshot(1);
    cluster.writeAndBackUp();

    assertFenced(cluster.copy(outdated));
  }

  @Test
  void deletionOfACloneThatNeverComparedItsJournalsLeavesTheBackupLive() throws IOException {
    SimulatedCluster clone = cluster.copy(store);
    RestorePoint newest = cluster.writeAndBackUp();
    clone.journals.get(1).hasLeader = false;
    clone.tryRound();

    clone.participant(1).recordDeletion();

    assertThat(archive.newest()).contains(newest);
  }

  @Test
  void onlyTheProcessThatWroteTheNewestRestorePointEndsTheBackup() throws IOException {
    RestorePoint newest = cluster.writeAndBackUp();

    cluster.copy(store).participant(1).recordDeletion();
    assertThat(archive.newest()).contains(newest);

    cluster.failOver();
    cluster.participant(1).recordDeletion();
    await().until(() -> !archive.newest().orElseThrow().isLive());
  }

  private void corruptNewestRestorePoint() throws IOException {
    String key = archive.directory() + "/" + ObjectKeys.restorePoint(archive.newestNumber());
    byte[] bytes = StoredObjects.read(objects, key);
    bytes[bytes.length / 2] ^= 1;
    objects.overwrite(key, bytes);
  }

  @ParameterizedTest
  @CsvSource({"false, false", "false, true", "true, false", "true, true"})
  void ownCorruptRestorePointIsFollowedBySnapshots(boolean isFirstOfWriter, boolean failsOver)
      throws IOException {
    if (isFirstOfWriter) {
      cluster.failOver();
      cluster.participant(1).requestSnapshot(1);
    }
    cluster.writeAndBackUp();
    corruptNewestRestorePoint();
    if (failsOver) {
      cluster.failOver();
    } else {
      cluster.writeToAll();
      assertThat(cluster.tryRound()).isEmpty();
    }

    RestorePoint next = cluster.writeAndBackUp();

    assertThat(next.groups()).allMatch(cut -> cut.snapshot().index() == cut.index());
    assertThat(cluster.coordinator().status().state()).isEqualTo(State.ACTIVE);
    assertBackedUp(cluster);
  }

  @Test
  void corruptRestorePointOfACloneFencesTheOriginal() throws IOException {
    cluster.copy(store).writeAndBackUp();

    corruptNewestRestorePoint();

    assertFenced(cluster);
  }

  @Test
  void cloneThatAppearsAfterACorruptRestorePointFencesTheOriginal() throws IOException {
    corruptNewestRestorePoint();
    SimulatedCluster clone = cluster.copy(store);
    List<Runnable> uploads = new ArrayList<>();
    cluster.executor = uploads::add;
    cluster.failOver();
    assertThat(cluster.round()).isEmpty();

    clone.coordinator().runRound(true, true);
    uploads.forEach(Runnable::run);
    cluster.executor = Runnable::run;

    assertFenced(cluster);
    assertBackedUp(clone);
  }

  @Test
  void strayRestorePointWithAHugeNumberIsNamed() throws IOException {
    String key = "restore-point/000000000000.json";
    assertThat(objects.create(archive.directory() + "/" + key, new byte[1])).isTrue();
    cluster.failOver();

    assertThatThrownBy(cluster::round).hasMessageContaining(key);
  }

  @Test
  void takeOverSucceedsAlthoughTheOtherWriterContinuesDuringItsUploads() throws IOException {
    SimulatedCluster clone = cluster.copy(store);
    clone.writeAndBackUp();
    assertFenced(cluster);
    List<Runnable> uploads = new ArrayList<>();
    cluster.executor = uploads::add;
    cluster.coordinator().runRound(true, true);
    clone.writeAndBackUp();
    uploads.forEach(Runnable::run);
    cluster.executor = Runnable::run;

    assertThat(cluster.coordinator().runRound(true, true)).isPresent();

    assertBackedUp(cluster);
    assertThatThrownBy(clone::writeAndBackUp).hasMessageContaining("another writer");
  }

  @Test
  void oneOffBackupsAreContinuedOnlyOnRequest() throws IOException {
    MemoryStore oneOff = new MemoryStore();
    var later = new SimulatedCluster(cluster.nowMs, oneOff);
    RestorePoint last = archive.restorePoint(2);
    ClusterArchive target = ClusterArchive.of(oneOff, later.identity());
    assertThat(
            target.commit(
                RestoreChain.load(archive, last)
                    .standaloneRestorePoint(Optional.empty(), last.counters())))
        .isTrue();
    List<ObjectInfo> before = oneOff.list("");

    assertThatThrownBy(later::round).hasMessageContaining("one-off backups");

    assertThat(oneOff.list("")).isEqualTo(before);
    assertThat(later.coordinator().runRound(true, true)).isPresent();
  }

  @Test
  void nothingIsWrittenToTheWrongBucket() throws IOException {
    MemoryStore wrong = new MemoryStore();

    assertFenced(cluster.copy(wrong));

    assertThat(wrong.list("")).isEmpty();
  }

  @Test
  void nothingIsWrittenToADirectoryThatWasUnmounted() throws IOException {
    archive.deleteAll(_ -> {});

    assertFenced(cluster);

    assertThat(objects.list("")).isEmpty();
  }

  @Test
  void nodesWithDifferentBucketsGetNoRestorePoint() {
    var divided = new SimulatedCluster(cluster.nowMs, new MemoryStore(), new MemoryStore());

    assertThatThrownBy(divided::round).hasMessageContaining("all nodes need the same bucket");
  }

  @Test
  void splitDuringACutPostponesItUntilTheChildrenHaveSnapshots() throws IOException {
    AtomicBoolean hasSplit = new AtomicBoolean();
    cluster.onRequest =
        request -> {
          if (request instanceof Hold && !hasSplit.getAndSet(true)) {
            cluster.split();
          }
        };
    assertThatThrownBy(cluster::writeAndBackUp).hasMessageContaining("being split");
    Map<Integer, ObjectRef> bases = new ConcurrentHashMap<>();
    cluster.onRequest =
        request -> {
          if (request instanceof UploadSnapshot upload) {
            bases.put(upload.group(), upload.base().orElseThrow());
          }
        };

    RestorePoint restorePoint = cluster.writeAndBackUp();

    assertThat(restorePoint.groups()).hasSize(7);
    assertThat(bases).containsEntry(5, restorePoint.groups().get(2).snapshot().object());
    assertBackedUp(cluster);
  }

  @Test
  void collectionDeletesOrphansAndExpiredObjectsButNoForeignOnes() throws IOException {
    ObjectRef orphan = archive.upload(ObjectKeys.newWal(2), Content.of(new byte[1]));
    ObjectRef foreign = archive.upload("wal/notes.txt", Content.of(new byte[1]));
    List<ObjectRef> expiring = RestoreChain.load(archive, archive.restorePoint(2)).objects();
    runForDays(cluster, 3);
    assertThat(SimulatedCluster.restore(archive, archive.restorePoint(2))).hasSize(8);

    runForDays(cluster, 2);

    for (ObjectRef object : expiring) {
      assertThat(archive.contains(object)).as(object.key()).isFalse();
    }
    assertThat(archive.contains(orphan)).isFalse();
    assertThat(archive.contains(foreign)).isTrue();
    assertBackedUp(cluster);
  }

  /** A lifecycle rule archives such a restore point first, because it is never deleted. */
  @Test
  void unavailableRestorePointThatHasExpiredDoesNotStopTheCollection() throws IOException {
    runForDays(cluster, 5);
    ObjectRef orphan = archive.upload(ObjectKeys.newWal(2), Content.of(new byte[1]));
    String first = ObjectKeys.restorePoint(1);
    store.inject(
        Fault.UNAVAILABLE,
        request -> request.operation() == Operation.GET && request.key().endsWith(first));

    runForDays(cluster, 2);

    assertThat(archive.contains(orphan)).isFalse();
    assertThat(archive.sizeBytesOf(first)).isPresent();
  }

  /** Checks the deadline for deleted data that docs/operations/backup.md states. */
  @ParameterizedTest
  @ValueSource(ints = {1, 23, 25})
  void supersededDataLeavesTheBucketWithinTheRetentionPlusTwoDays(int hoursBefore)
      throws IOException {
    runIdleFor(Duration.ofHours(hoursBefore));
    cluster.writeAndBackUp();
    List<ObjectInfo> superseded =
        objects.list("").stream()
            .filter(object -> !object.key().matches(".*/(restore-point/.*|reserve)"))
            .toList();
    cluster.writeAndBackUp();

    runIdleFor(TestBucketSettings.of(store).backupRetention().plusDays(2));

    assertThat(objects.list("")).doesNotContainAnyElementsOf(superseded);
  }

  private void runIdleFor(Duration time) throws IOException {
    for (int hour = 0; hour < time.toHours(); hour++) {
      cluster.advance(Duration.ofHours(1));
      cluster.round();
    }
  }

  @Test
  void unreadableRestorePointPreventsDeletionsUntilItExpires() throws IOException {
    runForDays(cluster, 4);
    objects.overwrite(
        archive.directory() + "/" + ObjectKeys.restorePoint(archive.newestNumber() - 1),
        new byte[3]);
    List<ObjectInfo> before =
        objects.list("").stream()
            .filter(object -> !object.key().matches(".*/(heartbeat|lease)/.*"))
            .toList();

    runForDays(cluster, 1);
    assertThat(objects.list("")).containsAll(before);
    assertThat(cluster.monitorDamage().count()).isOne();

    runForDays(cluster, 4);
    assertThat(cluster.monitorDamage().count()).isZero();
    assertThat(objects.list("").containsAll(before)).isFalse();
  }

  @Test
  void lostWalObjectIsNoticedAndReplacedBySnapshots() throws IOException {
    cluster.advance(DAY.dividedBy(2));
    cluster.participant(1).requestSnapshot(1);
    cluster.round();
    cluster.write(1);
    String lost = cluster.round().orElseThrow().wal().getFirst().object().key();
    archive.delete(lost);
    cluster.advance(DAY.dividedBy(2));

    cluster.round();
    cluster.round();
    assertThat(cluster.monitorDamage().describe().orElseThrow()).contains(lost);
    cluster.round();

    assertThat(cluster.monitorDamage().count()).isZero();
    assertBackedUp(cluster);
  }

  @ParameterizedTest
  @Tag("soak")
  @ValueSource(longs = {1, 2, 3, 4})
  void everyRetainedRestorePointIsAPrefixOfTheHistoryDespiteRandomFaults(long seed)
      throws IOException {
    Random random = new Random(seed);
    cluster.onRequest =
        _ -> {
          if (random.nextInt(12) == 0) {
            cluster.writeToAll();
          }
        };
    for (int step = 1; step <= 80; step++) {
      injectRandomFault(random);
      cluster.write(random.nextInt(4));
      int acknowledged = cluster.history.size();
      Optional<RestorePoint> restorePoint = cluster.tryRound();
      if (restorePoint.isPresent()) {
        assertThat(SimulatedCluster.restore(archive, restorePoint.get()))
            .hasSizeGreaterThanOrEqualTo(acknowledged);
      }
      if (step % 20 == 0) {
        assertRetainedPointsArePrefixes();
      }
    }

    cluster.onRequest = _ -> {};
    store.heal();
    cluster.advance(Duration.ofMinutes(1)); // The longest backoff.
    IntStream.range(0, 4).forEach(_ -> cluster.tryRound());
    assertBackedUp(cluster);
  }

  private void injectRandomFault(Random random) throws IOException {
    Fault fault =
        List.of(Fault.UNAVAILABLE, Fault.LOST_RESPONSE, Fault.DELAYED, Fault.SHORT_BODY)
            .get(random.nextInt(4));
    switch (random.nextInt(10)) {
      case 0 -> store.injectOnce(fault, _ -> random.nextInt(5) == 0);
      case 1 -> store.injectOnce(fault, BackupCoordinatorTest::isRestorePointCreation);
      case 2 -> store.deliverDelayed();
      case 3 -> cluster.failOver();
      case 4 -> cluster.journals.get(random.nextInt(4)).purge();
      case 5 -> cluster.participant(2).requestSnapshot(random.nextInt(4));
      default -> cluster.advance(Duration.ofHours(random.nextInt(24)));
    }
  }

  private void assertRetainedPointsArePrefixes() throws IOException {
    RestorePoint newest = archive.newest().orElseThrow();
    for (long number = newest.lowWaterMark(); number <= newest.number(); number++) {
      List<Long> restored = SimulatedCluster.restore(archive, archive.restorePoint(number));
      assertThat(restored).isEqualTo(cluster.history.subList(0, restored.size()));
    }
  }
}
