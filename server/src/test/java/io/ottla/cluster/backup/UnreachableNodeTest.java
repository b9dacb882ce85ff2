package io.ottla.cluster.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.backup.BackupStatus.State;
import io.ottla.storage.bucket.FaultyStore;
import io.ottla.storage.bucket.MemoryStore;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** Tests what a node reports about the backup while the coordinator cannot call it. */
class UnreachableNodeTest {
  private static final Duration SILENCE = Duration.ofMinutes(10);

  private final FaultyStore store = new FaultyStore(new MemoryStore());
  private final SimulatedCluster cluster =
      new SimulatedCluster(new AtomicLong(1L << 40), store, store, store);

  private static void awaitState(ClusterArchiver archiver, State state) {
    await()
        .untilAsserted(() -> {
          archiver.wakeUp();
          assertThat(archiver.status().state()).isEqualTo(state);
        });
  }

  @Test
  void nodeAsksTheOthersForTheStatus() throws IOException {
    cluster.writeAndBackUp();
    try (ClusterArchiver archiver = cluster.newUnreachableArchiver(2)) {
      cluster.advance(SILENCE);
      cluster.writeAndBackUp();
      archiver.start();

      awaitState(archiver, State.ACTIVE);
      assertThat(archiver.status()).isEqualTo(cluster.coordinator().status());
      assertThat(archiver.retainedIndex(1)).isEqualTo(cluster.participant(1).retainedIndex(1));

      store.inject(FaultyStore.Fault.UNAVAILABLE);
      cluster.advance(SILENCE);
      cluster.tryRound();

      awaitState(archiver, State.FAILING);
    }
  }

  @Test
  void metadataLeaderWithoutABucketIsAFailure() throws IOException {
    cluster.writeAndBackUp();
    cluster.removeBucket(1);
    try (ClusterArchiver archiver = cluster.newUnreachableArchiver(2)) {
      cluster.advance(SILENCE);
      archiver.start();

      awaitState(archiver, State.FAILING);
      assertThat(archiver.status().error().orElseThrow()).contains("has no bucket");
    }
  }

  @Test
  void nodeThatReachesNobodySaysThatItDoesNotKnow() throws IOException {
    cluster.writeAndBackUp();
    cluster.silencedNodes.add(2);
    try (ClusterArchiver archiver = cluster.newUnreachableArchiver(2)) {
      archiver.start();
      cluster.advance(SILENCE);
      cluster.writeAndBackUp();

      assertThat(archiver.status().state()).isEqualTo(State.UNKNOWN);
      assertThat(archiver.status().lagMs()).isGreaterThanOrEqualTo(SILENCE.toMillis());
    }
  }
}
