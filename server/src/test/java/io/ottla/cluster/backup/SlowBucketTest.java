package io.ottla.cluster.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.backup.archive.ClusterArchive;
import io.ottla.storage.bucket.FaultyStore;
import io.ottla.storage.bucket.FaultyStore.Fault;
import io.ottla.storage.bucket.FaultyStore.Request;
import io.ottla.storage.bucket.MemoryStore;
import io.ottla.storage.bucket.Operation;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the backup catches up although its uploads take longer than the journals last. */
class SlowBucketTest {
  /** How many entries a journal keeps for the backup. */
  private static final int MAX_RETAINED_ENTRIES = 6;

  private final MemoryStore objects = new MemoryStore();
  private final FaultyStore store = new FaultyStore(objects);
  private final SimulatedCluster cluster = new SimulatedCluster(new AtomicLong(1L << 40), store);
  private final ClusterArchive archive = ClusterArchive.of(objects, cluster.identity());

  @AfterEach
  void resumeUploads() {
    store.heal();
  }

  private void assertBackedUp() throws IOException {
    assertThat(SimulatedCluster.restore(archive, archive.newest().orElseThrow()))
        .isEqualTo(cluster.history);
  }

  private static boolean isCreation(Request request, String part) {
    return request.operation() == Operation.CREATE && request.key().contains(part);
  }

  private long creations(String part) {
    return store.requests().stream().filter(request -> isCreation(request, part)).count();
  }

  /** Purges what the backup has released, and everything if it lags too far. */
  private void purgeJournals() {
    for (int group = 0; group < cluster.journals.size(); group++) {
      SimulatedCluster.Journal journal = cluster.journals.get(group);
      long retained = cluster.participant(1).retainedIndex(group);
      boolean isRetained = journal.commitIndex() - retained <= MAX_RETAINED_ENTRIES;
      journal.firstIndex =
          Math.max(journal.firstIndex, isRetained ? retained : journal.commitIndex());
    }
  }

  /** Starts the snapshots that are needed, and stalls the first after it has taken a checkpoint. */
  private void stallSnapshots() throws IOException {
    store.inject(Fault.STALL, request -> isCreation(request, "/snapshot/"));
    cluster.executor = Thread::startVirtualThread;
    assertThat(cluster.round()).isEmpty();
    Awaitility.await().until(() -> store.stalledCount() > 0);
  }

  private void awaitRestorePoint() {
    store.heal();
    Awaitility.await().until(() -> cluster.tryRound().isPresent());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void snapshotThatOutlastsTheJournalsIsUploadedOnce(boolean followsAnOutage) throws IOException {
    cluster.writeToAll();
    if (followsAnOutage) {
      cluster.round();
      cluster.write(1);
      cluster.journals.get(1).purge();
    }
    long earlier = creations(".checkpoint");
    stallSnapshots();

    for (int round = 0; round < 3 * MAX_RETAINED_ENTRIES; round++) {
      cluster.writeToAll();
      purgeJournals();
      assertThat(cluster.round()).isEmpty();
    }
    awaitRestorePoint();

    assertThat(creations(".checkpoint") - earlier).isEqualTo(followsAnOutage ? 1 : 4);
    assertBackedUp();
    cluster.writeAndBackUp();
    assertBackedUp();
  }

  @Test
  void snapshotLeavesTheConnectionToWalThatIsLate() throws Exception {
    cluster.writeAndBackUp();
    List<Runnable> snapshots = new ArrayList<>();
    cluster.write(1);
    cluster.participant(1).requestSnapshot(1);
    store.inject(Fault.STALL, request -> isCreation(request, "/wal/"));
    cluster.executor =
        task -> {
          if (snapshots.isEmpty()) {
            snapshots.add(task);
          } else {
            Thread.startVirtualThread(task);
          }
        };
    var round = CompletableFuture.supplyAsync(cluster::tryRound, Thread::startVirtualThread);
    Awaitility.await().until(() -> store.stalledCount() > 0);
    cluster.advance(Duration.ofSeconds(6));
    long before = storedCheckpoints();

    Thread snapshot = Thread.startVirtualThread(snapshots.getFirst());

    Awaitility.await()
        .until(() -> !snapshot.isAlive() || snapshot.getState() == Thread.State.TIMED_WAITING);
    assertThat(storedCheckpoints()).isEqualTo(before);
    store.heal();
    assertThat(round.join()).isPresent();
    snapshot.join();
    assertThat(storedCheckpoints()).isEqualTo(before + 1);
  }

  private long storedCheckpoints() throws IOException {
    return objects.list("").stream().filter(object -> object.key().contains(".checkpoint")).count();
  }

  @Test
  void journalThatOutrunsTheWalIsReportedAndLeavesNoGap() throws IOException {
    stallSnapshots();
    cluster.writeToAll();
    cluster.round();
    cluster.writeToAll();
    cluster.writeToAll();
    cluster.journals.forEach(SimulatedCluster.Journal::purge);

    cluster.tryRound();
    cluster.tryRound();

    assertThat(cluster.coordinator().status().error().orElse("")).contains("too slow");
    cluster.writeToAll();
    cluster.tryRound();
    awaitRestorePoint();
    assertBackedUp();
    assertThat(cluster.coordinator().status().error()).isEmpty();
  }

  @Test
  @Tag("merge")
  void backlogIsUploadedAlthoughEveryAttemptFailsPartway() throws IOException {
    cluster.writeAndBackUp();
    cluster.journals.get(1).payloadBytes = 4 << 20;
    IntStream.range(0, 12).forEach(_ -> cluster.write(1));

    for (int attempt = 0; attempt < 3; attempt++) {
      AtomicInteger allowed = new AtomicInteger(4);
      store.heal();
      store.inject(
          Fault.UNAVAILABLE,
          request -> isCreation(request, "/wal/") && allowed.decrementAndGet() < 0);
      cluster.advance(Duration.ofMinutes(1));
      cluster.tryRound();
    }

    assertBackedUp();
  }
}
