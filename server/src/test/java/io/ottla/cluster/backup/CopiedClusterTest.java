package io.ottla.cluster.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.backup.archive.BackupLease;
import io.ottla.cluster.backup.archive.ClusterArchive;
import io.ottla.cluster.backup.archive.ObjectKeys;
import io.ottla.cluster.backup.archive.ObjectRef;
import io.ottla.storage.bucket.Content;
import io.ottla.storage.bucket.MemoryStore;
import java.io.IOException;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests when three nodes that start from the same data are the same lease holder of their backup.
 */
class CopiedClusterTest {
  private final MemoryStore store = new MemoryStore();
  private final SimulatedCluster original =
      new SimulatedCluster(new AtomicLong(1L << 40), store, store, store);
  private final ClusterArchive archive = ClusterArchive.of(store, original.identity());

  /** An object that only the stopped original needs once its first restore points have expired. */
  private ObjectRef segment;

  @BeforeEach
  void backUp() throws IOException {
    original.beginToOffload();
    original.advance(Duration.ofMinutes(1));
    original.writeAndBackUp();
    segment =
        archive.upload(ObjectKeys.newFile(new UUID(0, 0), 0, "a", 1), Content.of(new byte[1]));
  }

  private SimulatedCluster startCopy(int movedNodes) {
    SimulatedCluster copy = original.copy(store, store, store);
    IntStream.rangeClosed(1, movedNodes)
        .forEach(node -> copy.locations.put(node, UUID.randomUUID()));
    return copy;
  }

  private static void runForDays(SimulatedCluster cluster) throws IOException {
    for (int day = 0; day < 6; day++) {
      cluster.writeAndBackUp();
      cluster.writeAndBackUp();
      cluster.advance(SimulatedCluster.DAY);
      cluster.failOver();
    }
  }

  @ParameterizedTest
  @CsvSource({"0, 1", "1, 1", "2, 2", "3, 2"})
  void segmentsAreKeptForTheOriginalUnlessMostNodesAreWhereTheyWere(int movedNodes, int holders)
      throws IOException {
    runForDays(startCopy(movedNodes));

    assertThat(archive.contains(segment)).isEqualTo(holders > 1);
    assertThat(BackupLease.list(archive)).hasSize(holders);
  }

  @Test
  void nodesThatMoveOneAtATimeRemainTheSameHolder() throws IOException {
    for (int node = 1; node <= 3; node++) {
      original.locations.put(node, UUID.randomUUID());
      original.advance(Duration.ofMinutes(1));
      original.round();
    }

    runForDays(startCopy(0));

    assertThat(archive.contains(segment)).isFalse();
  }

  @Test
  void perfectCopyKeepsTheSegmentsOfAnOriginalThatReturnsWithinTheRetention() throws IOException {
    SimulatedCluster copy = startCopy(0);
    copy.writeAndBackUp();
    copy.advance(SimulatedCluster.DAY.multipliedBy(2));
    copy.writeAndBackUp();

    original.failOver();
    original.tryRound();
    runForDays(copy);

    assertThat(original.coordinator().status().state()).isEqualTo(BackupStatus.State.FENCED);
    assertThat(archive.contains(segment)).isTrue();
  }
}
