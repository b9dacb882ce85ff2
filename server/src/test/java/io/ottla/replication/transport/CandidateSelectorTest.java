package io.ottla.replication.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.replication.FakeDivision;
import io.ottla.replication.FakeLink;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicatedState;
import io.ottla.replication.replica.GroupReplica;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the choice of a candidate in a group whose preferred broker is 2. */
class CandidateSelectorTest {
  private static final Duration LONG_TIMEOUT = Duration.ofHours(1);

  @TempDir Path directory;

  private final GroupSpec spec = new GroupSpec(1, UUID.randomUUID(), List.of(1, 2, 3), 2);
  private final ClusterNetwork network =
      new ClusterNetwork(
          UUID.randomUUID(), List.of(spec), new IdleTracker(), /* isMultiNode= */ false);
  private final Map<Integer, FakeDivision> divisions = new HashMap<>();
  private final Map<Integer, GroupReplica> replicas = new HashMap<>();

  private void start(int... brokers) throws IOException {
    for (int broker : brokers) {
      FakeDivision division = new FakeDivision(network, spec, broker);
      division.append(5);
      GroupReplica replica =
          division.createReplica(
              directory.resolve("" + broker),
              FakeDivision.proxy((_, _) -> null, ReplicatedState.class),
              (_, _, _) -> {});
      LinkRpc rpc = new LinkRpc(null, network, division.server);
      rpc.start();
      rpc.open(division.groupId(), replica);
      network.join(new FakeLink(broker).caughtUpTo(4));
      divisions.put(broker, division);
      replicas.put(broker, replica);
    }
  }

  private boolean mayStartElection(int broker, Duration timeout) {
    return network.candidateSelector().mayStartElection(replicas.get(broker), timeout);
  }

  private List<Integer> candidates() {
    return replicas.keySet().stream().filter(id -> mayStartElection(id, LONG_TIMEOUT)).toList();
  }

  @Test
  void longestJournalTakesPrecedenceOverThePreferredBroker() throws IOException {
    start(1, 2, 3);
    assertThat(candidates()).containsExactly(2);

    divisions.get(3).append(1);

    assertThat(candidates()).containsExactly(3);
  }

  @Test
  void electionWaitsForAStartingBrokerUntilItsStartupHasFailed() throws IOException {
    network.expectStartups(List.of(2));
    start(1, 3);
    assertThat(candidates()).isEmpty();

    network.onStartupFinished(2);

    assertThat(candidates()).containsExactly(1);
  }

  @Test
  void membersDeferForALimitedNumberOfTimeoutsPerLeader() throws IOException {
    start(1, 2, 3);
    for (int i = 0; i < CandidateSelector.MAX_DEFERRED_TIMEOUTS; i++) {
      assertThat(mayStartElection(1, Duration.ZERO)).isFalse();
    }
    assertThat(mayStartElection(1, Duration.ZERO)).isTrue();

    divisions.get(2).term = 2;
    divisions.get(2).append(1);

    assertThat(mayStartElection(1, Duration.ZERO)).isFalse();
  }
}
