package io.ottla.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.replication.FakeDivision;
import io.ottla.replication.api.Entry;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.Proposal;
import io.ottla.replication.api.ReplicatedState;
import io.ottla.replication.api.ReplicatedState.Capture;
import io.ottla.replication.api.ReplicatedState.LostReplicaException;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.replication.transport.ClusterNetwork;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.protocol.exceptions.StateMachineException;
import org.apache.ratis.statemachine.TransactionContext;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a single replica with a fake Ratis division and a fake state machine. */
class GroupReplicaTest {
  @TempDir Path directory;

  private final GroupSpec spec = new GroupSpec(1, UUID.randomUUID(), List.of(1, 2, 3), 1);
  private final ClusterNetwork network = new ClusterNetwork(UUID.randomUUID(), List.of(spec));
  private final FakeDivision ratis = new FakeDivision(network, spec, 1);
  private final List<Long> appliedIndexes = new ArrayList<>();
  private final List<String> failures = new ArrayList<>();
  private volatile Throwable applyFailure;
  private GroupReplica replica;

  @BeforeEach
  void createLeader() throws Exception {
    ratis.isLeader = true;
    ratis.isLeaderReady = true;
    replica =
        ratis.createReplica(
            directory,
            FakeDivision.proxy(this::handleStateCall, ReplicatedState.class),
            (_, reason, _) -> failures.add(reason));
  }

  private Object handleStateCall(String methodName, Object[] arguments) throws Exception {
    return switch (methodName) {
      case "apply" -> {
        appliedIndexes.add(((Entry) arguments[0]).index());
        switch (applyFailure) {
          case null -> {}
          case Error error -> throw error;
          case Throwable failure -> throw (Exception) failure;
        }
        yield ByteBuffer.allocate(0);
      }
      case "capture" -> FakeDivision.proxy((_, _) -> null, Capture.class);
      default -> null;
    };
  }

  private static TransactionContext transaction(Proposal proposal) {
    return FakeDivision.proxy((_, _) -> proposal, TransactionContext.class);
  }

  private void becomeLeader(long term) {
    replica.notifyConfigurationChanged(term, 0, RaftConfigurationProto.getDefaultInstance());
    replica.notifyLeaderReady();
  }

  @Test
  void failedApplyPreventsFurtherAppliesAndCheckpoints() throws Exception {
    ratis.apply(1).get();
    applyFailure = new OutOfMemoryError("in the middle of entry 2");

    assertThat(ratis.apply(2)).isCompletedExceptionally();

    applyFailure = null;
    assertThat(ratis.apply(2)).isCompletedExceptionally();
    assertThat(ratis.apply(3)).isCompletedExceptionally();
    assertThat(appliedIndexes).containsExactly(1L, 2L);
    assertThat(replica.getLastAppliedTermIndex().getIndex()).isEqualTo(1);
    assertThatThrownBy(replica::capture).hasMessage("state machine has failed");
    assertThat(failures).containsExactly("apply failed at index 2");
  }

  @Test
  void lostStateTakesReplicaOfflineWithoutFailingBroker() throws Exception {
    ratis.apply(1).get();
    applyFailure = new LostReplicaException("corrupt batch");

    assertThat(ratis.apply(2)).isCompletedExceptionally();

    assertThat(replica.hasLostData()).isTrue();
    assertThat(replica.status().running()).isFalse();
    assertThatThrownBy(replica::capture).isInstanceOf(LostReplicaException.class);
    becomeLeader(4);
    assertThat(network.group(1).leadership()).isEmpty();
    assertThat(failures).isEmpty();
  }

  @Test
  void journalIoErrorFailsBrokerEvenDuringExpectedClose() {
    replica.expectClose();

    replica.notifyLogFailed(new IOException("Input/output error"), null);

    assertThat(failures).containsExactly("journal of group 1 failed");
  }

