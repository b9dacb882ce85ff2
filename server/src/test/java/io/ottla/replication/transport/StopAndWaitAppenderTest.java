package io.ottla.replication.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.FakeDivision;
import io.ottla.replication.FakeLink;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicatedState;
import io.ottla.replication.replica.GroupReplica;
import io.ottla.testkit.Seeds;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.Timestamp;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests replication from the leader, broker 1, to broker 2, whose replies the test delays or drops.
 */
class StopAndWaitAppenderTest {
  @TempDir Path directory;

  private final GroupSpec spec = new GroupSpec(1, UUID.randomUUID(), List.of(1, 2), 1);
  private final ClusterNetwork network = new ClusterNetwork(UUID.randomUUID(), List.of(spec));
  private final FakeDivision leader = new FakeDivision(network, spec, 1);
  private final FakeDivision follower = new FakeDivision(network, spec, 2);
  private final LinkRpc leaderRpc = new LinkRpc(null, network, leader.server);
  private final LinkRpc followerRpc = new LinkRpc(null, network, follower.server);
  private final FakeLink followerLink = new FakeLink(2);
  private final List<String> failures = new CopyOnWriteArrayList<>();

  /** The index of the next entry that the leader sends to the follower. */
  private final AtomicLong nextIndex = new AtomicLong();

  private final AtomicLong matchIndex = new AtomicLong(-1);
  private final StopAndWaitAppender appender =
      new StopAndWaitAppender(
          leaderRpc,
          leader.division,
          FakeDivision.proxy(this::handleLeaderStateCall, LeaderState.class),
          FakeDivision.proxy(this::handleFollowerInfoCall, FollowerInfo.class));
  private GroupReplica followerReplica;
  private Runnable onRequestBuilt = () -> {};

  /** An in-flight reply that reaches the leader only when the test delivers it. */
  private record DelayedReply(
      CompletableFuture<AppendEntriesReplyProto> future, AppendEntriesReplyProto reply) {
    void deliver() {
      future.complete(reply);
    }
  }

  private final List<DelayedReply> delayedReplies = new CopyOnWriteArrayList<>();

  @BeforeEach
  void connectBrokers() throws Exception {
    leader.isLeader = true;
    leader.createReplica(
        directory.resolve("1"), noOpState(), (id, reason, _) -> failures.add(id + reason));
    followerReplica =
        follower.createReplica(
            directory.resolve("2"), noOpState(), (id, reason, _) -> failures.add(id + reason));
    follower.onAppend = this::delayReply;
    leaderRpc.start();
    followerRpc.start();
    followerRpc.open(follower.groupId(), followerReplica);
    network.join(followerLink);
  }

  @AfterEach
  void stopAppender() {
    appender.stopAsync().join();
  }

  private static ReplicatedState noOpState() {
    return FakeDivision.proxy((_, _) -> null, ReplicatedState.class);
  }

  private Object handleLeaderStateCall(String methodName, Object[] arguments) {
    return switch (methodName) {
      case "newAppendEntriesRequestProto" -> {
        AppendEntriesRequestProto.Builder request =
            AppendEntriesRequestProto.newBuilder()
                .setLeaderTerm(leader.term)
                .setLeaderCommit(leader.commitIndex);
        ((List<?>) arguments[1]).forEach(entry -> request.addEntries((LogEntryProto) entry));
        if (arguments[2] != null) {
          request.setPreviousLog(((TermIndex) arguments[2]).toProto());
        }
        onRequestBuilt.run();
        yield request.build();
      }
      case "onFollowerTerm", "isFollowerBootstrapping" -> false;
      default -> null;
    };
  }

  private Object handleFollowerInfoCall(String methodName, Object[] arguments) {
    return switch (methodName) {
      case "getId" -> network.peerId(2);
      case "getName" -> "follower";
      case "getNextIndex" -> nextIndex.get();
      case "getMatchIndex" -> matchIndex.get();
      case "setNextIndex" -> {
        nextIndex.set((Long) arguments[0]);
        yield null;
      }
      case "increaseNextIndex" -> {
        assertThat(nextIndex.getAndSet((Long) arguments[0])).isLessThan((Long) arguments[0]);
        yield null;
      }
      case "updateMatchIndex" ->
          matchIndex.getAndAccumulate((Long) arguments[0], Math::max) < (Long) arguments[0];
      case "updateCommitIndex" -> false;
      case "getCommitIndex" -> -1L;
      case "getLastRpcResponseTime", "getLastHeartbeatSendTime" -> Timestamp.currentTime();
      default -> null;
    };
  }

