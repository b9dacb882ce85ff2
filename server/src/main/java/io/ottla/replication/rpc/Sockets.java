package io.ottla.replication.rpc;

import java.io.IOException;
import java.net.Socket;
import java.net.SocketOption;
import java.net.StandardSocketOptions;
import java.util.Map;
import jdk.net.ExtendedSocketOptions;

/** The options of sockets between nodes. Stateless. */
final class Sockets {
  /** A peer that is gone without a word is noticed after about twenty seconds. */
  private static final Map<SocketOption<Integer>, Integer> SIGNS_OF_LIFE =
      Map.of(
          ExtendedSocketOptions.TCP_KEEPIDLE, 10,
          ExtendedSocketOptions.TCP_KEEPINTERVAL, 3,
          ExtendedSocketOptions.TCP_KEEPCOUNT, 3);

  private Sockets() {}

  static void prepare(Socket plain) throws IOException {
    plain.setTcpNoDelay(true);
    plain.setOption(StandardSocketOptions.SO_KEEPALIVE, true);
    for (Map.Entry<SocketOption<Integer>, Integer> each : SIGNS_OF_LIFE.entrySet()) {
      if (plain.supportedOptions().contains(each.getKey())) {
        plain.setOption(each.getKey(), each.getValue());
      }
    }
  }

  static void close(Socket plain) {
    try {
      plain.close();
    } catch (IOException e) {
      // It is closed all the same.
    }
  }
}
