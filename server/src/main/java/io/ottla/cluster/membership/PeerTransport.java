package io.ottla.cluster.membership;

import io.ottla.replication.rpc.PeerConnection;
import io.ottla.replication.rpc.PeerService;
import io.ottla.replication.rpc.SocketService;
import java.io.IOException;

/** Connections to named services on the other nodes of a deployment. Thread-safe. */
public interface PeerTransport {
  /** Returns the id of the local node, from 1. */
  int id();

  /**
   * Opens a connection to a service of another node.
   *
   * @throws IOException if the node is unreachable or does not provide the service
   */
  PeerConnection open(int node, String name) throws IOException;

  /** Registers a request-response service, and returns the action that unregisters it. */
  Runnable offer(String name, PeerService service);

  /** Registers a service that takes over the socket of each connection. */
  void serve(String name, SocketService service);
}
