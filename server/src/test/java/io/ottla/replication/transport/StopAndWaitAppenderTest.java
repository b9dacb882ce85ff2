package io.ottla.replication.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.FakeDivision;
import io.ottla.replication.FakeLink;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicatedState;
import io.ottla.replication.replica.GroupReplica;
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

/** Broker 1 leads and sends to broker 2, whose replies the test holds back or loses. */
class StopAndWaitAppenderTest {
  @TempDir Path directory;

  private final GroupSpec spec = new GroupSpec(1, UUID.randomUUID(), List.of(1, 2), 1);
  private final ClusterNetwork network = new ClusterNetwork(UUID.randomUUID(), List.of(spec));
  private final FakeDivision leader = new FakeDivision(network, spec, 1);
  private final FakeDivision follower = new FakeDivision(network, spec, 2);
  private final LinkRpc own = new LinkRpc(null, network, leader.server);
  private final LinkRpc target = new LinkRpc(null, network, follower.server);
  private final FakeLink link = new FakeLink(2);
  private final List<String> failures = new CopyOnWriteArrayList<>();

  /** The knowledge of the leader about its follower. */
  private final AtomicLong next = new AtomicLong();

  private final AtomicLong match = new AtomicLong(-1);
  private final StopAndWaitAppender appender =
      new StopAndWaitAppender(
          own,
          leader.division,
          FakeDivision.proxy(this::ofLeaderState, LeaderState.class),
          FakeDivision.proxy(this::ofFollowerInfo, FollowerInfo.class));
  private GroupReplica replica;

  /** A reply on its way back. */
  private record Held(
      CompletableFuture<AppendEntriesReplyProto> future, AppendEntriesReplyProto reply) {
    void arrive() {
      future.complete(reply);
    }
  }

  private final List<Held> held = new CopyOnWriteArrayList<>();

  @BeforeEach
  void bothAreThere() throws Exception {
    leader.leads = true;
    leader.replica(directory.resolve("1"), state(), (id, why, _) -> failures.add(id + why));
    replica =
        follower.replica(directory.resolve("2"), state(), (id, why, _) -> failures.add(id + why));
    follower.onAppend = this::holdReply;
    own.start();
    target.start();
    target.open(follower.groupId(), replica);
    network.join(link);
  }

  @AfterEach
  void ends() {
    appender.stopAsync().join();
  }

  private static ReplicatedState state() {
    return FakeDivision.proxy((_, _) -> null, ReplicatedState.class);
  }

  private Object ofLeaderState(String name, Object[] arguments) {
    return switch (name) {
      case "newAppendEntriesRequestProto" -> {
        AppendEntriesRequestProto.Builder request =
            AppendEntriesRequestProto.newBuilder()
                .setLeaderTerm(leader.term)
                .setLeaderCommit(leader.committed);
        ((List<?>) arguments[1]).forEach(entry -> request.addEntries((LogEntryProto) entry));
        if (arguments[2] != null) {
          request.setPreviousLog(((TermIndex) arguments[2]).toProto());
        }
        yield request.build();
      }
      case "onFollowerTerm", "isFollowerBootstrapping" -> false;
      default -> null;
    };
  }

  private Object ofFollowerInfo(String name, Object[] arguments) {
    return switch (name) {
      case "getId" -> network.peerId(2);
      case "getName" -> "follower";
      case "getNextIndex" -> next.get();
      case "getMatchIndex" -> match.get();
      case "setNextIndex" -> {
        next.set((Long) arguments[0]);
        yield null;
      }
      case "increaseNextIndex" -> {
        assertThat(next.getAndSet((Long) arguments[0])).isLessThan((Long) arguments[0]);
        yield null;
      }
      case "updateMatchIndex" ->
          match.getAndAccumulate((Long) arguments[0], Math::max) < (Long) arguments[0];
      case "updateCommitIndex" -> false;
      case "getLastRpcResponseTime", "getLastHeartbeatSendTime" -> Timestamp.currentTime();
      default -> null;
    };
  }

  private CompletableFuture<AppendEntriesReplyProto> holdReply(AppendEntriesRequestProto request) {
    Held reply = new Held(new CompletableFuture<>(), follow(request));
    held.add(reply);
    return reply.future();
  }

