package io.ottla.replication.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.FakeDivision;
import io.ottla.replication.FakeLink;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaStatus;
import io.ottla.replication.api.ReplicatedState;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the choice between brokers 2 and 3 as the candidate after the leader, broker 1, has failed.
 */
class FastFailoverTest {
  @TempDir Path directory;

  private final GroupSpec spec = new GroupSpec(1, UUID.randomUUID(), List.of(1, 2, 3), 1);
  private final ClusterNetwork network = new ClusterNetwork(UUID.randomUUID(), List.of(spec));
  private final FakeDivision division2 = new FakeDivision(network, spec, 2);
  private final FakeDivision division3 = new FakeDivision(network, spec, 3);
  private final FakeLink link2 = new FakeLink(2).caughtUpTo(9);
  private final FakeLink link3 = new FakeLink(3).caughtUpTo(9);

  /** The brokers that received a request to start an election. */
  private final List<Integer> candidates = new ArrayList<>();

  @BeforeEach
  void connectSurvivors() throws Exception {
    join(division2, 2);
    join(division3, 3);
    network.join(link2);
    network.join(link3);
    division2.append(12);
    division3.append(10);
  }

  private void join(FakeDivision division, int id) throws Exception {
    division.onStartElection =
        _ -> {
          candidates.add(id);
          return StartLeaderElectionReplyProto.getDefaultInstance();
        };
    LinkRpc rpc = new LinkRpc(null, network, division.server);
    rpc.start();
    rpc.open(
        division.groupId(),
        division.createReplica(
            directory.resolve("" + id),
            FakeDivision.proxy((_, _) -> null, ReplicatedState.class),
            (_, _, _) -> {}));
  }

  private void startFailover() {
    FastFailover.trigger(network, spec, network.peerId(1));
  }

  @Test
  void memberWithLongestFsyncedJournalBecomesCandidate() {
    startFailover();

    assertThat(candidates).containsExactly(2);
  }

  @Test
  void laterTermTakesPrecedenceOverLongerJournal() {
    division3.term = 2;
    division3.append(1);

    startFailover();

    assertThat(candidates).containsExactly(3);
  }

  @Test
  void stoppingOrStalledMemberDoesNotBecomeCandidate() {
    link2.stopping = true;
    startFailover();
    assertThat(candidates).containsExactly(3);

    link3.status = new ReplicaStatus(true, 9, 9, 1, false, true, List.of("journal"));
    startFailover();
    assertThat(candidates).containsExactly(3);
  }
}