  private CompletableFuture<AppendEntriesReplyProto> delayReply(AppendEntriesRequestProto request) {
    DelayedReply reply = new DelayedReply(new CompletableFuture<>(), handleAppendEntries(request));
    delayedReplies.add(reply);
    return reply.future();
  }

  /** Implements the follower side of Raft's AppendEntries RPC. */
  private AppendEntriesReplyProto handleAppendEntries(AppendEntriesRequestProto request) {
    TermIndex previous =
        request.hasPreviousLog() ? TermIndex.valueOf(request.getPreviousLog()) : null;
    long end = follower.journal.isEmpty() ? 0 : follower.journal.lastKey() + 1;
    if (previous != null
        && !Long.valueOf(previous.getTerm()).equals(follower.journal.get(previous.getIndex()))) {
      return reply(AppendResult.INCONSISTENCY, Math.min(end, previous.getIndex()));
    }
    for (LogEntryProto entry : request.getEntriesList()) {
      if (!Long.valueOf(entry.getTerm()).equals(follower.journal.get(entry.getIndex()))) {
        follower.journal.tailMap(entry.getIndex(), true).clear();
        follower.journal.put(entry.getIndex(), entry.getTerm());
      }
      end = entry.getIndex() + 1;
    }
    return reply(AppendResult.SUCCESS, end);
  }

  private static AppendEntriesReplyProto reply(AppendResult result, long nextIndex) {
    return AppendEntriesReplyProto.newBuilder().setResult(result).setNextIndex(nextIndex).build();
  }

  @Test
  void matchIndexAdvancesOnlyWhenFollowerAcks() {
    leader.append(3);

    appender.notifyLogAppender();
    assertThat(matchIndex).hasValue(-1);

    delayedReplies.getFirst().deliver();
    assertThat(matchIndex).hasValue(2);
  }

  @Test
  void entriesAppendedDuringInFlightRequestAreBatchedInNext() {
    leader.append(1);
    appender.notifyLogAppender();
    leader.append(5);
    appender.notifyLogAppender();
    assertThat(delayedReplies).hasSize(1);

    delayedReplies.getFirst().deliver();

    assertThat(delayedReplies).hasSize(2);
    delayedReplies.getLast().deliver();
    assertThat(matchIndex).hasValue(5);
  }

  @Test
  void onlyFirstCommitOfTermIsSentWithoutWaitingForHeartbeat() {
    List<Long> sentCommitIndexes = new CopyOnWriteArrayList<>();
    follower.onAppend =
        request -> {
          if (request.getEntriesCount() == 0) {
            sentCommitIndexes.add(request.getLeaderCommit());
          }
          return CompletableFuture.completedFuture(handleAppendEntries(request));
        };
    leader.commitIndex = -1;

    for (int index = 0; index < 3; index++) {
      leader.append(1);
      appender.notifyLogAppender();
      leader.commitIndex = index;
      appender.notifyLogAppender();
    }

    assertThat(sentCommitIndexes).containsExactly(0L);
  }

  /** That request may have an older commit index than the heartbeat is meant to carry. */
  @Test
  void heartbeatRequestedWhileRequestIsBuiltRemainsDue() {
    onRequestBuilt = appender::triggerHeartbeat;
    leader.append(1);
    appender.notifyLogAppender();
    delayedReplies.getFirst().deliver();

    assertThat(appender.shouldSendAppendEntries()).isTrue();
  }

  @Test
  void remoteFollowerOfDataGroupGetsNoMessageForCommit() {
    assertThat(commitUpdatesAfterThreeEntries(1)).isEmpty();
  }

  @Test
  void remoteFollowerOfMetadataGroupGetsOneMessagePerCommit() {
    assertThat(commitUpdatesAfterThreeEntries(0)).containsExactly(0L, 1L, 2L);
  }

