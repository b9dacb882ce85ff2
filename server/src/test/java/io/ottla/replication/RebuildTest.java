package io.ottla.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.api.ReplicaFiles;
import io.ottla.replication.api.ReplicaStatus;
import io.ottla.replication.api.ReplicatedState;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.replication.api.TestReplicationSettings;
import io.ottla.replication.journal.AckWatermarks;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.protocol.TermIndex;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RebuildTest {
  @TempDir Path directory;

  private TestCluster startCluster() throws Exception {
    return new TestCluster(directory, 3, 1, TestReplicationSettings.create()).startAll();
  }

  private static void write(TestCluster cluster, String prefix, int count) throws Exception {
    for (int i = 0; i < count; i++) {
      cluster.submitUntilApplied(1, prefix + "-" + i + "-" + "x".repeat(1_000));
    }
  }

  private static Path journalDirectory(TestCluster cluster, int id) {
    Path brokerDirectory = cluster.brokerDirectory(id);
    return new ReplicaFiles(brokerDirectory, cluster.network.spec(1)).journal();
  }

  static long journalStartIndex(TestCluster cluster, int id) throws IOException {
    return TestCluster.journalStartIndex(cluster.brokerDirectory(id), cluster.network.spec(1));
  }

  @Test
  @Tag("merge")
  void replicaIsRebuiltAfterOutageLongerThanJournalRetention() throws Exception {
    try (TestCluster cluster = startCluster()) {
      write(cluster, "first", 20);
      cluster.stop(3);
      write(cluster, "away", 300);
      Awaitility.await()
          .until(() -> Math.min(journalStartIndex(cluster, 1), journalStartIndex(cluster, 2)) > 30);

      cluster.start(3, true);

      write(cluster, "back", 20);
      cluster.awaitConvergence(1);
      assertThat(cluster.state(3, 1).payloads()).hasSize(340);
      assertThat(cluster.brokers.get(3).rebuildsStarted()).isPositive();
      assertThat(cluster.failures).isEmpty();
    }
  }

  @Test
  @Tag("merge")
  void laggingFollowerPreventsJournalPurge() throws Exception {
    try (TestCluster cluster = startCluster()) {
      write(cluster, "first", 20);
      cluster.crash(3);
      write(cluster, "away", 50);
      cluster.brokers.get(1).checkpoint(1);
      cluster.brokers.get(2).checkpoint(1);

      assertThat(journalStartIndex(cluster, 1)).isLessThan(25);
      assertThat(journalStartIndex(cluster, 2)).isLessThan(25);
    }
  }

  @Test
  void runningFollowerIsRebuiltDuringWrites() throws Exception {
    try (TestCluster cluster = startCluster()) {
      write(cluster, "first", 50);
      int follower = cluster.awaitLeader(1).brokerId() % 3 + 1;
      RegisterState oldState = cluster.state(follower, 1);

      cluster.brokers.get(follower).rebuild(1);

      write(cluster, "meanwhile", 50);
      Awaitility.await().until(() -> cluster.state(follower, 1) != oldState);
      cluster.awaitConvergence(1);
      assertThat(cluster.state(follower, 1).payloads()).hasSize(100);
    }
  }

  @Test
  @Tag("merge")
  void leaderResumesReplicationToFollowerRebuiltWithEntriesInFlight() throws Exception {
    try (TestCluster cluster = startCluster()) {
      write(cluster, "first", 1);
      for (int round = 1; round <= 4; round++) {
        // Wait for a stable leader: a rebuilt replica may rejoin with a higher term, and a leader
        // rejects proposals during a leadership transfer.
        Awaitility.await()
            .until(() ->
                cluster.brokers.values().stream()
                    .allMatch(broker -> broker.rebuildsInProgress() == 0));
        int leader = cluster.awaitPreferredLeader(1).brokerId();
        int follower = (leader + round % 2) % 3 + 1;
        RegisterState oldState = cluster.state(follower, 1);

        var inFlight = submitConcurrently(cluster, "round-" + round, 200);
        awaitRebuilt(cluster, follower, oldState);

        inFlight.get(HangTimeout.SECONDS, TimeUnit.SECONDS);
        cluster.awaitConvergence(1);
        assertThat(cluster.state(follower, 1).payloads()).hasSize(1 + 200 * round);
      }
    }
  }

  @Test
  @Tag("merge")
  void rebuiltReplicaHasAllAckedEntriesEvenIfLeaderAppliesSlowly() throws Exception {
    // A rebuild that chose the blocked leader must not be rescued by the timeout for its source.
    var settings = TestCluster.withStallTimeout(Duration.ofHours(1));
    try (TestCluster cluster = new TestCluster(directory, 3, 1, settings).startAll()) {
      write(cluster, "first", 1);
      int leader = cluster.awaitPreferredLeader(1).brokerId();
      int follower = leader % 3 + 1;
      Semaphore applyPermits = new Semaphore(100);
      cluster.state(leader, 1).beforeApply = applyPermits::acquireUninterruptibly;
      RegisterState oldState = cluster.state(follower, 1);
      try {
        var _ = submitConcurrently(cluster, "acked", 200);
        Awaitility.await().until(() -> oldState.appliedCount() == 201);

        cluster.brokers.get(follower).rebuild(1);
        awaitRebuilt(cluster, follower, oldState);

        // The copy itself must have them. The leader would soon send any that it lacks.
        assertThat(cluster.state(follower, 1).restoredCount()).isEqualTo(201);
      } finally {
        applyPermits.release(1_000);
      }
      cluster.awaitConvergence(1);
    }
  }

  @Test
  @Tag("merge")
  void leadershipIsNotTransferredToPreferredReplicaDuringRebuild() throws Exception {
    try (TestCluster cluster = startCluster()) {
      write(cluster, "first", 10);
      int preferred = cluster.awaitPreferredLeader(1).brokerId();
      RegisterState oldState = cluster.state(preferred, 1);
      CountDownLatch writesFinished = new CountDownLatch(1);
      cluster.beforeNewState = () -> await(writesFinished);
      cluster.brokers.get(preferred).rebuild(1);
      Awaitility.await().until(() -> !cluster.brokers.get(preferred).status(1).running());
      write(cluster, "meanwhile", 1);

      List<ProposalOutcome> outcomes = new ArrayList<>();
      // The leader balancer runs several times in this period.
      Awaitility.await()
          .during(Duration.ofMillis(800))
          .until(() -> outcomes.add(cluster.submit(1, "then-" + outcomes.size())));
      writesFinished.countDown();

      assertThat(outcomes).hasOnlyElementsOfType(ProposalOutcome.Applied.class);
      Awaitility.await().until(() -> cluster.state(preferred, 1) != oldState);
      cluster.awaitPreferredLeader(1);
      cluster.awaitConvergence(1);
    }
  }

  private static void await(CountDownLatch latch) {
    try {
      assertThat(latch.await(HangTimeout.SECONDS, TimeUnit.SECONDS)).isTrue();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Requests a rebuild and waits for it. Repeats the request in case the previous rebuild was still
   * running.
   */
  private static void awaitRebuilt(TestCluster cluster, int id, RegisterState oldState) {
    Awaitility.await()
        .pollInterval(Duration.ofMillis(2))
        .until(() -> {
          if (cluster.state(id, 1) == oldState) {
            cluster.brokers.get(id).rebuild(1);
          }
          return cluster.state(id, 1) != oldState && cluster.state(id, 1).appliedCount() > 0;
        });
  }

  private static CompletableFuture<Void> submitConcurrently(
      TestCluster cluster, String prefix, int count) {
    long term = cluster.awaitLeader(1).term();
    CompletableFuture<?>[] futures = new CompletableFuture<?>[count];
    for (int i = 0; i < count; i++) {
      byte[] payload = (prefix + "-" + i).getBytes(StandardCharsets.UTF_8);
      futures[i] = cluster.network.group(1).submit(term, ByteBuffer.wrap(payload));
    }
    return CompletableFuture.allOf(futures);
  }

  /**
   * Simulates an entry written by an isolated leader, in a term that never reached the other
   * members.
   */
  @Test
  @Tag("merge")
  void watermarkOfUncommittedEntryDoesNotTriggerSecondRebuild() throws Exception {
    try (TestCluster cluster = startCluster()) {
      write(cluster, "first", 5);
      cluster.awaitConvergence(1);
      ReplicaStatus status = cluster.brokers.get(2).status(1);
      TermIndex neverCommitted = TermIndex.valueOf(status.term() + 1, status.appliedIndex());
      cluster.network.voteGuard().recordProgress(1, 2, neverCommitted, TermIndex.INITIAL_VALUE, 0);
      Awaitility.await()
          .until(() -> readOwnAckWatermark(cluster, 2).equals(Optional.of(neverCommitted)));
      RegisterState oldState = cluster.state(2, 1);
      cluster.brokers.get(2).rebuild(1);
      // Poll frequently, so that the crash precedes the next periodic ack watermark write.
      Awaitility.await()
          .pollInterval(Duration.ofMillis(2))
          .until(
              () -> cluster.state(2, 1) != oldState && cluster.brokers.get(2).status(1).running());
      cluster.crash(2);
      int initialStateCount = cluster.createdStateCount();

      cluster.start(2, true);

      write(cluster, "again", 1);
      cluster.awaitConvergence(1);
      assertThat(cluster.createdStateCount())
          .as("states created: one for the restart, none for a rebuild")
          .isEqualTo(initialStateCount + 1);
    }
  }

  private static Optional<TermIndex> readOwnAckWatermark(TestCluster cluster, int id)
      throws IOException {
    return AckWatermarks.read(
            cluster.disk, cluster.brokerDirectory(id), cluster.network.spec(1).id())
        .map(watermark -> watermark.lastDurableByMember().get(id));
  }

  /** Another follower may lack the same entry, so only the leader is a safe source. */
  @Test
  @Tag("merge")
  void replicaMissingAckedEntriesIsNotRebuiltFromFollower() throws Exception {
    try (TestCluster cluster = startCluster()) {
      write(cluster, "first", 5);
      cluster.awaitConvergence(1);
      cluster.crash(1);
      write(cluster, "then", 1);
      cluster.awaitConvergence(1);
      int leader = cluster.awaitLeader(1).brokerId();
      ReplicaStatus status = cluster.brokers.get(leader).status(1);
      TermIndex acked = TermIndex.valueOf(status.term(), status.appliedIndex() + 1);

      cluster.network.broker(leader).orElseThrow().rebuildIfMissing(1, acked);

      Awaitility.await().until(() -> !cluster.brokers.get(leader).status(1).running());
      Awaitility.await()
          .during(Duration.ofSeconds(1))
          .until(() -> !cluster.brokers.get(leader).status(1).running());
      cluster.start(1, true);
      cluster.awaitConvergence(1);
    }
  }

  @Test
  void memberWithLostDiskDoesNotVoteUntilRebuilt() throws Exception {
    try (TestCluster cluster = startCluster()) {
      write(cluster, "first", 50);
      cluster.crashAll();
      new SystemDisk().deleteTree(cluster.brokerDirectory(1));
      cluster.start(1, true);
      cluster.start(2, true);
      assertNoLeader(cluster);

      cluster.start(3, true);

      write(cluster, "again", 5);
      cluster.awaitConvergence(1);
      assertThat(cluster.state(1, 1).payloads()).hasSize(55);
    }
  }

  @Test
  @Tag("merge")
  void replicaWithMidJournalCorruptionDoesNotVote() throws Exception {
    try (TestCluster cluster =
        new TestCluster(directory, 3, 1, TestCluster.withManualCheckpoints()).startAll()) {
      write(cluster, "first", 10);
      cluster.awaitConvergence(1);
      cluster.crashAll();
      flipByte(largestSegment(cluster, 1), 3_000);
      cluster.start(1, true);
      cluster.start(2, true);
      assertNoLeader(cluster);

      cluster.start(3, true);

      write(cluster, "again", 5);
      cluster.awaitConvergence(1);
      assertThat(cluster.state(1, 1).payloads()).hasSize(15);
    }
  }

  @Test
  @Tag("merge")
  void tornJournalTailIsTruncatedWithoutRebuild() throws Exception {
    try (TestCluster cluster = startCluster()) {
      write(cluster, "first", 10);
      cluster.awaitConvergence(1);
      cluster.crashAll();
      Path segment = openSegment(cluster, 1);
      Files.write(segment, new byte[] {77, 8, 1, 16, 40, 3}, StandardOpenOption.APPEND);
      RegisterState oldState = cluster.state(1, 1);
      for (int id = 1; id <= 3; id++) {
        cluster.start(id, true);
      }
      RegisterState restartedState = cluster.state(1, 1);

      write(cluster, "again", 5);

      cluster.awaitConvergence(1);
      assertThat(cluster.state(1, 1)).isSameAs(restartedState).isNotSameAs(oldState);
      assertThat(restartedState.payloads()).hasSize(15);
    }
  }

  @Test
  @Tag("merge")
  void journalFailureFailsOnlyItsBroker() throws Exception {
    try (TestCluster cluster = startCluster()) {
      write(cluster, "first", 10);
      int leader = cluster.awaitLeader(1).brokerId();
      // Move the journal directory away, so that the next segment roll fails.
      Files.move(
          journalDirectory(cluster, leader),
          journalDirectory(cluster, leader).resolveSibling("gone"));

      for (int i = 0; i < 60; i++) {
        var _ = cluster.submit(1, "then-" + i + "-" + "x".repeat(1_000));
      }

      Awaitility.await().until(() -> !cluster.failures.isEmpty());
      assertThat(cluster.failures).hasSize(1).allMatch(f -> f.startsWith(leader + ": "));
      assertThat(cluster.brokers.get(leader).status(1).running()).isFalse();
      cluster.brokers.remove(leader).close();
      cluster.submitUntilApplied(1, "last");
      cluster.awaitConvergence(1);
    }
  }

  @Test
  @Tag("merge")
  void stateMachineFailureFailsOnlyItsBroker() throws Exception {
    try (TestCluster cluster = startCluster()) {
      write(cluster, "first", 10);
      int follower = cluster.awaitLeader(1).brokerId() % 3 + 1;
      cluster.state(follower, 1).failNextApply = new IOException("disk is broken");

      write(cluster, "then", 10);

      Awaitility.await().until(() -> !cluster.failures.isEmpty());
      assertThat(cluster.failures).hasSize(1).allMatch(f -> f.contains("disk is broken"));
      cluster.brokers.remove(follower).close();
      cluster.start(follower, true);
      cluster.submitUntilApplied(1, "last");
      cluster.awaitConvergence(1);
    }
  }

  @Test
  @Tag("merge")
  void followerWithLostStateIsRebuiltWhileWritesContinue() throws Exception {
    try (TestCluster cluster = startCluster()) {
      write(cluster, "first", 10);
      assertRebuiltAfterStateLoss(cluster, cluster.awaitLeader(1).brokerId() % 3 + 1);
    }
  }

  @Test
  @Tag("merge")
  void leaderWithLostStateIsRebuiltFromNextLeader() throws Exception {
    try (TestCluster cluster = startCluster()) {
      write(cluster, "first", 10);
      assertRebuiltAfterStateLoss(cluster, cluster.awaitLeader(1).brokerId());
    }
  }

  private static void assertRebuiltAfterStateLoss(TestCluster cluster, int id) throws Exception {
    RegisterState oldState = cluster.state(id, 1);
    oldState.failNextApply = new ReplicatedState.LostReplicaException("corrupt batch");

    write(cluster, "then", 10);

    Awaitility.await().until(() -> cluster.state(id, 1) != oldState);
    write(cluster, "again", 10);
    cluster.awaitConvergence(1);
    assertThat(cluster.state(id, 1).payloads()).hasSize(30).doesNotHaveDuplicates();
    assertThat(cluster.failures).isEmpty();
  }

  private static void assertNoLeader(TestCluster cluster) {
    Awaitility.await()
        .during(Duration.ofMillis(800))
        .until(() -> cluster.network.group(1).leadership().isEmpty());
  }

  private static Path openSegment(TestCluster cluster, int id) throws IOException {
    List<Path> segments;
    try (var files = Files.list(journalDirectory(cluster, id))) {
      segments = files.filter(f -> f.toString().contains("log_inprogress")).toList();
    }
    assertThat(segments).hasSize(1);
    return segments.getFirst();
  }

  private static Path largestSegment(TestCluster cluster, int id) throws IOException {
    try (var files = Files.list(journalDirectory(cluster, id))) {
      return files
          .filter(f -> f.getFileName().toString().startsWith("log_"))
          .max(Comparator.comparingLong(f -> f.toFile().length()))
          .orElseThrow();
    }
  }

  private static void flipByte(Path path, int position) throws IOException {
    byte[] bytes = Files.readAllBytes(path);
    bytes[position] ^= 0x40;
    Files.write(path, bytes);
  }
}
