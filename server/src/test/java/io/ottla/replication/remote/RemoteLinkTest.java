package io.ottla.replication.remote;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.RaftBroker;
import io.ottla.replication.TestCluster;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.replication.api.ReplicationGroup.RoundOutcome;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.replication.remote.Machines.Machine;
import io.ottla.replication.transport.FirstElection;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three machines over sockets: what one fault at a time does to entries and to leadership. */
class RemoteLinkTest {
  private static final Duration REPLY_LIMIT = Duration.ofMillis(300);

  @TempDir Path directory;

  /** Starts machines that keep their leader, however busy this machine is. */
  private Machines startPatient(Duration electionTimeout) throws IOException {
    return start(TestCluster.patient(electionTimeout));
  }

  /** Waits until no follower lacks an entry. A candidate takes no vote from an empty journal. */
  private Machines start(ReplicationSettings settings) throws IOException {
    Machines machines = new Machines(directory, settings, REPLY_LIMIT);
    FirstElection.await(
        Machines.GROUP, Machines.ALL.stream().map(id -> machines.machine(id).network).toList());
    Machine leader = machines.awaitPreferredLeader();
    for (int id : Machines.ALL) {
      Awaitility.await().until(() -> appliedBy(machines.machine(id)) == appliedBy(leader));
    }
    return machines;
  }

  private static long appliedBy(Machine machine) {
    return machine.broker.status(Machines.GROUP).appliedIndex();
  }

  /** Appends under whoever leads. An entry that was refused is certainly not appended. */
  private static void submitUntilApplied(Machines machines, List<Integer> ids, String payload) {
    Awaitility.await()
        .atMost(Duration.ofSeconds(30))
        .until(
            () -> {
              for (int id : ids) {
                if (machines.ledBy(id).isPresent()) {
                  RoundOutcome outcome = Machines.soon(submit(machines.machine(id), payload));
                  assertThat(outcome).isNotInstanceOf(RoundOutcome.Unknown.class);
                  return outcome instanceof RoundOutcome.Applied;
                }
              }
              return false;
            });
  }

  private static CompletableFuture<RoundOutcome> submit(Machine leader, String payload) {
    long term = leader.network.group(Machines.GROUP).leadership().map(Leadership::term).orElse(0L);
    return leader.network.group(Machines.GROUP).submit(term, Machines.bytes(payload));
  }

  @Test
  void entriesReachAllMachinesInOrder() throws Exception {
    try (Machines machines = startPatient(Duration.ofSeconds(5))) {
      Machine leader = machines.awaitPreferredLeader();
      for (int i = 0; i < 50; i++) {
        assertThat(Machines.soon(submit(leader, "" + i))).isInstanceOf(RoundOutcome.Applied.class);
      }

      assertThat(machines.awaitAgreement()).hasSize(50).startsWith("0", "1").endsWith("49");
      assertThat(machines.failures).isEmpty();
    }
  }

  /**
   * Otherwise, two of three would count as having the entry, while the only copy is on the leader's
   * disk. Its followers: one forces nothing, the other cannot be reached.
   */
  @Test
  void entriesThatAreSentAgainAreNotAckedBeforeTheyAreForced() throws Exception {
    try (Machines machines = startPatient(Duration.ofSeconds(5))) {
      Machine leader = machines.awaitPreferredLeader();
      assertThat(Machines.soon(submit(leader, "before"))).isInstanceOf(RoundOutcome.Applied.class);
      machines.awaitAgreement();
      machines.isolate(3, true);
      machines.disk.hang(machines.brokerDirectory(2));

      CompletableFuture<RoundOutcome> round = submit(leader, "not forced");

      Awaitility.await()
          .during(REPLY_LIMIT.multipliedBy(5))
          .atMost(REPLY_LIMIT.multipliedBy(10))
          .until(() -> !round.isDone());
      machines.disk.letGo();
      assertThat(Machines.soon(round)).isInstanceOf(RoundOutcome.Applied.class);
      machines.isolate(3, false);
      assertThat(machines.awaitAgreement()).containsExactly("before", "not forced");
    }
  }

