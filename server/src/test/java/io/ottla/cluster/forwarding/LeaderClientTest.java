package io.ottla.cluster.forwarding;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.replication.rpc.Frame;
import io.ottla.replication.rpc.PeerConnection;
import io.ottla.replication.rpc.PeerServer;
import io.ottla.replication.rpc.PeerService;
import io.ottla.replication.rpc.PeerService.ConnectionHandler;
import io.ottla.replication.rpc.RpcCodec;
import io.ottla.state.partition.CommandResult;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** The wire of appends, cut at each byte in turn. */
class LeaderClientTest {
  private static final InetAddress HERE = InetAddress.getLoopbackAddress();
  private static final ProposalOutcome APPLIED =
      new ProposalOutcome.Applied(
          -1, List.of(new CommandResult.Appended(7), CommandResult.SEQUENCE_GAP));

  private final Queue<Integer> arrived = new ConcurrentLinkedQueue<>();

  @Test
  void aRoundArrivesOnceAtMostAndNeverIfItIsToldAsNotAppended() throws Exception {
    List<ProposalOutcome> outcomes = new ArrayList<>();
    try (PeerServer leader = PeerServer.start(new InetSocketAddress(HERE, 0), Optional.empty());
        ServerSocket proxy = new ServerSocket(0, 50, HERE)) {
      leader.register("s", new Leader());
      while (!outcomes.contains(APPLIED)) {
        AtomicInteger bytesLeft = new AtomicInteger(outcomes.size());
        Thread.startVirtualThread(() -> carry(proxy, leader.address(), bytesLeft));
        var line =
            new LeaderClient(
                2,
                new Leadership(2, 1),
                () ->
                    PeerConnection.open(
                        new InetSocketAddress(HERE, proxy.getLocalPort()),
                        Optional.empty(),
                        "s",
                        Duration.ofSeconds(20)));
        outcomes.add(line.submit(ByteBuffer.allocate(4).putInt(0, outcomes.size())));
        line.end();
        assertThat(line.submit(ByteBuffer.allocate(4)))
            .isInstanceOf(ProposalOutcome.NotAppended.class);
      }
    }
    assertThat(arrived)
        .doesNotHaveDuplicates()
        .hasSizeGreaterThan(100)
        .noneMatch(round -> outcomes.get(round) instanceof ProposalOutcome.NotAppended);
    assertThat(outcomes)
        .hasAtLeastOneElementOfType(ProposalOutcome.NotAppended.class)
        .hasAtLeastOneElementOfType(ProposalOutcome.Unknown.class);
  }

  private final class Leader implements PeerService {
    @Override
    public int maxRequestBytes() {
      return 100;
    }

    @Override
    public ConnectionHandler newHandler() {
      return request -> {
        arrived.add(request.body().getInt(Long.BYTES));
        return Frame.of(request.kind(), RpcCodec.encodeResponse(LeaderRpc.RoundAnswer.of(APPLIED)));
      };
    }
  }

  private static void carry(ServerSocket proxy, InetSocketAddress leader, AtomicInteger bytesLeft) {
    try (Socket near = proxy.accept();
        Socket far = new Socket(HERE, leader.getPort())) {
      Thread.startVirtualThread(() -> copy(far, near, bytesLeft));
      copy(near, far, bytesLeft);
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
    } catch (IOException e) { // The other direction was cut.
    }
  }
}
