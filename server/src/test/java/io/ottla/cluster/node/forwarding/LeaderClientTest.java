package io.ottla.cluster.node.forwarding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.LeaderCallException;
import io.ottla.cluster.api.LeaderQuery;
import io.ottla.platform.memory.Claimant;
import io.ottla.platform.result.ErrorCode;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.replication.rpc.Frame;
import io.ottla.replication.rpc.PeerConnection;
import io.ottla.replication.rpc.PeerServer;
import io.ottla.replication.rpc.PeerService;
import io.ottla.replication.rpc.PeerService.ConnectionHandler;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests proposal forwarding through a proxy that closes the connection at each byte position in
 * turn.
 *
 * <p>A proposal is sent once. After its first byte is sent, a failure has an unknown outcome.
 */
class LeaderClientTest {
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
  private static final ProposalOutcome APPLIED =
      new ProposalOutcome.Applied(
          -1, List.of(new CommandResult.Appended(7), CommandResult.SEQUENCE_GAP));

  private final Queue<Integer> receivedProposals = new ConcurrentLinkedQueue<>();

  @Test
  @Tag("merge")
  void deliversProposalAtMostOnceAndNeverIfReportedAsNotAppended() throws Exception {
    List<ProposalOutcome> outcomes = new ArrayList<>();
    try (PeerServer leader =
            PeerServer.start(new InetSocketAddress(LOOPBACK, 0), Optional.empty());
        ServerSocket proxy = new ServerSocket(0, 50, LOOPBACK)) {
      leader.register("s", new FakeLeader());
      while (!outcomes.contains(APPLIED)) {
        AtomicInteger bytesLeft = new AtomicInteger(outcomes.size());
        Thread.startVirtualThread(() -> proxyConnection(proxy, leader.address(), bytesLeft));
        var client =
            new LeaderClient(
                2,
                new Leadership(2, 1),
                () ->
                    PeerConnection.open(
                        new InetSocketAddress(LOOPBACK, proxy.getLocalPort()),
                        Optional.empty(),
                        "s",
                        HangTimeout.DURATION));
        outcomes.add(client.submit(ByteBuffer.allocate(4).putInt(0, outcomes.size())));
        client.close();
        assertThat(client.submit(ByteBuffer.allocate(4)))
            .isInstanceOf(ProposalOutcome.NotAppended.class);
      }
    }
    assertThat(receivedProposals)
        .doesNotHaveDuplicates()
        .hasSizeGreaterThan(100)
        .noneMatch(proposal -> outcomes.get(proposal) instanceof ProposalOutcome.NotAppended);
    assertThat(outcomes)
        .hasAtLeastOneElementOfType(ProposalOutcome.NotAppended.class)
        .hasAtLeastOneElementOfType(ProposalOutcome.Unknown.class);
  }

  @Test
  void failedQueryKeepsItsCauseAndIsNoLeaderOnlyIfTheLeaderIsGone() throws Exception {
    var failure = new AtomicReference<IOException>();
    LeaderClient client;
    try (PeerServer leader =
        PeerServer.start(new InetSocketAddress(LOOPBACK, 0), Optional.empty())) {
      leader.register(
          "s",
          () ->
              _ -> {
                throw failure.get();
              });
      client =
          new LeaderClient(
              2,
              new Leadership(2, 1),
              () ->
                  PeerConnection.open(
                      leader.address(), Optional.empty(), "s", HangTimeout.DURATION));

      failure.set(new IOException("Input/output error"));
      assertQueryFails(client, ErrorCode.NODE_CALL_FAILED, "node 2 failed: Input/output error");

      failure.set(LeaderRpc.notLeader("the term has ended"));
      assertQueryFails(client, ErrorCode.NO_LEADER, "the term has ended");
    }
    assertQueryFails(client, ErrorCode.NO_LEADER, "node 2 failed");
    client.close();
  }

