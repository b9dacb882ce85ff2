package io.ottla.cluster.node.membership;

import io.ottla.replication.rpc.PeerConnection;
import io.ottla.replication.rpc.PeerServer;
import io.ottla.replication.rpc.PeerService;
import io.ottla.replication.rpc.SocketService;
import java.io.IOException;

/**
 * The TCP transport. Service names include the deployment id, so nodes of different deployments
 * cannot use each other's services. Thread-safe.
 */
record SocketTransport(Membership members, NodeStatusTracker statusTracker, PeerServer server)
    implements PeerTransport {
  @Override
  public int id() {
    return members.id();
  }

  @Override
  public PeerConnection open(int node, String name) throws IOException {
    return statusTracker.connect(node, qualifiedName(name));
  }

  @Override
  public Runnable register(String name, PeerService service) {
    server.register(qualifiedName(name), service);
    return () -> server.unregisterAndDisconnect(qualifiedName(name));
  }

  @Override
  public void registerSocketService(String name, SocketService service) {
    server.registerSocketService(qualifiedName(name), service);
  }

  private String qualifiedName(String name) {
    return name + "/" + members.deploymentId();
  }
}
