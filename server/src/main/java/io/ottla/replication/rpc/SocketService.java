package io.ottla.replication.rpc;

import java.io.IOException;
import java.net.Socket;

/**
 * A service that uses a custom protocol on its connections instead of frames. The client must send
 * first. Thread-safe.
 */
@FunctionalInterface
public interface SocketService {
  /**
   * Serves a connection until it ends. The server closes the socket afterwards.
   *
   * @param socket a connection from a node of this deployment that has completed the handshake
   */
  void serve(Socket socket) throws IOException;
}