  @Test
  void aLeaderWhoseFollowersForceSlowlyStaysTheLeader() throws Exception {
    try (Machines machines = startPatient(Duration.ofSeconds(1))) {
      Machine leader = machines.awaitPreferredLeader();
      Optional<Leadership> before = leader.network.group(Machines.GROUP).leadership();
      machines.disk.hang(machines.brokerDirectory(2), machines.brokerDirectory(3));

      CompletableFuture<RoundOutcome> round = submit(leader, "slow");

      Awaitility.await()
          .during(Duration.ofSeconds(5))
          .until(() -> leader.network.group(Machines.GROUP).leadership().equals(before));
      machines.disk.letGo();
      assertThat(Machines.soon(round)).isInstanceOf(RoundOutcome.Applied.class);
    }
  }

  @Test
  void followersApplyTheLastEntryWithoutWaitingForTheNext() throws Exception {
    try (Machines machines = startPatient(Duration.ofSeconds(10))) {
      Machine leader = machines.awaitPreferredLeader();

      assertThat(Machines.soon(submit(leader, "last"))).isInstanceOf(RoundOutcome.Applied.class);

      // Heartbeats would come only every five seconds.
      Awaitility.await()
          .atMost(Duration.ofSeconds(4))
          .until(() -> machines.machine(3).state.payloads().equals(List.of("last")));
    }
  }

  @Test
  void aLeaderThatIsCutOffIsReplacedAndItsLastRoundIsNotAcked() throws Exception {
    try (Machines machines = startPatient(Duration.ofSeconds(1))) {
      Machine old = machines.awaitPreferredLeader();
      submitUntilApplied(machines, Machines.ALL, "before");
      machines.isolate(old.id, true);
      CompletableFuture<RoundOutcome> lost = submit(old, "lost");

      submitUntilApplied(machines, List.of(2, 3), "after");
      machines.isolate(old.id, false);

      assertThat(Machines.soon(lost)).isNotInstanceOf(RoundOutcome.Applied.class);
      assertThat(machines.awaitAgreement()).containsExactly("before", "after");
    }
  }

  @Test
  void aFollowerThatStandsStillWhileItsLeaderGoesOnIsStalledAndSaysWhy() throws Exception {
    Duration patient = Duration.ofMinutes(1);
    ReplicationSettings settings = TestCluster.withTimes(patient, patient, Duration.ofSeconds(3));
    try (Machines machines = start(settings)) {
      machines.awaitPreferredLeader();
      machines.awaitAgreement();
      RaftBroker third = machines.machine(3).broker;
      machines.cable(1, 3).hang(true);

      submitUntilApplied(machines, Machines.ALL, "not at the third");

      Awaitility.await().until(() -> third.status(Machines.GROUP).stalled().contains("following"));
      Awaitility.await()
          .until(
              () -> third.whyBehind(Machines.GROUP).orElse(""),
              why -> why.contains("the leader, broker 1, has applied"));
      machines.cable(1, 3).hang(false);
      Awaitility.await().until(() -> third.status(Machines.GROUP).stalled().isEmpty());
      assertThat(third.whyBehind(Machines.GROUP)).isEmpty();
    }
  }

  @Test
  void aReplicaWithoutALeaderSaysWhoIsMissing() throws Exception {
    try (Machines machines = startPatient(Duration.ofSeconds(5))) {
      machines.awaitPreferredLeader();
      submitUntilApplied(machines, Machines.ALL, "before");
      machines.awaitAgreement();
      for (int id : Machines.ALL) {
        machines.crash(id);
      }

      machines.start(3, true);

      assertThat(machines.machine(3).broker.whyBehind(Machines.GROUP))
          .contains("it knows no leader; brokers [1, 2] do not answer or take no part");
    }
  }

  /** Time-outs alone would take a minute. */
  @Test
  void aLeaderWhoseProcessHasEndedIsReplacedWithoutWaitingForATimeOut() throws Exception {
    try (Machines machines = startPatient(Duration.ofMinutes(1))) {
      Machine old = machines.awaitPreferredLeader();
      submitUntilApplied(machines, Machines.ALL, "before");
      machines.awaitAgreement();

      machines.end(old.id);

      submitUntilApplied(machines, List.of(2, 3), "after");
    }
  }
}
