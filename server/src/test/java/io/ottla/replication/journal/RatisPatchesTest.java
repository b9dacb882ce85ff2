package io.ottla.replication.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.platform.disk.BrokerLeakCheck;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.zip.CRC32C;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.raftlog.LogProtoUtils;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogBase;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLog;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.AwaitForSignal;
import org.apache.ratis.util.PureJavaCrc32C;
import org.apache.ratis.util.TimeDuration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

/**
 * Tests Ratis with and without the classes of {@code ratis-patch}. If a test of the unpatched
 * library fails after an upgrade, the patch may be unnecessary.
 */
@ResourceLock(BareReplica.THREAD_NAMES)
@Tag("merge")
class RatisPatchesTest {
  @Test
  @ExtendWith(UnpatchedRatis.class)
  void unpatchedChecksumEqualsTheJdksButDoesNotUseIt() throws IOException {
    byte[] bytes = new byte[10_001];
    new Random(1).nextBytes(bytes);
    var ratis = new PureJavaCrc32C();
    var jdk = new CRC32C();

    ratis.update(ByteBuffer.wrap(bytes));
    jdk.update(bytes);

    assertThat(ratis.getValue()).isEqualTo(jdk.getValue());
    assertThat(UnpatchedRatis.classFile(PureJavaCrc32C.class.getName()))
        .asString(StandardCharsets.ISO_8859_1)
        .doesNotContain("java/util/zip/CRC32C");
    assertThat(
            UnpatchedRatis.classFile(
                "org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogOutputStream"))
        .asString(StandardCharsets.ISO_8859_1)
        .contains("PureJavaCrc32C");
  }

  /**
   * The apply thread can therefore miss a commit for 100 ms. That costs latency, but not safety.
   */
  @Test
  @ExtendWith(UnpatchedRatis.class)
  void unpatchedSignalIsLostIfNobodyWaitsYet() throws InterruptedException {
    var commits = new AwaitForSignal("commits");

    commits.signal();

    assertThat(commits.await(1, TimeUnit.MILLISECONDS)).isFalse();
  }

  @Test
  @ExtendWith(UnpatchedRatis.class)
  void unpatchedReplicaIgnoresNewElectionTimeouts(@TempDir Path directory) throws IOException {
    assertThat(timeoutsAfterChange(directory)).containsOnly(TimeDuration.ONE_DAY);
  }

  @Test
  void patchedReplicaUsesNewElectionTimeouts(@TempDir Path directory) throws IOException {
    assertThat(timeoutsAfterChange(directory))
        .containsExactly(TimeDuration.ONE_SECOND, TimeDuration.ONE_MINUTE);
  }

  @Test
  @ExtendWith(UnpatchedRatis.class)
  void unpatchedFollowerStartsAnElectionWheneverItsTimeoutExpires(@TempDir Path directory)
      throws IOException {
    try (var replica = startWithShortFirstTimeout(directory)) {
      await().until(() -> replica.division.getInfo().getCurrentTerm() > 0);
    }
  }

  @Test
  void patchedFollowerObeysTheElectionPolicy(@TempDir Path directory) throws IOException {
    try (var replica = startWithShortFirstTimeout(directory)) {
      await().until(() -> replica.refusedElections.get() > 1);

      assertThat(replica.division.getInfo().isFollower()).isTrue();
      assertThat(replica.division.getInfo().getCurrentTerm()).isZero();
    }
  }

  @Test
  void patchedCandidateAwaitsVotesLongerThanTheFirstTimeout(@TempDir Path directory)
      throws IOException {
    try (var replica = startWithShortFirstTimeout(directory)) {
      replica.voteLatency = Duration.ofMillis(200);

      replica.mayStartElection = true;

      await().until(() -> replica.division.getInfo().isLeader());
      assertThat(replica.division.getInfo().getCurrentTerm()).isOne();
    }
  }

  private static BareReplica startWithShortFirstTimeout(Path directory) throws IOException {
    TimeDuration timeout = TimeDuration.valueOf(50, TimeUnit.MILLISECONDS);
    return new BareReplica(
        directory,
        new BaseStateMachine(),
        properties -> {
          RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(properties, timeout);
          RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(properties, timeout);
        });
  }

  private static List<TimeDuration> timeoutsAfterChange(Path directory) throws IOException {
    try (var replica = new BareReplica(directory, new BaseStateMachine())) {
      var timeouts = replica.division.properties();
      assertThat(timeouts.minRpcTimeout()).isEqualTo(timeouts.maxRpcTimeout());
      RaftServerConfigKeys.Rpc.setTimeoutMin(
          replica.server.getProperties(), TimeDuration.ONE_SECOND);
      RaftServerConfigKeys.Rpc.setTimeoutMax(
          replica.server.getProperties(), TimeDuration.ONE_MINUTE);
      return List.of(timeouts.minRpcTimeout(), timeouts.maxRpcTimeout());
    }
  }

  /**
   * {@code SegmentedRaftLog.close} holds the write lock while it joins the eviction thread, which
   * waits for that lock. It should close that thread first.
   */
  @Test
  @ExtendWith(UnpatchedRatis.class)
  void unpatchedJournalDeadlocksIfClosedDuringCacheEviction(@TempDir Path directory)
      throws Exception {
    assertThat(closeDuringEvictionDeadlocks(directory)).isTrue();
  }

  @Test
  void patchedJournalClosesDuringCacheEviction(@TempDir Path directory) throws Exception {
    assertThat(closeDuringEvictionDeadlocks(directory)).isFalse();
  }

