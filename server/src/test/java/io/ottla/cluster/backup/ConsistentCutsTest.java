package io.ottla.cluster.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.cluster.backup.archive.ClusterArchive;
import io.ottla.cluster.backup.archive.RestorePoint;
import io.ottla.storage.bucket.MemoryStore;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Takes cuts in one process. {@link BackupCoordinatorTest} covers several nodes. */
class ConsistentCutsTest {
  private final MemoryStore store = new MemoryStore();
  private final SimulatedCluster cluster = new SimulatedCluster(new AtomicLong(1L << 40), store);
  private final ClusterArchive archive = ClusterArchive.of(store, cluster.identity());

  @Test
  void cutWithoutAConcurrentCommitDelaysNoProposals() throws IOException {
    RestorePoint restorePoint = cluster.writeAndBackUp();

    assertThat(cluster.writeBarrier(1).durations().snapshot().sum()).isZero();
    assertThat(SimulatedCluster.restore(archive, restorePoint)).isEqualTo(cluster.history);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3})
  void concurrentCommitCausesASecondAttemptBehindTheBarrier(int group) throws IOException {
    SimulatedCluster.Journal journal = cluster.journals.get(group);
    journal.afterReport =
        () -> {
          journal.afterReport = () -> {};
          cluster.writeToAll();
        };

    RestorePoint restorePoint = cluster.writeAndBackUp();

    assertThat(cluster.writeBarrier(1).durations().snapshot().sum()).isPositive();
    assertThat(SimulatedCluster.restore(archive, restorePoint)).isEqualTo(cluster.history);
  }

  @Test
  void commitsDuringBothAttemptsInvalidateTheCut() {
    cluster.journals.get(1).afterReport = cluster::writeToAll;

    assertThatThrownBy(cluster::writeAndBackUp).hasMessageContaining("no consistent cut");
  }
}