  private List<Long> commitUpdatesAfterThreeEntries(int groupNumber) {
    List<Long> sentCommitIndexes = new CopyOnWriteArrayList<>();
    ReplicaLink remoteLink =
        new ReplicaLink() {
          @Override
          public CompletableFuture<AppendEntriesReplyProto> append(
              AppendEntriesRequestProto request, long leaderLastIndex, Lane lane) {
            sentCommitIndexes.add(request.getLeaderCommit());
            return CompletableFuture.completedFuture(reply(AppendResult.SUCCESS, nextIndex.get()));
          }

          @Override
          public boolean isOpen() {
            return true;
          }

          @Override
          public boolean isRemote() {
            return true;
          }
        };
    HeartbeatSender sender =
        new HeartbeatSender(appender, new GroupSpec(groupNumber, spec.id(), List.of(1, 2), 1));
    for (int index = 0; index < 3; index++) {
      leader.append(1);
      nextIndex.set(index + 1);
      sender.maybeSendCommitUpdate(remoteLink);
      leader.commitIndex = index;
      sender.maybeSendCommitUpdate(remoteLink);
    }
    return sentCommitIndexes;
  }

  @Test
  void ignoresReplyFromClosedReplica() {
    leader.append(3);
    appender.notifyLogAppender();

    followerRpc.close(follower.groupId());
    delayedReplies.getFirst().deliver();

    assertThat(matchIndex).hasValue(-1);
  }

  @Test
  void ignoresReplySentBeforeReplicaWasRebuilt() throws Exception {
    leader.append(3);
    appender.notifyLogAppender();

    followerRpc.close(follower.groupId());
    followerRpc.open(
        follower.groupId(),
        follower.createReplica(directory.resolve("2"), noOpState(), (_, _, _) -> {}));
    delayedReplies.getFirst().deliver();

    assertThat(matchIndex).hasValue(-1);
  }

  @Test
  void ignoresReplyAfterLeaderDisconnects() {
    leader.append(3);
    appender.notifyLogAppender();

    leaderRpc.close();
    delayedReplies.getFirst().deliver();

    assertThat(matchIndex).hasValue(-1);
  }

  @Test
  void heartbeatDoesNotAdvanceMatchIndexPastCommitIndex() {
    leader.append(10);
    leader.commitIndex = 4;
    follower.journal.putAll(leader.journal);
    nextIndex.set(10);

    appender.triggerHeartbeat();
    appender.notifyLogAppender();
    delayedReplies.getFirst().deliver();

    assertThat(matchIndex).hasValue(4);
  }

  /**
   * The follower's first entry may be from another leader. Once marked committed, it could never be
   * truncated.
   */
  @Test
  void requestWithoutPreviousEntryCommitsOnlyItsOwnEntries() throws Exception {
    leader.append(3);
    leader.commitIndex = 2;

    assertThat(appender.newAppendEntriesRequest(1, true).getLeaderCommit()).isEqualTo(-1);
    assertThat(appender.newAppendEntriesRequest(2, false).getLeaderCommit()).isEqualTo(2);
    leader.commitIndex = 0;
    assertThat(appender.newAppendEntriesRequest(3, false).getLeaderCommit()).isZero();
  }

  /**
   * After a full cluster restart, the leader's commit index initially reflects only its checkpoint.
   */
  @Test
  void followerIsUpToDateOnlyAfterApplyingAllPossiblyCommittedEntries() {
    leader.append(10);
    follower.journal.putAll(leader.journal);
    leader.term = 2;
    leader.append(1);
    leader.commitIndex = 3;
    nextIndex.set(10);
    followerReplica.notifyTermIndexUpdated(1, 3);

    appender.notifyLogAppender();
    delayedReplies.getFirst().deliver();

    assertThat(followerReplica.status().upToDate()).isFalse();
    followerReplica.notifyTermIndexUpdated(1, 9);
    assertThat(followerReplica.status().upToDate()).isFalse();
    followerReplica.notifyTermIndexUpdated(2, 10);
    assertThat(followerReplica.status().upToDate()).isTrue();
  }