  /** Does what Raft asks of a follower. */
  private AppendEntriesReplyProto follow(AppendEntriesRequestProto request) {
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

  private static AppendEntriesReplyProto reply(AppendResult result, long next) {
    return AppendEntriesReplyProto.newBuilder().setResult(result).setNextIndex(next).build();
  }

  @Test
  void anEntryCountsOnceTheFollowerSaysThatItIsForced() {
    leader.append(3);

    appender.notifyLogAppender();
    assertThat(match).hasValue(-1);

    held.getFirst().arrive();
    assertThat(match).hasValue(2);
  }

  @Test
  void entriesThatGatherWhileARequestIsUnderWayGoTogetherInTheNext() {
    leader.append(1);
    appender.notifyLogAppender();
    leader.append(5);
    appender.notifyLogAppender();
    assertThat(held).hasSize(1);

    held.getFirst().arrive();

    assertThat(held).hasSize(2);
    held.getLast().arrive();
    assertThat(match).hasValue(5);
  }

  @Test
  void onlyTheFirstCommitOfAReignIsToldWithoutWaitingForAHeartbeat() {
    List<Long> told = new CopyOnWriteArrayList<>();
    follower.onAppend =
        request -> {
          if (request.getEntriesCount() == 0) {
            told.add(request.getLeaderCommit());
          }
          return CompletableFuture.completedFuture(follow(request));
        };
    leader.committed = -1;

    for (int index = 0; index < 3; index++) {
      leader.append(1);
      appender.notifyLogAppender();
      leader.committed = index;
      appender.notifyLogAppender();
    }

    assertThat(told).containsExactly(0L);
  }

  @Test
  void theReplyOfAReplicaThatWasClosedSinceDoesNotCount() {
    leader.append(3);
    appender.notifyLogAppender();

    target.close(follower.groupId());
    held.getFirst().arrive();

    assertThat(match).hasValue(-1);
  }

  @Test
  void theReplyOfAReplicaDoesNotCountForTheOneThatWasRebuiltInItsPlace() throws Exception {
    leader.append(3);
    appender.notifyLogAppender();

    target.close(follower.groupId());
    target.open(
        follower.groupId(), follower.replica(directory.resolve("2"), state(), (_, _, _) -> {}));
    held.getFirst().arrive();

    assertThat(match).hasValue(-1);
  }

  @Test
  void aReplyToABrokerThatHasLeftTheNetworkDoesNotCount() {
    leader.append(3);
    appender.notifyLogAppender();

    own.close();
    held.getFirst().arrive();

    assertThat(match).hasValue(-1);
  }

  @Test
  void aHeartbeatProvesNothingAboveTheCommitIndex() {
    leader.append(10);
    leader.committed = 4;
    follower.journal.putAll(leader.journal);
    next.set(10);

    appender.triggerHeartbeat();
    appender.notifyLogAppender();
    held.getFirst().arrive();

    assertThat(match).hasValue(4);
  }

  /** The follower may have a first entry of another leader, which it would never give up again. */
  @Test
  void aRequestWithoutAPreviousEntryCommitsOnlyTheEntriesThatItBrings() throws Exception {
    leader.append(3);
    leader.committed = 2;

    assertThat(appender.newAppendEntriesRequest(1, true).getLeaderCommit()).isEqualTo(-1);
    assertThat(appender.newAppendEntriesRequest(2, false).getLeaderCommit()).isEqualTo(2);
    leader.committed = 0;
    assertThat(appender.newAppendEntriesRequest(3, false).getLeaderCommit()).isZero();
  }

  /** After a start of all brokers, a leader knows at first only what its checkpoint says. */
  @Test
  void aFollowerIsSureOfWhatItShowsOnlyWithAllThatItsLeaderCanHaveCommittedBefore() {
    leader.append(10);
    follower.journal.putAll(leader.journal);
    leader.term = 2;
    leader.append(1);
    leader.committed = 3;
    next.set(10);
    replica.notifyTermIndexUpdated(1, 3);

    appender.notifyLogAppender();
    held.getFirst().arrive();

    assertThat(replica.status().upToDate()).isFalse();
    replica.notifyTermIndexUpdated(1, 9);
    assertThat(replica.status().upToDate()).isFalse();
    replica.notifyTermIndexUpdated(2, 10);
    assertThat(replica.status().upToDate()).isTrue();
  }

  /** Otherwise, a follower of a quiet group would wait for ever for entries that are gone. */
  @Test
  void aFollowerIsSureWithWhatANewLeaderHasEvenIfAnEarlierOneHadMore() {
    leader.append(10);
    appender.notifyLogAppender();
    held.getFirst().arrive();
    leader.journal.tailMap(5L, true).clear();
    leader.term = 2;
    leader.append(1);
    next.set(5);
    appender.notifyLogAppender();
    held.getLast().arrive();

    replica.notifyTermIndexUpdated(2, 5);

    assertThat(replica.status().upToDate()).isTrue();
  }

  @Test
  void aFollowerBehindThePurgeIsToldToRebuildAndNothingIsCounted() {
    leader.append(20);
    follower.journal.put(0L, 1L);
    leader.journal.headMap(10L).clear();
    next.set(1);

    appender.notifyLogAppender();
    appender.triggerHeartbeat();
    appender.start();

    Awaitility.await()
        .until(
            () -> {
              held.forEach(Held::arrive);
              return !link.rebuilds.isEmpty();
            });
    assertThat(match).hasValue(-1);
  }

  /** Given the entries again, it would vote and ack as if it were whole. */
  @Test
  void aFollowerThatHasLostWhatItAckedIsRebuiltAndGetsNothingMore() {
    leader.append(10);
    appender.notifyLogAppender();
    held.getFirst().arrive();
    assertThat(match).hasValue(9);

    follower.journal.tailMap(6L, true).clear();
    leader.append(1);
    appender.notifyLogAppender();
    held.getLast().arrive();

    assertThat(link.lost).containsExactly(TermIndex.valueOf(1, 9));
    assertThat(next).hasValue(10);
    assertThat(follower.journal).hasSize(6);
  }

  @Test
  void anErrorInsideTheFollowerFailsItsBrokerAndNotTheLeaders() {
    follower.onAppend =
        _ -> {
          throw new OutOfMemoryError("in the follower's journal");
        };
    leader.append(1);

    appender.notifyLogAppender();

    assertThat(failures).isNotEmpty().allMatch(failure -> failure.startsWith("2"));
    assertThat(match).hasValue(-1);
  }

  /**
   * The follower begins with entries of others. Its replies are lost or come late, and it is closed
   * and opened again.
   */
  @Test
  void onlyEntriesThatTheFollowerHasCountWhateverHappensOnTheWay() throws Exception {
    long seed = Long.getLong("ottla.seed", System.nanoTime());
    Random random = new Random(seed);
    leader.append(1 + random.nextInt(10));
    leader.term = 3;
    follower.term = 2;
    follower.journal.putAll(leader.journal.headMap((long) random.nextInt(3)));
    follower.append(random.nextInt(15));
    next.set(leader.journal.lastKey() + 1);
    leader.append(1);
    appender.start();
    for (int step = 0; step < 300; step++) {
      switch (random.nextInt(20)) {
        case 0 -> {
          target.close(follower.groupId());
          held.forEach(Held::arrive);
          target.open(follower.groupId(), replica);
        }
        case 1 -> held.forEach(each -> each.future().completeExceptionally(new AssertionError()));
        case 2, 3, 4, 5, 6, 7 -> {
          leader.append(1 + random.nextInt(3));
          appender.notifyLogAppender();
        }
        default -> new ArrayList<>(held).forEach(Held::arrive);
      }
      for (long index = 0; index <= match.get(); index++) {
        assertThat(follower.journal.get(index))
            .as("seed=%d index=%d", seed, index)
            .isEqualTo(leader.journal.get(index));
      }
    }

    Awaitility.await()
        .alias("seed=" + seed)
        .until(
            () -> {
              held.forEach(Held::arrive);
              return match.get() == leader.journal.lastKey();
            });
    assertThat(follower.journal).as("seed=%d", seed).isEqualTo(leader.journal);
  }
}
