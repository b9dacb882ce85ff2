package io.ottla.platform.net;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.nio.channels.ServerSocketChannel;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Adds {@code ::1} to a listener on 127.0.0.1, because localhost means either. Stateless. */
public final class Ipv6Loopback {
  private static final Logger LOG = LoggerFactory.getLogger(Ipv6Loopback.class);
  private static final InetAddress ADDRESS = InetAddress.ofLiteral("::1");

  private Ipv6Loopback() {}

  /**
   * Binds a port of {@code ::1} if the host is {@code 127.0.0.1}.
   *
   * @return a blocking channel, which the caller must close. Empty for another host, on a machine
   *     without IPv6, and, with a warning, if the port cannot be bound
   */
  public static Optional<ServerSocketChannel> bind(String host, int port, int backlog)
      throws IOException {
    if (!host.equals("127.0.0.1") || NetworkInterface.getByInetAddress(ADDRESS) == null) {
      return Optional.empty();
    }
    ServerSocketChannel channel = ServerSocketChannel.open();
    try {
      return Optional.of(channel.bind(new InetSocketAddress(ADDRESS, port), backlog));
    } catch (IOException e) {
      channel.close();
      LOG.warn(
          "cannot listen on ::1, so use 127.0.0.1 instead of localhost: port={} reason={}",
          port,
          e.getMessage());
      return Optional.empty();
    }
  }
}
