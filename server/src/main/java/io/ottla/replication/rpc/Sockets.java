package io.ottla.replication.rpc;

import java.io.IOException;
import java.net.Socket;
import java.net.SocketOption;
import java.net.StandardSocketOptions;
import java.util.Map;
import jdk.net.ExtendedSocketOptions;

/** Configures and closes the sockets between nodes. Stateless. */
final class Sockets {
  /** TCP keepalive settings that detect a dead peer in about twenty seconds. */
  private static final Map<SocketOption<Integer>, Integer> KEEPALIVE_OPTIONS =
      Map.of(
          ExtendedSocketOptions.TCP_KEEPIDLE, 10,
          ExtendedSocketOptions.TCP_KEEPINTERVAL, 3,
          ExtendedSocketOptions.TCP_KEEPCOUNT, 3);

  private Sockets() {}

  static void configure(Socket socket) throws IOException {
    socket.setTcpNoDelay(true);
    socket.setOption(StandardSocketOptions.SO_KEEPALIVE, true);
    for (Map.Entry<SocketOption<Integer>, Integer> option : KEEPALIVE_OPTIONS.entrySet()) {
      if (socket.supportedOptions().contains(option.getKey())) {
        socket.setOption(option.getKey(), option.getValue());
      }
    }
  }

  static void closeQuietly(Socket socket) {
    try {
      socket.close();
    } catch (IOException e) {
      // The socket is closed regardless.
    }
  }
}
