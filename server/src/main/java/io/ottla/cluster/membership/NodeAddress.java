package io.ottla.cluster.membership;

import java.net.InetSocketAddress;
import java.net.URI;

/** Where clients reach a node. Immutable. */
public record NodeAddress(String host, int port) {
  /**
   * Returns the address of a URL with a port. {@link URI#getHost} knows no name with an underscore.
   */
  static NodeAddress ofUrl(String url) {
    InetSocketAddress address = NodeConfig.address(URI.create(url).getRawAuthority());
    return new NodeAddress(address.getHostString(), address.getPort());
  }
}