  /** Otherwise, a follower in an idle group would wait forever for entries that were truncated. */
  @Test
  void followerBecomesUpToDateUnderNewLeaderWithShorterJournal() {
    leader.append(10);
    appender.notifyLogAppender();
    delayedReplies.getFirst().deliver();
    leader.journal.tailMap(5L, true).clear();
    leader.term = 2;
    leader.append(1);
    nextIndex.set(5);
    appender.notifyLogAppender();
    delayedReplies.getLast().deliver();

    followerReplica.notifyTermIndexUpdated(2, 5);

    assertThat(followerReplica.status().upToDate()).isTrue();
  }

  @Test
  void followerThatNeedsPurgedEntriesIsRebuiltWithoutAdvancingMatchIndex() {
    leader.append(20);
    follower.journal.put(0L, 1L);
    leader.journal.headMap(10L).clear();
    nextIndex.set(1);

    appender.notifyLogAppender();
    appender.triggerHeartbeat();
    appender.start();

    Awaitility.await()
        .until(() -> {
          delayedReplies.forEach(DelayedReply::deliver);
          return !followerLink.laggingRebuilds.isEmpty();
        });
    assertThat(matchIndex).hasValue(-1);
  }

  /** If the entries were simply resent, the follower would vote and ack as if it were intact. */
  @Test
  void followerThatLostAckedEntriesIsRebuiltInsteadOfBackfilled() {
    leader.append(10);
    appender.notifyLogAppender();
    delayedReplies.getFirst().deliver();
    assertThat(matchIndex).hasValue(9);

    follower.journal.tailMap(6L, true).clear();
    leader.append(1);
    appender.notifyLogAppender();
    delayedReplies.getLast().deliver();

    assertThat(followerLink.lostEntries).containsExactly(TermIndex.valueOf(1, 9));
    assertThat(nextIndex).hasValue(10);
    assertThat(follower.journal).hasSize(6);
  }

  @Test
  void errorInFollowerFailsOnlyFollowersBroker() {
    follower.onAppend =
        _ -> {
          throw new OutOfMemoryError("in the follower's journal");
        };
    leader.append(1);

    appender.notifyLogAppender();

    assertThat(failures).isNotEmpty().allMatch(failure -> failure.startsWith("2"));
    assertThat(matchIndex).hasValue(-1);
  }

  /**
   * The follower starts with divergent entries from other leaders. Its replies are randomly dropped
   * or delayed, and it is closed and reopened.
   */
  @Test
  void matchIndexCoversOnlyReplicatedEntriesUnderRandomFaults() throws Exception {
    long seed = Seeds.current();
    Random random = new Random(seed);
    leader.append(1 + random.nextInt(10));
    leader.term = 3;
    follower.term = 2;
    follower.journal.putAll(leader.journal.headMap((long) random.nextInt(3)));
    follower.append(random.nextInt(15));
    nextIndex.set(leader.journal.lastKey() + 1);
    leader.append(1);
    appender.start();
    for (int step = 0; step < 300; step++) {
      switch (random.nextInt(20)) {
        case 0 -> {
          followerRpc.close(follower.groupId());
          delayedReplies.forEach(DelayedReply::deliver);
          followerRpc.open(follower.groupId(), followerReplica);
        }
        case 1 ->
            delayedReplies.forEach(
                reply -> reply.future().completeExceptionally(new AssertionError()));
        case 2, 3, 4, 5, 6, 7 -> {
          leader.append(1 + random.nextInt(3));
          appender.notifyLogAppender();
        }
        default -> new ArrayList<>(delayedReplies).forEach(DelayedReply::deliver);
      }
      for (long index = 0; index <= matchIndex.get(); index++) {
        assertThat(follower.journal.get(index))
            .as("seed=%d index=%d", seed, index)
            .isEqualTo(leader.journal.get(index));
      }
    }

    Awaitility.await()
        .alias("seed=" + seed)
        .until(() -> {
          delayedReplies.forEach(DelayedReply::deliver);
          return matchIndex.get() == leader.journal.lastKey();
        });
    assertThat(follower.journal).as("seed=%d", seed).isEqualTo(leader.journal);
  }
}
