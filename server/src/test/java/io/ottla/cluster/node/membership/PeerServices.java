package io.ottla.cluster.node.membership;

import java.io.IOException;

/** Injects faults into the services that a running node offers to its peers. */
public final class PeerServices {
  private PeerServices() {}

  /** Returns the number of requests that a node has received, excluding heartbeats. */
  public static long requestCount(Nodes node) {
    return ((SocketTransport) node.transport())
        .server().requestCounts().values().stream().mapToLong(Long::longValue).sum();
  }

  /** Makes a node unreachable for its peers, until it is restarted. */
  public static void disconnect(Nodes node) throws IOException {
    ((SocketTransport) node.transport()).server().close();
  }

  /** Makes a service reject every request with the given message. */
  public static void fail(Nodes node, String service, String message) {
    var transport = (SocketTransport) node.transport();
    transport.server().unregisterAndDisconnect(service + "/" + node.members().deploymentId());
    var _ =
        transport.register(
            service,
            () ->
                _ -> {
                  throw new IOException(message);
                });
  }
}