  @Test
  void proposalIsNotSentOnAConnectionThatTheLeaderHasJustClosed() throws Exception {
    List<PeerConnection> opened = new CopyOnWriteArrayList<>();
    try (PeerServer leader =
        PeerServer.start(new InetSocketAddress(LOOPBACK, 0), Optional.empty())) {
      leader.register("s", new FakeLeader());
      var client =
          new LeaderClient(
              2,
              new Leadership(2, 1),
              () -> {
                opened.add(
                    PeerConnection.open(
                        leader.address(), Optional.empty(), "s", HangTimeout.DURATION));
                return opened.getLast();
              });
      assertThat(client.submit(ByteBuffer.allocate(4))).isEqualTo(APPLIED);
      assertThat(client.submit(ByteBuffer.allocate(4))).isEqualTo(APPLIED);
      assertThat(opened).hasSize(1);

      leader.unregisterAndDisconnect("s");
      assertThat(opened.getFirst().socket().getInputStream().read()).isEqualTo(-1);

      assertThat(client.submit(ByteBuffer.allocate(4)))
          .isInstanceOf(ProposalOutcome.NotAppended.class);
      client.close();
    }
  }

  @Test
  void unansweredReadsOfOneOwnerLeavePermitsToAnother() throws Exception {
    var leaderResponds = new CompletableFuture<Boolean>();
    var hostileReads = new AtomicInteger();
    var hostile = new Claimant("hostile", 67);
    var client =
        new LeaderClient(
            2,
            new Leadership(2, 1),
            () -> {
              if (!leaderResponds.isDone() && hostileReads.incrementAndGet() <= 5) {
                leaderResponds.join();
              }
              throw new IOException("the read reached the leader");
            });
    List<Thread> readers = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      Callable<Boolean> read =
          () -> hostile.call(() -> client.read(new LeaderQuery.HasPartitions()));
      readers.add(Thread.startVirtualThread(new FutureTask<>(read)));
    }
    await()
        .until(() ->
            hostileReads.get() >= 5
                && readers.stream().allMatch(reader -> reader.getState() != Thread.State.RUNNABLE));

    assertThat(hostileReads).hasValue(5);
    assertThatThrownBy(() ->
            new Claimant("other", 67).call(() -> client.read(new LeaderQuery.HasPartitions())))
        .hasMessageContaining("the read reached the leader");

    leaderResponds.complete(true);
    client.close();
  }

  private static void assertQueryFails(LeaderClient client, ErrorCode code, String cause) {
    assertThatThrownBy(() -> client.read(new LeaderQuery.HasPartitions()))
        .hasMessageContaining(cause)
        .isInstanceOfSatisfying(
            LeaderCallException.class, e -> assertThat(e.error().code()).isEqualTo(code));
  }

  private final class FakeLeader implements PeerService {
    @Override
    public int maxRequestBytes() {
      return 100;
    }

    @Override
    public ConnectionHandler newHandler() {
      return request -> {
        receivedProposals.add(request.body().getInt(Long.BYTES));
        return Frame.of(request.kind(), OutcomeCodec.encode(APPLIED));
      };
    }
  }

  private static void proxyConnection(
      ServerSocket proxy, InetSocketAddress leader, AtomicInteger bytesLeft) {
    try (Socket clientSocket = proxy.accept();
        Socket leaderSocket = new Socket(LOOPBACK, leader.getPort())) {
      Thread.startVirtualThread(() -> copy(leaderSocket, clientSocket, bytesLeft));
      copy(clientSocket, leaderSocket, bytesLeft);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void copy(Socket from, Socket to, AtomicInteger bytesLeft) {
    byte[] bytes = new byte[1000];
    try (from;
        to) {
      for (int read = from.getInputStream().read(bytes);
          read > 0;
          read = from.getInputStream().read(bytes)) {
        int allowed = Math.clamp(bytesLeft.getAndAdd(-read), 0, read);
        to.getOutputStream().write(bytes, 0, allowed);
        if (allowed < read) {
          return;
        }
      }
    } catch (IOException e) {
      // Expected: the thread that copies the other direction closed the sockets.
    }
  }
}
