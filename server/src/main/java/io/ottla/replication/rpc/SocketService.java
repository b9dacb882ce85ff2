package io.ottla.replication.rpc;

import java.io.IOException;
import java.net.Socket;

/**
 * A service that speaks a protocol of its own on its connections. The caller speaks first.
 * Thread-safe.
 */
@FunctionalInterface
public interface SocketService {
  /**
   * Serves one connection until it ends. The caller closes the socket afterwards.
   *
   * @param socket a connection whose caller is known to be a node of this deployment
   */
  void serve(Socket socket) throws IOException;
}
