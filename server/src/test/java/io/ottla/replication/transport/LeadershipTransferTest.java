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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the choice of target for a leadership transfer. Broker 1 is the leader, and broker 3 is the
 * preferred leader.
 */
class LeadershipTransferTest {
  @TempDir Path directory;

  private final GroupSpec spec = new GroupSpec(1, UUID.randomUUID(), List.of(1, 2, 3), 3);
  private final ClusterNetwork network = new ClusterNetwork(UUID.randomUUID(), List.of(spec));
  private final FakeDivision ratis = new FakeDivision(network, spec, 1);
  private final FakeLink broker2 = new FakeLink(2).caughtUpTo(100);
  private final FakeLink broker3 = new FakeLink(3).caughtUpTo(100);
  private final LeadershipTransfer transfer = new LeadershipTransfer(ratis.server, network);
  private final List<RaftPeerId> transferTargets = new CopyOnWriteArrayList<>();
  private volatile boolean transferSucceeds;
  private GroupReplica leader;

  @BeforeEach
  void makeBrokerOneLeader() throws Exception {
    ratis.isLeader = true;
    ratis.isLeaderReady = true;
    ratis.commitIndex = 100;
    ratis.onTransfer = this::handleTransfer;
    leader =
        ratis.createReplica(
            directory, FakeDivision.proxy((_, _) -> null, ReplicatedState.class), (_, _, _) -> {});
    network.join(new FakeLink(1).caughtUpTo(100));
    network.join(broker2);
    network.join(broker3);
  }

  private CompletableFuture<RaftClientReply> handleTransfer(TransferLeadershipRequest request) {
    transferTargets.add(request.getNewLeader());
    return CompletableFuture.completedFuture(
        RaftClientReply.newBuilder().setRequest(request).setSuccess(transferSucceeds).build());
  }

  @Test
  void triesMostUpToDateMemberFirst() {
    broker2.caughtUpTo(101);

    transfer.transferToAny(leader);

    assertThat(transferTargets).containsExactly(network.peerId(2), network.peerId(3));
  }

  @Test
  void triesMemberWithBrokenLinksLast() {
    broker2.caughtUpTo(101).brokenLinkCount = 2;

    transfer.transferToAny(leader);

    assertThat(transferTargets).containsExactly(network.peerId(3), network.peerId(2));
  }

  /** Broker 0 stands for no transfer. */
  @ParameterizedTest
  @CsvSource({
    // The leader's broken links, those of them that are lasting, and those of brokers 2 and 3.
    "1, 1, 0, 1, 2",
    "2, 2, 1, 1, 3",
    "1, 1, 1, 1, 0",
    "0, 0, 0, 0, 3",
    "1, 1, 1, 2, 0",
    "0, 0, 0, 1, 0",
    "1, 0, 0, 1, 0"
  })
  void leadershipMovesOnlyToFewerBrokenLinksOrToThePreferredBrokerWithoutAny(
      int local, int lasting, int ofBroker2, int ofBroker3, int target) {
    network.setBrokenLinks(() -> local, () -> lasting);
    broker2.brokenLinkCount = ofBroker2;
    broker3.brokenLinkCount = ofBroker3;

    assertThat(new LeaderBalancer(network, transfer).chooseTarget(leader).orElse(0))
        .isEqualTo(target);
  }

  /** The controller quorum has no preferred leader. */
  @Test
  void idleLeaderOfGroupWithoutPreferenceYieldsOnlyForLastingBrokenLinks() {
    LeaderBalancer balancer = new LeaderBalancer(network, transfer);
    network.disableLeaderBalancing();
    broker2.brokenLinkCount = 1;
    assertThat(balancer.shouldYield(leader)).isFalse();

    network.setBrokenLinks(() -> 1, () -> 1);

    assertThat(balancer.shouldYield(leader)).isTrue();
    assertThat(balancer.chooseTarget(leader)).contains(3);
  }

  @Test
  void freeSpaceMattersMoreThanBrokenLinks() {
    LeaderBalancer balancer = new LeaderBalancer(network, transfer);
    network.setBrokenLinks(() -> 1, () -> 1);
    broker2.brokenLinkCount = 2;
    broker3.lowOnSpace = true;
    assertThat(balancer.chooseTarget(leader)).isEmpty();

    network.setLowDiskCheck(_ -> true);

    assertThat(balancer.chooseTarget(leader)).contains(2);
  }

  @Test
  void stopsAfterFirstSuccessfulTransfer() {
    transferSucceeds = true;

    transfer.transferToAny(leader);

    assertThat(transferTargets).hasSize(1);
  }

  @Test
  void skipsStoppingAbsentAndStalledMembers() {
    broker2.stopping = true;
    broker3.status = new ReplicaStatus(true, 100, 100, 1, false, true, List.of("journal"));
    transfer.transferToAny(leader);

    broker3.status = ReplicaStatus.ABSENT;
    transfer.transferToAny(leader);

    assertThat(transferTargets).isEmpty();
  }

  @Test
  void doesNotTransferUnlessLeaderIsReady() {
    ratis.isLeaderReady = false;

    transfer.transferToAny(leader);

    assertThat(transferTargets).isEmpty();
  }

  @Test
  void preferredBrokerRegainsLeadershipOnceCaughtUp() {
    LeaderBalancer balancer = new LeaderBalancer(network, transfer);
    broker3.caughtUpTo(10);
    balancer.balance(leader);
    broker3.status = new ReplicaStatus(true, 100, 100, 1, false, false, List.of());
    balancer.balance(leader);
    broker3.caughtUpTo(100).stopping = true;
    balancer.balance(leader);

    broker3.stopping = false;
    transferSucceeds = true;
    balancer.balance(leader);

    Awaitility.await().until(() -> !transferTargets.isEmpty());
    assertThat(transferTargets).containsExactly(network.peerId(3));
  }
}
