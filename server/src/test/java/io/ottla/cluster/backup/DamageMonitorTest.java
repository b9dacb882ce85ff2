package io.ottla.cluster.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.cluster.backup.archive.ClusterArchive;
import io.ottla.cluster.backup.archive.ObjectRef;
import io.ottla.cluster.backup.archive.RestoreChain;
import io.ottla.cluster.backup.archive.RestorePoint;
import io.ottla.state.metadata.BackupDamage;
import io.ottla.state.metadata.BackupDamage.DamagedObject;
import io.ottla.state.metadata.BackupDamage.Reason;
import io.ottla.storage.bucket.FaultyStore;
import io.ottla.storage.bucket.FaultyStore.Fault;
import io.ottla.storage.bucket.MemoryStore;
import io.ottla.storage.bucket.Operation;
import io.ottla.storage.bucket.StoredObjects;
import io.ottla.storage.bucket.TestBucketSettings;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Runs the damage monitor of a {@link SimulatedCluster} of three nodes. */
class DamageMonitorTest {
  private final MemoryStore objects = new MemoryStore();
  private final FaultyStore store = new FaultyStore(objects);
  private final SimulatedCluster cluster =
      new SimulatedCluster(new AtomicLong(1L << 40), store, store, store);
  private final ClusterArchive archive = ClusterArchive.of(objects, cluster.identity());
  private final DamageMonitor otherNode = cluster.newMonitor(2);

  private RestorePoint newest;
  private String walKey;

  @BeforeEach
  void writeTwoRestorePoints() throws IOException {
    cluster.writeAndBackUp();
    newest = cluster.writeAndBackUp();
    walKey = newest.wal().getFirst().object().key();
  }

  private void flipBit(String key) throws IOException {
    byte[] bytes = StoredObjects.read(objects, archive.directory() + "/" + key);
    bytes[bytes.length / 2] ^= 1;
    objects.overwrite(archive.directory() + "/" + key, bytes);
  }

  /** Runs the monitor until it has completed a scrub. */
  private BackupDamage scrub() {
    long startMs = cluster.nowMs.get();
    for (int step = 0;
        step < 100 && cluster.view().backupDamage().checkedAtMs() <= startMs;
        step++) {
      cluster.monitorDamage();
    }
    assertThat(cluster.view().backupDamage().checkedAtMs()).isGreaterThan(startMs);
    return cluster.view().backupDamage();
  }

  @Test
  void scrubReadsEveryObjectAndThenMakesNoRequestUntilTheNextOne() throws IOException {
    int before = store.requests().size();

    assertThat(scrub().objects()).isEmpty();

    List<String> read =
        store.requests().stream().skip(before).map(FaultyStore.Request::key).toList();
    try (RestoreChain chain = RestoreChain.load(archive, newest)) {
      for (ObjectRef object : chain.objects()) {
        assertThat(read).contains(archive.directory() + "/" + object.key());
      }
    }
    cluster.advance(TestBucketSettings.of(store).scrubInterval().minus(Duration.ofHours(1)));
    cluster.monitorDamage();
    assertThat(store.requests()).hasSize(before + read.size());
  }

  @Test
  void scrubOfALargeBackupEndsWithinFiveDays() {
    long totalBytes = 50L << 40;

    assertThat(BucketScrubber.bytesPerSecond(totalBytes) * Duration.ofDays(5).toSeconds())
        .isGreaterThanOrEqualTo(totalBytes);
  }

  @Test
  void positionIsReportedWithinASliceAndNeverPassesAFailedObject() throws IOException {
    List<String> keys;
    try (RestoreChain chain = RestoreChain.load(archive, newest)) {
      keys = chain.objects().stream().map(ObjectRef::key).sorted().toList();
    }
    var scrubber = new BucketScrubber(ClusterArchive.of(store, cluster.identity()), Duration.ZERO);

    assertThat(scrubber.readNext("").scrubbedKey()).contains(keys.getFirst());
    var successor = new BucketScrubber(archive, Duration.ZERO);
    assertThat(successor.readNext(keys.getFirst()).key()).isEqualTo(keys.get(1));

    store.inject(FaultyStore.Fault.UNAVAILABLE);
    assertThatThrownBy(() -> scrubber.readNext(keys.getFirst())).isInstanceOf(IOException.class);
    store.heal();
    assertThat(scrubber.readNext(keys.getFirst()).scrubbedKey()).isEmpty();
  }

