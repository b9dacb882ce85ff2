package io.ottla.cluster.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.storage.bucket.FaultyStore;
import io.ottla.storage.bucket.MemoryStore;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** Tests that the other nodes learn the lag of a round that waits for the bucket. */
class SlowRoundTest {
  private static final Duration UPLOAD_TIME = Duration.ofMinutes(2);

  private final FaultyStore store = new FaultyStore(new MemoryStore());
  private final SimulatedCluster cluster =
      new SimulatedCluster(new AtomicLong(1L << 40), store, store);

  private BackupParticipant.Announcement announcement() {
    return cluster.participant(2).announcement().orElseThrow();
  }

  private long announcedLagMs() {
    return announcement().content().status().lagMs();
  }

  @Test
  void lagIsAnnouncedDuringAndAfterASlowRound() throws IOException, InterruptedException {
    cluster.failOver(Duration.ofMillis(100));
    cluster.writeAndBackUp();
    cluster.writeToAll();
    store.inject(FaultyStore.Fault.STALL, request -> request.key().contains("/wal/"));
    Thread round = Thread.startVirtualThread(cluster::tryRound);
    try {
      await().until(() -> store.stalledCount() > 0);
      cluster.advance(UPLOAD_TIME);

      await().until(() -> announcedLagMs() >= UPLOAD_TIME.toMillis());
      assertThat(announcement().content().status().state()).isEqualTo(BackupStatus.State.ACTIVE);
    } finally {
      store.heal();
      round.join();
    }

    assertThat(announcedLagMs()).as("changes during the round").isEqualTo(UPLOAD_TIME.toMillis());
    cluster.round();
    assertThat(announcedLagMs()).isZero();
  }
}
