package io.ottla.http.proxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.replication.rpc.PeerConnection;
import io.ottla.replication.rpc.PeerServer;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class UpstreamTest {
  private static final InetSocketAddress LOOPBACK =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);

  /** An isolated node never learns of a successor. */
  @Test
  void connectionToASilentNodeBecomesStaleWithoutASuccessor() throws IOException {
    try (PeerServer server = PeerServer.start(LOOPBACK, Optional.empty())) {
      server.register("silent", () -> request -> request);
      try (var connection =
          PeerConnection.open(server.address(), Optional.empty(), "silent", HangTimeout.DURATION)) {
        var upstream = new Upstream(2, connection, new ClientInfo(LOOPBACK, List.of()));

        await().until(() -> upstream.isStale(_ -> false));

        assertThat(upstream.isStale(_ -> true)).isFalse();
      }
    }
  }
}