  @Test
  void patchedJournalEvictsASegmentThatIsAppliedAfterItsRoll(@TempDir Path directory)
      throws Exception {
    try (var replica = new BareReplica(directory, new BaseStateMachine())) {
      RaftLog journal = replica.division.getRaftLog();
      replica.append(1, 0).get();
      commit(replica, 1, 0);
      replica.append(1, 1).get();
      replica.append(2, 2).get(); // A new term rolls the segment.
      assertThat(cachedClosedSegments(journal)).isEqualTo(1L);

      commit(replica, 2, 2);

      await().until(() -> cachedClosedSegments(journal).equals(0L));
    }
  }

  @Test
  @ExtendWith(UnpatchedRatis.class)
  void unpatchedReplicaClosesIfItCannotStoreItsConfiguration(@TempDir Path directory)
      throws Exception {
    try (var replica = new BareReplica(directory, new BaseStateMachine())) {
      commitConfigurationThatCannotBeStored(replica);

      await().until(() -> !replica.division.getInfo().isAlive());
      // It releases its directory later, on its own thread.
      await().until(() -> BrokerLeakCheck.runningReplicas(directory).isEmpty());
    }
  }

  @Test
  void patchedReplicaAppliesAConfigurationThatItCannotStore(@TempDir Path directory)
      throws Exception {
    try (var replica = new BareReplica(directory, new BaseStateMachine())) {
      commitConfigurationThatCannotBeStored(replica);

      await().until(() -> replica.division.getInfo().getLastAppliedIndex() == 0);
      assertThat(replica.division.getInfo().isAlive()).isTrue();
    }
  }

  @Test
  void patchedReplicaNeitherWritesNorReadsConfigurationFiles(@TempDir Path directory)
      throws Exception {
    Path journal;
    try (var replica = new BareReplica(directory, new BaseStateMachine())) {
      journal = replica.journal;
    }
    for (String name : List.of("raft-meta.conf", "raft-meta.bootstrap")) {
      Files.writeString(journal.resolve(name), "corrupt", StandardOpenOption.CREATE_NEW);
    }

    try (var restarted = new BareReplica(directory, new BaseStateMachine())) {
      assertThat(restarted.division.getRaftConf().getCurrentPeers()).hasSize(2);
    }
  }

  private static void commitConfigurationThatCannotBeStored(BareReplica replica) throws Exception {
    Files.createDirectory(replica.journal.resolve("raft-meta.conf.tmp"));
    var entry = LogProtoUtils.toLogEntryProto(replica.division.getRaftConf(), 1L, 0);
    var request = BareReplica.heartbeat(1).addEntries(entry).setLeaderCommit(0);
    Divisions.append(replica.division, request.build()).get();
  }

  private static void commit(BareReplica replica, long term, long index) throws Exception {
    var last = replica.division.getRaftLog().getTermIndex(index).toProto();
    var heartbeat = BareReplica.heartbeat(term).setPreviousLog(last).setLeaderCommit(index);
    Divisions.append(replica.division, heartbeat.build()).get();
    await().until(() -> replica.division.getInfo().getLastAppliedIndex() == index);
  }

  private static Object cachedClosedSegments(RaftLog journal) throws ReflectiveOperationException {
    Method cache = SegmentedRaftLog.class.getDeclaredMethod("getRaftLogCache");
    Method count = cache.getReturnType().getDeclaredMethod("getCachedSegmentNum");
    cache.setAccessible(true);
    count.setAccessible(true);
    return count.invoke(cache.invoke(journal));
  }

  @Test
  void unpatchedJournalWriterAllocatesAZeroedBuffer() throws IOException {
    assertThat(
            UnpatchedRatis.classFile(
                "org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogWorker"))
        .asString(StandardCharsets.ISO_8859_1)
        .contains("allocateDirect");
  }

  /** Queues first the closing thread and then the eviction thread for the journal's fair lock. */
  private static boolean closeDuringEvictionDeadlocks(Path directory) throws Exception {
    try (var replica = new BareReplica(directory, new BaseStateMachine())) {
      replica.append(1, 0).get();
      var journal = (RaftLogBase) replica.division.getRaftLog();
      Thread eviction =
          Thread.getAllStackTraces().keySet().stream()
              .filter(thread ->
                  thread.getName().startsWith(replica.division.getMemberId() + "-cacheEviction"))
              .max(Comparator.comparingLong(Thread::threadId))
              .orElseThrow();
      await().until(() -> eviction.getState() == Thread.State.WAITING);
      Thread closer = Thread.ofPlatform().unstarted(() -> closeUnchecked(journal));
      try (var _ = journal.writeLock()) {
        closer.start();
        await().until(() -> LockSupport.getBlocker(closer) != null);
        // A new term rolls the segment, which triggers an eviction.
        journal.appendEntry(journal.get(0).toBuilder().setTerm(2).setIndex(1).build()).get();
        await()
            .until(() -> LockSupport.getBlocker(closer).equals(LockSupport.getBlocker(eviction)));
      }

      await()
          .until(() ->
              !eviction.isAlive()
                  || (isJoining(closer, eviction) && isLockedOutBy(eviction, closer)));
      boolean isDeadlocked = eviction.isAlive();
      closer.interrupt();
      closer.join();
      return isDeadlocked;
    }
  }

  private static boolean isJoining(Thread thread, Thread target) {
    var info = ManagementFactory.getThreadMXBean().getThreadInfo(thread.threadId());
    return info != null
        && info.getLockInfo() != null
        && info.getLockInfo().getIdentityHashCode() == System.identityHashCode(target);
  }

  private static boolean isLockedOutBy(Thread thread, Thread owner) {
    var info = ManagementFactory.getThreadMXBean().getThreadInfo(thread.threadId());
    return info != null && info.getLockOwnerId() == owner.threadId();
  }

  private static void closeUnchecked(RaftLog journal) {
    try {
      journal.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
