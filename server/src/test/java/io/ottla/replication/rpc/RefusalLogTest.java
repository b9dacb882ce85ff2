package io.ottla.replication.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import org.junit.jupiter.api.Test;

class RefusalLogTest {
  @Test
  void eachKindOfFailureIsWarnedOfOnceThoughThePeerComesBack() throws IOException {
    RefusalLog refusals = new RefusalLog();
    try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        Socket peer = new Socket(server.getInetAddress(), server.getLocalPort())) {
      assertThat(refusals.add(peer, new IOException("expired"))).isTrue();
      assertThat(refusals.add(peer, new IOException("expired"))).isFalse();
      assertThat(refusals.add(peer, new EOFException())).isTrue();
      assertThat(refusals.add(peer, new IOException("expired"))).isFalse();
    }
  }
}