  /** Ratis notifies the replica of its leadership before the first entry is applied. */
  @Test
  void firstLeaderStaysUpToDateAfterSteppingDown() throws Exception {
    assertThat(replica.getLastAppliedTermIndex().getIndex()).isEqualTo(-1);
    becomeLeader(1);
    ratis.apply(0).get();

    ratis.isLeader = false;

    assertThat(replica.status().upToDate()).isTrue();
  }

  @Test
  void proposalFromAnotherTermIsNotAppended() throws Exception {
    Proposal proposal = new Proposal(3, ByteBuffer.allocate(1));
    ratis.term = 4;

    assertThatThrownBy(() -> replica.preAppendTransaction(transaction(proposal)))
        .isInstanceOf(StateMachineException.class);

    proposal.fail("rejected");
    assertThat(proposal.outcome().get(HangTimeout.SECONDS, TimeUnit.SECONDS))
        .isInstanceOf(ProposalOutcome.NotAppended.class);
  }

  @Test
  void failedProposalIsNotAppended() {
    Proposal proposal = new Proposal(1, ByteBuffer.allocate(1));
    proposal.fail("leader's broker stopped");

    assertThatThrownBy(() -> replica.preAppendTransaction(transaction(proposal)))
        .isInstanceOf(StateMachineException.class);
  }

  @Test
  void proposalOfAbandonedLeaderIsResolvedByAnotherReplica() throws Exception {
    FakeDivision follower = new FakeDivision(network, spec, 2);
    follower.createReplica(
        directory.resolve("2"),
        FakeDivision.proxy(this::handleStateCall, ReplicatedState.class),
        (_, reason, _) -> failures.add(reason));
    becomeLeader(1);
    CompletableFuture<ProposalOutcome> outcomeWithoutIndex =
        replica.submit(1, ByteBuffer.allocate(1));
    ratis.onSubmit =
        request -> {
          try {
            replica.preAppendTransaction(transaction((Proposal) request.getMessage()));
          } catch (StateMachineException e) {
            throw new AssertionError(e);
          }
          return new CompletableFuture<>();
        };
    CompletableFuture<ProposalOutcome> outcomeWithIndex = replica.submit(1, ByteBuffer.allocate(1));

    replica.abandon();
    assertThat(outcomeWithoutIndex)
        .succeedsWithin(HangTimeout.DURATION)
        .isInstanceOf(ProposalOutcome.NotAppended.class);
    assertThat(outcomeWithIndex).isNotDone();
    follower.apply(0).get();

    assertThat(outcomeWithIndex)
        .succeedsWithin(HangTimeout.DURATION)
        .isInstanceOf(ProposalOutcome.Applied.class);
    assertThat(network.group(1).leadership()).isEmpty();
  }

  /** Simulates a broker that stops just as its replica wins an election. */
  @Test
  void abandonedReplicaDoesNotBecomeLeader() {
    becomeLeader(1);
    assertThat(network.group(1).leadership()).contains(new Leadership(1, 1));

    replica.abandon();
    becomeLeader(2);

    assertThat(network.group(1).leadership()).isEmpty();
  }

  @Test
  void leaderReportsMaximumOfCommitIndexAndFollowerMatchIndexes() {
    ratis.commitIndex = 7;
    ratis.followerMatchIndexes = new long[] {3, 9};
    assertThat(replica.maxCommittableIndex()).isEqualTo(9);

    ratis.followerMatchIndexes = new long[] {3, 5};
    assertThat(replica.maxCommittableIndex()).isEqualTo(7);

    ratis.isLeader = false;
    assertThat(replica.maxCommittableIndex()).isEqualTo(Long.MAX_VALUE);
  }

  @Test
  void unexpectedCloseFailsBroker() throws Exception {
    replica.close();
    assertThat(failures).containsExactly("replica of group 1 was closed unexpectedly");

    replica.expectClose();
    replica.close();
    assertThat(failures).hasSize(1);
  }
}
