package io.ottla.cluster.node.membership;

import io.ottla.replication.rpc.PeerConnection;
import io.ottla.replication.rpc.PeerService;
import io.ottla.replication.rpc.SocketService;
import java.io.IOException;

/** Connections to named services on the other nodes of a deployment. Thread-safe. */
public interface PeerTransport {
  /** Returns the number of the local node, starting at 1. */
  int id();

  /**
   * Opens a connection to a service of another node.
   *
   * @throws IOException if the node is unreachable or does not provide the service
   */
  PeerConnection open(int node, String serviceName) throws IOException;

  /** Registers a request-response service, and returns the action that unregisters it. */
  Runnable register(String serviceName, PeerService service);

  /** Registers a service that takes over the socket of each connection. */
  void registerSocketService(String serviceName, SocketService service);
}
