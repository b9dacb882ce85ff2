package io.ottla.cluster.node.forwarding;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.node.membership.BrokersStatus.ClusterStatus;
import io.ottla.cluster.node.membership.BrokersStatus.LeaderStatus;
import io.ottla.cluster.node.membership.PeerTransport;
import io.ottla.replication.api.ReplicationGroup;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.replication.rpc.Frame;
import io.ottla.replication.rpc.PeerConnection;
import io.ottla.replication.rpc.PeerServer;
import io.ottla.replication.rpc.PeerService;
import io.ottla.replication.rpc.SocketService;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ForwardingReplicationGroupTest {
  private static final int GROUP = 1;
  private static final int UNRESPONSIVE_BROKER = 2;
  private static final ProposalOutcome APPLIED = new ProposalOutcome.Applied(1, "local");

  private final LocalReplica localReplica = new LocalReplica();
  private final FakePeers peers = new FakePeers();
  private ForwardingReplicationGroup.LeadershipCheck leadershipCheck = (_, _) -> true;
  private final ForwardingReplicationGroup group =
      new ForwardingReplicationGroup(
          localReplica,
          (since, timeout) -> leadershipCheck.await(since, timeout),
          broker -> broker == UNRESPONSIVE_BROKER,
          peers,
          "leader");

  @Test
  void localLeaderReceivesProposalsDirectly() throws Exception {
    localReplica.elect(1);

    assertThat(submit(1)).isEqualTo(APPLIED);
    assertThat(group.leaderNode()).hasValue(1);
    assertThat(peers.attempts).isEmpty();
  }

  @Test
  void proposalToUnreachableLeaderIsTriedOnceAndNotAppended() throws Exception {
    group.onStatuses(Map.of(2, leaderStatus(2, 1)));

    assertThat(submit(1)).isInstanceOf(ProposalOutcome.NotAppended.class);
    assertThat(peers.attempts).containsExactly("2/leader");
  }

  @Test
  void blockingCallerForwardsItsProposalItself() {
    group.onStatuses(Map.of(2, leaderStatus(2, 1)));

    assertThat(group.submitBlocking(1, ByteBuffer.allocate(1))).isDone();
    assertThat(peers.attempts).containsExactly("2/leader");
  }

  @Test
  void proposalFromOlderTermIsNotForwarded() throws Exception {
    group.onStatuses(Map.of(2, leaderStatus(2, 2)));

    assertThat(submit(1)).isInstanceOf(ProposalOutcome.NotAppended.class);
    assertThat(peers.attempts).isEmpty();
  }

  @Test
  void highestReportedTermWinsInEitherOrder() {
    group.onStatuses(new TreeMap<>(Map.of(2, leaderStatus(2, 2), 3, leaderStatus(3, 1))));
    assertThat(group.leaderNode()).hasValue(2);

    group.onStatuses(new TreeMap<>(Map.of(2, leaderStatus(2, 3), 3, leaderStatus(3, 4))));
    assertThat(group.leaderNode()).hasValue(3);
  }

  @Test
  void olderLeadersStayFencedWhenTheNewestStopsReporting() {
    localReplica.elect(1);
    group.onStatuses(Map.of(3, leaderStatus(3, 3)));

    group.onStatuses(Map.of(2, leaderStatus(2, 2)));

    assertThat(group.leadership()).isEmpty();
    assertThat(group.confirmLeadership(0, true)).isFalse();
  }

  @Test
  void newerLocalLeaderReplacesRemoteLeader() {
    group.onStatuses(Map.of(2, leaderStatus(2, 1)));

    localReplica.elect(2);
    group.onStatuses(Map.of(2, leaderStatus(2, 1)));

    assertThat(group.leadership()).contains(new Leadership(1, 2));
    assertThat(group.hasRemoteLeader()).isFalse();
  }

  @Test
  void localLeadershipIsConfirmedOnlyByAQuorum() {
    localReplica.elect(1);
    assertThat(group.confirmLeadership(0, true)).isTrue();

    leadershipCheck = (_, _) -> false;
    assertThat(group.confirmLeadership(0, true)).isFalse();
  }

  @Test
  void leaderDeposedDuringCheckIsNotConfirmed() {
    localReplica.elect(1);
    leadershipCheck =
        (_, _) -> {
          group.onStatuses(Map.of(2, leaderStatus(2, 2)));
          return true;
        };

    assertThat(group.confirmLeadership(0, true)).isFalse();
  }

  @Test
  void listenersAreNotifiedOfARemoteLeader() throws InterruptedException {
    var notified = new CountDownLatch(1);
    group.onLeadershipChange(notified::countDown);

    group.onStatuses(Map.of(2, leaderStatus(2, 1)));

    assertThat(notified.await(HangTimeout.SECONDS, TimeUnit.SECONDS)).isTrue();
  }

  @Test
  void localSuccessorAbortsProposalToUnresponsiveLeader() throws Exception {
    assertAbortsForwardedProposal(() -> localReplica.elect(2));
  }

  @Test
  void remoteSuccessorAbortsProposalToUnresponsiveLeader() throws Exception {
    assertAbortsForwardedProposal(() -> group.onStatuses(Map.of(3, leaderStatus(3, 2))));
  }

  @Test
  void expiryOfTheLeadersStatusAbortsProposalWithoutASuccessor() throws Exception {
    assertAbortsForwardedProposal(() -> group.onStatuses(Map.of()));
  }

  @Test
  void leaderIsCalledOnlyWhileItsStatusIsRecent() {
    group.onStatuses(Map.of(2, leaderStatus(2, 1)));
    LeaderClient client = group.leaderClient().orElseThrow();

    group.onStatuses(Map.of());
    assertThat(client.submit(ByteBuffer.allocate(1)))
        .isInstanceOf(ProposalOutcome.NotAppended.class);
    assertThat(peers.attempts).isEmpty();

    group.onStatuses(Map.of(2, leaderStatus(2, 1)));
    assertThat(group.submitBlocking(1, ByteBuffer.allocate(1))).isDone();
    assertThat(peers.attempts).containsExactly("2/leader");
  }

  private void assertAbortsForwardedProposal(Runnable loseLeader) throws Exception {
    var received = new CountDownLatch(1);
    var response = new CompletableFuture<Frame>();
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    try (PeerServer server = PeerServer.start(address, Optional.empty())) {
      server.register(
          "leader",
          () ->
              _ -> {
                received.countDown();
                return response.join();
              });
      try (PeerConnection connection =
          PeerConnection.open(server.address(), Optional.empty(), "leader", HangTimeout.DURATION)) {
        peers.connection = Optional.of(connection);
        group.onStatuses(Map.of(2, leaderStatus(UNRESPONSIVE_BROKER, 1)));
        CompletableFuture<ProposalOutcome> outcome =
            CompletableFuture.supplyAsync(
                () -> group.submitBlocking(1, ByteBuffer.allocate(1)).join(),
                Thread::startVirtualThread);
        assertThat(received.await(HangTimeout.SECONDS, TimeUnit.SECONDS)).isTrue();

        loseLeader.run();

        assertThat(connection.isOpen()).isFalse();
        assertThat(outcome.get(HangTimeout.SECONDS, TimeUnit.SECONDS))
            .isInstanceOf(ProposalOutcome.Unknown.class);
      } finally {
        response.complete(Frame.allocate(1, 0));
      }
    }
  }

  private ProposalOutcome submit(long term) throws Exception {
    return group.submit(term, ByteBuffer.allocate(1)).get(HangTimeout.SECONDS, TimeUnit.SECONDS);
  }

  private static ClusterStatus leaderStatus(int broker, long term) {
    return new ClusterStatus(
        Optional.empty(),
        Map.of(GROUP, new LeaderStatus(broker, term, Optional.empty())),
        Map.of(),
        Map.of(),
        List.of(),
        Optional.empty());
  }

  private static final class LocalReplica implements ReplicationGroup {
    private final List<Runnable> listeners = new ArrayList<>();
    private Optional<Leadership> leadership = Optional.empty();

    void elect(long term) {
      leadership = Optional.of(new Leadership(1, term));
      listeners.forEach(Runnable::run);
    }

    @Override
    public int number() {
      return GROUP;
    }

    @Override
    public Optional<Leadership> leadership() {
      return leadership;
    }

    @Override
    public CompletableFuture<ProposalOutcome> submit(long term, ByteBuffer payload) {
      boolean isLeader = leadership.filter(leader -> leader.term() == term).isPresent();
      return CompletableFuture.completedFuture(
          isLeader ? APPLIED : new ProposalOutcome.NotAppended("not the leader"));
    }

    @Override
    public void onLeadershipChange(Runnable listener) {
      listeners.add(listener);
    }
  }

  private static final class FakePeers implements PeerTransport {
    final List<String> attempts = new CopyOnWriteArrayList<>();
    volatile Optional<PeerConnection> connection = Optional.empty();

    @Override
    public int id() {
      return 1;
    }

    @Override
    public PeerConnection open(int node, String name) throws IOException {
      attempts.add(node + "/" + name);
      return connection.orElseThrow(() -> new IOException("unreachable"));
    }

    @Override
    public Runnable register(String name, PeerService service) {
      return () -> {};
    }

    @Override
    public void registerSocketService(String name, SocketService service) {}
  }
}
