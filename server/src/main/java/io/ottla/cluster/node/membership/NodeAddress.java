package io.ottla.cluster.node.membership;

import java.net.InetSocketAddress;
import java.net.URI;

/** The address that a node advertises to clients. Immutable. */
public record NodeAddress(String host, int port) {
  /**
   * Extracts the address from a URL that has a port. Avoids {@link URI#getHost}, which does not
   * support host names with underscores.
   */
  static NodeAddress ofUrl(String url) {
    InetSocketAddress address = NodeConfig.parseAddress(URI.create(url).getRawAuthority());
    return new NodeAddress(address.getHostString(), address.getPort());
  }
}