  @Test
  void scrubReadsNoFurtherObjectBeforeItsPauseHasEnded() {
    DamageMonitor monitor = cluster.newMonitor(1);
    monitor.runOnce();
    int requests = store.requests().size();

    assertThat(monitor.runOnce()).isPositive();

    assertThat(store.requests()).hasSize(requests);
  }

  @Test
  void flippedBitIsKnownWhenTheScrubEndsAndIsThenRepaired() throws IOException {
    flipBit(walKey);

    assertThat(scrub().describe().orElseThrow()).contains(walKey + " is corrupt");

    RestorePoint repaired = cluster.round().orElseThrow();
    assertThat(cluster.monitorDamage().objects()).isEmpty();
    assertThat(SimulatedCluster.restore(archive, repaired)).isEqualTo(cluster.history);
  }

  @Test
  void nextLeaderRepairsTheDamageThatItsPredecessorFound() throws IOException {
    flipBit(walKey);
    scrub();

    cluster.failOver();
    assertThat(cluster.monitorDamage().isRestorable()).isFalse();
    cluster.round();

    assertThat(cluster.monitorDamage().objects()).isEmpty();
  }

  @Test
  void suspicionOfAnotherNodeIsConfirmedOnlyOnceTheBucketAnswers() throws IOException {
    scrub();
    flipBit(walKey);
    cluster.participant(2).damageReports().add(walKey);
    otherNode.runOnce();
    store.inject(Fault.UNAVAILABLE);
    assertThat(cluster.monitorDamage().objects()).isEmpty();

    store.heal();

    assertThat(cluster.monitorDamage().find(walKey)).isPresent();
  }

  @Test
  void unavailableObjectIsNoDamageButKeepsTheScrubFromEnding() {
    store.inject(Fault.UNAVAILABLE, request -> isDownloadOf(request, walKey));

    for (int step = 0; step < 100; step++) {
      assertThat(cluster.monitorDamage()).isEqualTo(BackupDamage.NONE);
    }

    store.heal();
    assertThat(scrub().objects()).isEmpty();
  }

  @Test
  void unavailableSuspectHidesNoOtherDamageAndIsExaminedLater() throws IOException {
    String checkpointKey = archive.snapshot(newest.groups().getFirst()).checkpoint().key();
    flipBit(walKey);
    flipBit(checkpointKey);
    store.inject(Fault.UNAVAILABLE, request -> isDownloadOf(request, walKey));
    cluster.participant(1).damageReports().add(walKey);
    cluster.participant(1).damageReports().add(checkpointKey);

    assertThat(cluster.monitorDamage().objects())
        .extracting(DamagedObject::key)
        .containsExactly(checkpointKey);

    store.heal();
    assertThat(cluster.monitorDamage().find(walKey)).isPresent();
  }

  @Test
  void corruptObjectRemainsDamagedWhileItIsUnavailable() throws IOException {
    flipBit(walKey);
    BackupDamage before = scrub();
    store.inject(Fault.UNAVAILABLE, request -> isDownloadOf(request, walKey));
    cluster.participant(1).damageReports().requestCheck();

    assertThat(cluster.monitorDamage().objects()).hasSize(1).isEqualTo(before.objects());
  }

  @Test
  void storedEntryOfAnUnreadableObjectIsDropped() {
    var entry = new DamagedObject(walKey, Reason.UNREADABLE, true, Optional.empty());
    cluster.setDamage(new BackupDamage(List.of(entry), 1, 0, ""));
    store.inject(Fault.UNAVAILABLE, request -> isDownloadOf(request, walKey));

    assertThat(cluster.monitorDamage().objects()).isEmpty();
  }

  @Test
  void storeThatListsButReadsNothingHasAnOutage() {
    scrub();
    store.inject(Fault.UNAVAILABLE, request -> isDownloadOf(request, ""));
    cluster.participant(1).damageReports().add(walKey);

    assertThat(cluster.monitorDamage().objects()).isEmpty();
  }

  private static boolean isDownloadOf(FaultyStore.Request request, String key) {
    return request.operation() == Operation.GET && request.key().endsWith(key);
  }

  @Test
  void oneCorruptResponseIsNoDamage() {
    store.injectOnce(Fault.CORRUPT_BODY, request -> request.key().endsWith(walKey));

    assertThat(scrub().objects()).isEmpty();
  }
}
