package io.ottla.replication.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.FsyncException;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.api.TestReplicationSettings;
import io.ottla.replication.transport.RaftSettings;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.zip.CRC32;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.RaftClientAsynchronousProtocol;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogOutputStream;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.TimeDuration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

/**
 * Tests the undocumented behavior of Ratis that Ottla relies on. After a Ratis upgrade, a failure
 * means that the code named in {@code docs/internals/ratis.md} is no longer correct.
 */
@ExtendWith(UnpatchedRatis.class)
@ResourceLock(BareReplica.THREAD_NAMES)
@Tag("merge")
class RatisAssumptionsTest {
  private final Disk disk = new SystemDisk();

  /** A state machine whose flush callback is completed by the test. */
  static final class BlockedFlush extends BaseStateMachine {
    final CompletableFuture<Void> result = new CompletableFuture<>();
    final CompletableFuture<Throwable> journalFailure = new CompletableFuture<>();

    @Override
    public CompletableFuture<Void> flush(long index) {
      return result;
    }

    @Override
    public void notifyLogFailed(Throwable cause, LogEntryProto entry) {
      journalFailure.complete(cause);
    }

    void awaitBlocked() {
      await().until(() -> result.getNumberOfDependents() > 0);
    }
  }

  @Test
  void flushCallbackRunsAfterSegmentIsCreatedAndBeforeEntryIsDurable(@TempDir Path directory)
      throws Exception {
    var flush = new BlockedFlush();
    try (var replica = new BareReplica(directory, flush)) {
      var ack = replica.append(1, 0);
      flush.awaitBlocked();

      assertThat(replica.segments()).containsExactly("log_inprogress_0");
      assertThat(replica.division.getRaftLog().getFlushIndex()).isEqualTo(-1);
      assertThat(ack).isNotDone();

      flush.result.complete(null);

      assertThat(ack.get().getResult()).isEqualTo(AppendResult.SUCCESS);
      assertThat(replica.division.getRaftLog().getFlushIndex()).isZero();
    }
  }

  @Test
  void failedFlushCallbackFailsTheJournal(@TempDir Path directory) throws Exception {
    var flush = new BlockedFlush();
    flush.result.completeExceptionally(new IOException("injected"));
    try (var replica = new BareReplica(directory, flush)) {
      assertThatThrownBy(replica.append(1, 0)::get).hasMessageContaining("injected");

      assertThat(flush.journalFailure).isCompleted();
      assertThat(replica.division.getRaftLog().getFlushIndex()).isEqualTo(-1);
    }
  }

  /** Records each callback together with the segments that exist at that moment. */
  private static final class CallRecorder extends BaseStateMachine {
    final List<String> calls = new CopyOnWriteArrayList<>();
    volatile BareReplica replica;

    @Override
    public CompletableFuture<Void> flush(long index) {
      calls.add("flush " + index + " " + replica.segments());
      return CompletableFuture.completedFuture(null);
    }

    @Override
    public CompletableFuture<Void> truncate(long index) {
      calls.add("truncate " + index + " " + replica.segments());
      var future =
          new CompletableFuture<Void>() {
            @Override
            public Void get() {
              calls.add("get " + replica.segments());
              return null;
            }
          };
      future.complete(null);
      return future;
    }
  }

  @Test
  void truncationIsAnnouncedFirstAndItsFutureIsReadOnceAfterwards(@TempDir Path directory)
      throws Exception {
    var recorder = new CallRecorder();
    try (var replica = new BareReplica(directory, recorder)) {
      recorder.replica = replica;
      replica.append(1, 0).get();
      replica.append(1, 1).get();

      replica.append(2, 1).get();

      assertThat(recorder.calls)
          .containsExactly(
              "flush 0 [log_inprogress_0]",
              "flush 1 [log_inprogress_0]",
              "truncate 1 [log_inprogress_0]",
              "get [log_0-0]",
              "flush 1 [log_0-0, log_inprogress_1]");
    }
  }

  @Test
  void segmentsHoldOneTermEachAndCanBeParsed(@TempDir Path directory) throws Exception {
    var replica = new BareReplica(directory, new BaseStateMachine());
    try (replica) {
      replica.append(1, 0).get();
      replica.append(1, 1).get();
      replica.append(2, 2).get();
    }

    assertThat(replica.segments()).containsExactly("log_0-1", "log_inprogress_2");
    assertThat(JournalScan.validate(disk, replica.journal, TermIndex.INITIAL_VALUE))
        .isEqualTo(JournalStatus.intact(TermIndex.valueOf(2, 2)));
  }

  @Test
  void voteFileCanBeReadAndWritten(@TempDir Path directory) throws Exception {
    var replica = new BareReplica(directory, new BaseStateMachine());
    try (replica) {
      assertThat(replica.grantsVote(7)).isTrue();
      assertThat(VoteFile.term(disk, replica.journal)).hasValue(7);
    }

    VoteFile.writeUnvoted(disk, replica.journal, 9);

    try (var restarted = new BareReplica(directory, new BaseStateMachine())) {
      assertThat(restarted.division.getInfo().getCurrentTerm()).isEqualTo(9);
      assertThat(restarted.grantsVote(8)).isFalse();
      assertThat(restarted.grantsVote(10)).isTrue();
    }
  }

