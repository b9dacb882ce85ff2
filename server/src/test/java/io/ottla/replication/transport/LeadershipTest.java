package io.ottla.replication.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.FakeDivision;
import io.ottla.replication.FakeLink;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaStatus;
import io.ottla.replication.api.ReplicatedState;
import io.ottla.replication.replica.GroupReplica;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The members to which a leader, broker 1, hands its leadership. Broker 3 is the preferred one. */
class LeadershipTest {
  @TempDir Path directory;

  private final GroupSpec spec = new GroupSpec(1, UUID.randomUUID(), List.of(1, 2, 3), 3);
  private final ClusterNetwork network = new ClusterNetwork(UUID.randomUUID(), List.of(spec));
  private final FakeDivision engine = new FakeDivision(network, spec, 1);
  private final FakeLink second = new FakeLink(2).at(100);
  private final FakeLink third = new FakeLink(3).at(100);
  private final LeadershipTransfer transfer = new LeadershipTransfer(engine.server, network);
  private final List<RaftPeerId> asked = new CopyOnWriteArrayList<>();
  private volatile boolean succeeds;
  private GroupReplica leader;

  @BeforeEach
  void brokerOneLeads() throws Exception {
    engine.leads = true;
    engine.ready = true;
    engine.committed = 100;
    engine.onTransfer = this::answer;
    leader =
        engine.replica(
            directory, FakeDivision.proxy((_, _) -> null, ReplicatedState.class), (_, _, _) -> {});
    network.join(new FakeLink(1).at(100));
    network.join(second);
    network.join(third);
  }

  private CompletableFuture<RaftClientReply> answer(TransferLeadershipRequest request) {
    asked.add(request.getNewLeader());
    return CompletableFuture.completedFuture(
        RaftClientReply.newBuilder().setRequest(request).setSuccess(succeeds).build());
  }

  @Test
  void theMemberThatHasMostIsAskedFirstAndThenTheOthers() {
    second.at(101);

    transfer.handOver(leader);

    assertThat(asked).containsExactly(network.peerId(2), network.peerId(3));
  }

  @Test
  void theFirstThatTakesItIsTheLast() {
    succeeds = true;

    transfer.handOver(leader);

    assertThat(asked).hasSize(1);
  }

  @Test
  void nobodyIsHandedALeadershipWhoEndsOrIsAwayOrStandsStill() {
    second.stopping = true;
    third.status = new ReplicaStatus(true, 100, 100, 1, false, true, "journal");
    transfer.handOver(leader);

    third.status = ReplicaStatus.ABSENT;
    transfer.handOver(leader);

    assertThat(asked).isEmpty();
  }

  @Test
  void whoDoesNotLeadHandsNothingOver() {
    engine.ready = false;

    transfer.handOver(leader);

    assertThat(asked).isEmpty();
  }

  @Test
  void thePreferredBrokerGetsItsLeadershipBackOnceItIsClose() {
    LeaderBalancer balancer = new LeaderBalancer(network, transfer);
    third.at(10);
    balancer.balance(leader);
    third.status = new ReplicaStatus(true, 100, 100, 1, false, false, "");
    balancer.balance(leader);
    third.at(100).stopping = true;
    balancer.balance(leader);

    third.stopping = false;
    succeeds = true;
    balancer.balance(leader);

    Awaitility.await().until(() -> !asked.isEmpty());
    assertThat(asked).containsExactly(network.peerId(3));
  }
}
