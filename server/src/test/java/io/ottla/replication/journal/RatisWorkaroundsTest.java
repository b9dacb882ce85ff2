package io.ottla.replication.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.HangTimeout;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

/**
 * Reproduces the behavior of Ratis that Ottla works around. After a Ratis upgrade, a failure means
 * that the workaround named in {@code docs/internals/ratis.md} may be unnecessary.
 */
@ExtendWith(UnpatchedRatis.class)
@ResourceLock(BareReplica.THREAD_NAMES)
@Tag("merge")
class RatisWorkaroundsTest {
  /**
   * {@code SegmentedRaftLog.appendImpl} finds the entry in its cache, and replies at once. It
   * should wait until the flush index has reached that entry. The test disables {@code
   * raft.server.log.append-entries.compose.enabled}, and does not cover the default setting.
   */
  @Test
  void resentEntryIsAckedBeforeItsFsync(@TempDir Path directory) throws Exception {
    var flush = new RatisAssumptionsTest.BlockedFlush();
    try (var replica = new BareReplica(directory, flush)) {
      var original = replica.append(1, 0);
      flush.awaitBlocked();

      AppendEntriesReplyProto resent =
          replica.append(1, 0).get(HangTimeout.SECONDS, TimeUnit.SECONDS);

      assertThat(resent.getResult()).isEqualTo(AppendResult.SUCCESS);
      assertThat(resent.getMatchIndex()).isZero();
      assertThat(original).isNotDone();
      flush.result.complete(null);
    }
  }

  /**
   * Without a previous entry, {@code ServerImplUtils.effectiveCommitIndex} uses {@code
   * LEAST_VALID_LOG_INDEX}, which is 0. It should use {@code INVALID_LOG_INDEX}, and commit
   * nothing.
   */
  @Test
  void heartbeatWithoutPreviousEntryCommitsAnotherLeadersEntry(@TempDir Path directory)
      throws Exception {
    try (var replica = new BareReplica(directory, new BaseStateMachine())) {
      replica.append(1, 0).get();

      Divisions.append(replica.division, BareReplica.heartbeat(2).setLeaderCommit(5).build()).get();

      assertThat(replica.division.getRaftLog().getLastCommittedIndex()).isZero();
    }
  }

  /**
   * A power failure can therefore undo the rename of {@code raft-meta}, so that the server votes
   * twice in one term, or lose a new segment. The test records the fsyncs, and does not simulate
   * the power failure.
   */
  @Test
  void entriesAndVotesAreFsyncedButDirectoriesAndTruncationsAreNot(@TempDir Path directory)
      throws Exception {
    try (var replica = new BareReplica(directory, new BaseStateMachine())) {
      replica.append(1, 0).get();

      assertThat(fsyncedFiles(directory, () -> replica.append(1, 1).get()))
          .containsOnly("log_inprogress_0");
      assertThat(fsyncedFiles(directory, () -> replica.grantsVote(2)))
          .containsOnly("raft-meta.tmp");
      assertThat(fsyncedFiles(directory, () -> replica.append(2, 1).get()))
          .containsOnly("log_inprogress_1");
    }
  }

  /** Returns the names of the files and directories that the JDK fsyncs during an action. */
  private static List<String> fsyncedFiles(Path directory, Callable<?> action) throws Exception {
    Path events = directory.resolve("events.jfr");
    try (var recording = new Recording()) {
      recording.enable("jdk.FileForce").withoutThreshold().withoutStackTrace();
      recording.start();
      action.call();
      recording.stop();
      recording.dump(events);
    }
    Path realDirectory = directory.toRealPath();
    return RecordingFile.readAllEvents(events).stream()
        .filter(event -> event.getEventType().getName().equals("jdk.FileForce"))
        .map(event -> Path.of(event.getString("path")))
        .filter(path -> path.startsWith(directory) || path.startsWith(realDirectory))
        .map(path -> path.getFileName().toString())
        .toList();
  }
}