  @Test
  void leaderCommitsWhatItsAppenderReports(@TempDir Path directory) throws Exception {
    try (var replica = new BareReplica(directory, new BaseStateMachine())) {
      replica.elect();
      RaftLog journal = replica.division.getRaftLog();
      await().until(() -> journal.getFlushIndex() == 1);
      assertThat(replica.follower.getNextIndex()).as("first index of the term").isEqualTo(1);
      assertThat(journal.getLastCommittedIndex()).isEqualTo(-1);
      replica.appenderCalls.clear();

      replica.follower.updateMatchIndex(1);
      replica.leaderState.onFollowerSuccessAppendEntries(replica.follower);

      await().until(() -> replica.division.getInfo().isLeaderReady());
      await().until(() -> replica.appenderCalls.contains("notifyLogAppender"));
      assertThat(journal.getLastCommittedIndex()).isEqualTo(1);
      assertThat(replica.division).isInstanceOf(RaftClientAsynchronousProtocol.class);

      replica.leaderState.onFollowerTerm(replica.follower, 3);

      await().until(() -> replica.appenderCalls.contains("stopAsync"));
    }
  }

  @Test
  void pauseMonitorKeepsTheThresholdThatTheServerWasBuiltWith(@TempDir Path directory)
      throws Exception {
    Consumer<RaftProperties> anyDelayIsAPause =
        properties ->
            RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(
                properties, TimeDuration.ZERO);
    try (var replica = new BareReplica(directory, new BaseStateMachine(), anyDelayIsAPause)) {
      RaftSettings.ignoreProcessPauses(replica.server.getProperties());

      replica.elect();

      await().until(() -> replica.division.getInfo().isFollower());
    }
  }

  @Test
  void failedFlushIsDistinguishableFromFailedPreallocation(@TempDir Path directory)
      throws IOException {
    var segment =
        new SegmentedRaftLogOutputStream(
            directory.resolve("segment").toFile(), false, 4096, 1024, ByteBuffer.allocate(1024));
    LogEntryProto entry = LogEntryProto.newBuilder().setTerm(1).build();
    segment.write(entry);

    Thread.currentThread().interrupt(); // Closes the channel at its next use.
    Throwable preallocationFailure = catchThrowable(() -> segment.write(entry));
    assertThat(Thread.interrupted()).isTrue();
    Throwable flushFailure = catchThrowable(segment::close);

    assertThat(JournalledStateMachine.classifyFailure(preallocationFailure))
        .isInstanceOf(ClosedByInterruptException.class);
    assertThat(JournalledStateMachine.classifyFailure(new IOException(flushFailure)))
        .isInstanceOf(FsyncException.class);
  }

  @Test
  void journalFsyncsAreTimedUnderTheExpectedMetricName(@TempDir Path directory) throws Exception {
    try (var replica = new BareReplica(directory, new BaseStateMachine())) {
      long before = QuietMetrics.journalFsyncTimes().snapshot().sum();

      replica.append(1, 0).get();

      assertThat(QuietMetrics.journalFsyncTimes().snapshot().sum()).isGreaterThan(before);
    }
  }

  @Test
  void filteredWarningsHaveTheExpectedText() throws IOException {
    Map<String, String> warningsByClass =
        Map.of(
            "util.JvmPauseMonitor",
            "Detected pause in JVM",
            "server.impl.RaftServerProxy",
            "longer than the step-down-threshold");

    for (var warning : warningsByClass.entrySet()) {
      assertThat(UnpatchedRatis.classFile("org.apache.ratis." + warning.getKey()))
          .asString(StandardCharsets.ISO_8859_1)
          .contains(warning.getValue());
    }
  }

  @Test
  void durabilityDoesNotDependOnDefaultSettings(@TempDir Path directory) {
    RaftProperties properties =
        RaftSettings.properties(TestReplicationSettings.create(), directory);

    Map.of(
            RaftServerConfigKeys.Log.USE_MEMORY_KEY, "false",
            RaftServerConfigKeys.Log.UNSAFE_FLUSH_ENABLED_KEY, "false",
            RaftServerConfigKeys.Log.ASYNC_FLUSH_ENABLED_KEY, "false",
            RaftServerConfigKeys.Log.APPEND_ENTRIES_COMPOSE_ENABLED_KEY, "false",
            RaftServerConfigKeys.Log.StateMachineData.SYNC_KEY, "true",
            RaftServerConfigKeys.Log.StateMachineData.SYNC_TIMEOUT_RETRY_KEY, "-1")
        .forEach((key, value) -> assertThat(properties.get(key)).as(key).isEqualTo(value));
  }

  /** Upstream fixes to these classes do not reach Ottla, or may invalidate a workaround. */
  @Test
  void replacedClassesHaveNotChangedSinceTheyWereReviewed() throws IOException {
    Map<String, Long> reviewedChecksums =
        Map.of(
            "util.AwaitForSignal",
            757698441L,
            "util.AwaitToRun",
            2743061118L,
            "util.PureJavaCrc32C",
            3563450158L,
            "server.impl.DivisionPropertiesImpl",
            3997989295L,
            "server.impl.FollowerState",
            1094550768L,
            "server.leader.LogAppender",
            4081909521L,
            "server.leader.LogAppenderBase",
            2606129781L,
            "server.leader.LogAppenderDefault",
            1123562763L,
            "server.raftlog.segmented.SegmentedRaftLogWorker",
            1665847542L);

    for (var reviewed : reviewedChecksums.entrySet()) {
      var checksum = new CRC32();
      checksum.update(UnpatchedRatis.classFile("org.apache.ratis." + reviewed.getKey()));
      assertThat(checksum.getValue())
          .as("review the upstream changes to %s, then update its checksum", reviewed.getKey())
          .isEqualTo(reviewed.getValue());
    }
  }
}
