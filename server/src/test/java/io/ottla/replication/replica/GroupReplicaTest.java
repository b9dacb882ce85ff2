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
import io.ottla.replication.api.ReplicationGroup.RoundOutcome;
import io.ottla.replication.transport.ClusterNetwork;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.protocol.exceptions.StateMachineException;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.statemachine.TransactionContext;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One replica between the engine and its state, which are the test's. */
class GroupReplicaTest {
  @TempDir Path directory;

  private final GroupSpec spec = new GroupSpec(1, UUID.randomUUID(), List.of(1, 2, 3), 1);
  private final ClusterNetwork network = new ClusterNetwork(UUID.randomUUID(), List.of(spec));
  private final FakeDivision engine = new FakeDivision(network, spec, 1);
  private final List<Long> applied = new ArrayList<>();
  private final List<String> failures = new ArrayList<>();
  private volatile Throwable failNext;
  private GroupReplica replica;

  @BeforeEach
  void itLeads() throws Exception {
    engine.leads = true;
    engine.ready = true;
    replica =
        engine.replica(
            directory,
            FakeDivision.proxy(this::ofState, ReplicatedState.class),
            (_, reason, _) -> failures.add(reason));
  }

  private Object ofState(String name, Object[] arguments) throws Exception {
    return switch (name) {
      case "apply" -> {
        applied.add(((Entry) arguments[0]).index());
        switch (failNext) {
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

  private static TransactionContext transaction(Proposal round) {
    return FakeDivision.proxy((_, _) -> round, TransactionContext.class);
  }

  private void isElected(long term) {
    replica.notifyConfigurationChanged(term, 0, RaftConfigurationProto.getDefaultInstance());
    replica.notifyLeaderReady();
  }

  @Test
  void aStateThatFailedInAnEntryIsNeitherTouchedAgainNorCaptured() throws Exception {
    engine.apply(1).get();
    failNext = new OutOfMemoryError("in the middle of entry 2");

    assertThat(engine.apply(2)).isCompletedExceptionally();

    failNext = null;
    assertThat(engine.apply(2)).isCompletedExceptionally();
    assertThat(engine.apply(3)).isCompletedExceptionally();
    assertThat(applied).containsExactly(1L, 2L);
    assertThat(replica.getLastAppliedTermIndex().getIndex()).isEqualTo(1);
    assertThatThrownBy(replica::capture).hasMessage("state is broken");
    assertThat(failures).containsExactly("apply failed at index 2");
  }

  @Test
  void aLostStateTakesNoPartAndItsBrokerGoesOn() throws Exception {
    engine.apply(1).get();
    failNext = new LostReplicaException("a damaged batch");

    assertThat(engine.apply(2)).isCompletedExceptionally();

    assertThat(replica.isLost()).isTrue();
    assertThat(replica.status().running()).isFalse();
    assertThatThrownBy(replica::capture).isInstanceOf(LostReplicaException.class);
    isElected(4);
    assertThat(network.group(1).leadership()).isEmpty();
    assertThat(failures).isEmpty();
  }

  @Test
  void aWriteThatFailsByItselfFailsTheBrokerEvenWhileTheReplicaIsTakenOut() {
    replica.expectClose();

    replica.notifyLogFailed(new IOException("Input/output error"), null);

    assertThat(failures).containsExactly("journal of group 1 failed");
  }

  /** A thread that was just given a write looks idle until it gets a processor. */
  @Test
  void aWriteThatTheCloseInterruptsDoesNotFailTheBroker() throws Exception {
    Thread writer =
        Thread.ofPlatform()
            .daemon()
            .start(
                () -> {
                  var _ = replica.flush(1);
                  try {
                    var _ = new CountDownLatch(1).await(1, TimeUnit.HOURS);
                  } catch (InterruptedException e) {
                    replica.notifyLogFailed(new ClosedByInterruptException(), null);
                  }
                });
    Awaitility.await().until(() -> writer.getState() == Thread.State.TIMED_WAITING);
    RaftLog closed = FakeDivision.proxy((_, _) -> false, RaftLog.class);

    replica.wake(() -> closed);

    assertThat(writer.join(Duration.ofSeconds(30))).isTrue();
    assertThat(failures).isEmpty();
  }

  /** The engine tells it that it leads before it has applied the first entry. */
  @Test
  void theFirstLeaderOfAGroupStaysUpToDateWhenItLosesTheOthers() throws Exception {
    assertThat(replica.getLastAppliedTermIndex().getIndex()).isEqualTo(-1);
    isElected(1);
    engine.apply(0).get();

    engine.leads = false;

    assertThat(replica.status().upToDate()).isTrue();
  }

  @Test
  void aRoundOfAnotherTermGetsNoPlaceAndIsNotAppended() throws Exception {
    Proposal round = new Proposal(3, ByteBuffer.allocate(1));
    engine.term = 4;

    assertThatThrownBy(() -> replica.preAppendTransaction(transaction(round)))
        .isInstanceOf(StateMachineException.class);

    round.failed("refused");
    assertThat(round.outcome().get(20, TimeUnit.SECONDS))
        .isInstanceOf(RoundOutcome.NotAppended.class);
  }

  @Test
  void aRoundThatWasGivenUpIsKeptOutOfTheJournal() {
    Proposal round = new Proposal(1, ByteBuffer.allocate(1));
    round.failed("its leader's broker has ended");

    assertThatThrownBy(() -> replica.preAppendTransaction(transaction(round)))
        .isInstanceOf(StateMachineException.class);
  }

  @Test
  void aRoundWhoseLeaderWasDisownedGetsItsOutcomeFromAnotherReplica() throws Exception {
    FakeDivision other = new FakeDivision(network, spec, 2);
    other.replica(
        directory.resolve("2"),
        FakeDivision.proxy(this::ofState, ReplicatedState.class),
        (_, reason, _) -> failures.add(reason));
    isElected(1);
    CompletableFuture<RoundOutcome> outcome = replica.submit(1, ByteBuffer.allocate(1));
    engine.onSubmit =
        request -> {
          try {
            replica.preAppendTransaction(transaction((Proposal) request.getMessage()));
          } catch (StateMachineException e) {
            throw new AssertionError(e);
          }
          return new CompletableFuture<>();
        };
    CompletableFuture<RoundOutcome> placed = replica.submit(1, ByteBuffer.allocate(1));

    replica.abandon();
    assertThat(outcome)
        .succeedsWithin(Duration.ofSeconds(20))
        .isInstanceOf(RoundOutcome.NotAppended.class);
    assertThat(placed).isNotDone();
    other.apply(0).get();

    assertThat(placed)
        .succeedsWithin(Duration.ofSeconds(20))
        .isInstanceOf(RoundOutcome.Applied.class);
    assertThat(network.group(1).leadership()).isEmpty();
  }

  /** Its broker ends just when the group has elected it. */
  @Test
  void aReplicaThatWasDisownedIsNoLeaderEvenIfItsElectionEndsAfterwards() {
    isElected(1);
    assertThat(network.group(1).leadership()).contains(new Leadership(1, 1));

    replica.abandon();
    isElected(2);

    assertThat(network.group(1).leadership()).isEmpty();
  }

  @Test
  void aLeaderCountsWhatItHasCommittedAndWhatAnyFollowerMatches() {
    engine.committed = 7;
    engine.matching = new long[] {3, 9};
    assertThat(replica.countedUpTo()).isEqualTo(9);

    engine.matching = new long[] {3, 5};
    assertThat(replica.countedUpTo()).isEqualTo(7);

    engine.leads = false;
    assertThat(replica.countedUpTo()).isEqualTo(Long.MAX_VALUE);
  }

  @Test
  void anUnannouncedCloseFailsTheBroker() throws Exception {
    replica.close();
    assertThat(failures).containsExactly("replica of group 1 closed itself");

    replica.expectClose();
    replica.close();
    assertThat(failures).hasSize(1);
  }
}
