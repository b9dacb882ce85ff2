package io.ottla.cluster.backup;

import static io.ottla.cluster.backup.SimulatedCluster.DAY;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.backup.BackupStatus.State;
import io.ottla.cluster.backup.archive.ClusterArchive;
import io.ottla.cluster.backup.archive.ObjectKeys;
import io.ottla.cluster.backup.archive.RestorePoint;
import io.ottla.storage.bucket.Content;
import io.ottla.storage.bucket.FaultyStore;
import io.ottla.storage.bucket.MemoryStore;
import io.ottla.storage.bucket.Operation;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a bucket without a free byte collects its garbage. */
class FullBucketTest {
  private final MemoryStore store = new MemoryStore();
  private final FaultyStore faults = new FaultyStore(store);
  private SimulatedCluster cluster = new SimulatedCluster(new AtomicLong(1L << 40), faults);
  private final ClusterArchive archive = ClusterArchive.of(store, cluster.identity());

  @BeforeEach
  void writeGarbage() throws IOException {
    cluster.writeAndBackUp();
    var _ = archive.upload(ObjectKeys.newWal(1), Content.of(new byte[2 << 20]));
    cluster.writeAndBackUp();
  }

  private void runFor(Duration time) {
    for (int hour = 0; hour < time.toHours(); hour++) {
      cluster.advance(Duration.ofHours(1));
      cluster.tryRound();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"running", "restarted", "restarted without journals"})
  void backupResumesOnceTheGarbageHasExpired(String server) throws IOException {
    store.limitToCurrentSize();
    cluster.writeToAll();
    if (server.startsWith("restarted")) {
      cluster = cluster.copy(store);
    }
    if (server.endsWith("journals")) {
      cluster.journals.forEach(SimulatedCluster.Journal::purge);
    }
    runFor(DAY.multipliedBy(2));
    assertThat(cluster.coordinator().status().state()).isEqualTo(State.FAILING);
    assertThat(archive.newest().orElseThrow().lowWaterMark()).isOne();

    runFor(DAY.plusHours(6));

    assertThat(cluster.coordinator().status().state()).isEqualTo(State.ACTIVE);
    assertThat(SimulatedCluster.restore(archive, archive.newest().orElseThrow()))
        .isEqualTo(cluster.history);
  }

  @Test
  void collectionsWithoutUploadsClaimNoNewRestorePointAndKeepTheReserve() throws IOException {
    RestorePoint last = archive.newest().orElseThrow();
    List<Long> backedUp = List.copyOf(cluster.history);
    store.limitToCurrentSize();
    faults.inject(
        FaultyStore.Fault.UNAVAILABLE,
        request ->
            request.operation() == Operation.CREATE
                && request.key().matches(".*/(wal|snapshot)/.*"));
    cluster.write(1);

    cluster.advance(DAY.multipliedBy(3));
    runFor(Duration.ofHours(3));

    RestorePoint newest = archive.newest().orElseThrow();
    assertThat(newest.lowWaterMark()).isGreaterThan(last.number());
    assertThat(store.list(archive.directory() + "/reserve")).hasSize(1);
    assertThat(newest.timeMs()).isEqualTo(last.timeMs());
    assertThat(SimulatedCluster.restore(archive, newest)).isEqualTo(backedUp);
    assertThat(cluster.coordinator().status().state()).isEqualTo(State.FAILING);
    assertThat(cluster.coordinator().status().lagMs()).isGreaterThan(3 * DAY.toMillis());
  }
}
