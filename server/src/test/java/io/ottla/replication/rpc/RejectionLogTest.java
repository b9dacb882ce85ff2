package io.ottla.replication.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import org.junit.jupiter.api.Test;

class RejectionLogTest {
  @Test
  void warnsOncePerKindOfFailureFromSamePeer() throws IOException {
    RejectionLog rejectionLog = new RejectionLog();
    try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        Socket peer = new Socket(server.getInetAddress(), server.getLocalPort())) {
      assertThat(rejectionLog.maybeWarn(peer, new IOException("expired"))).isTrue();
      assertThat(rejectionLog.maybeWarn(peer, new IOException("expired"))).isFalse();
      assertThat(rejectionLog.maybeWarn(peer, new EOFException())).isTrue();
      assertThat(rejectionLog.maybeWarn(peer, new IOException("expired"))).isFalse();
    }
  }
}
