package io.ottla.http.server;

import io.ottla.http.wire.connection.MonitoredClient;
import io.ottla.http.wire.head.RequestHead;
import java.net.InetAddress;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds the address of the client that sent a request, for logs and lists of group members.
 * Immutable.
 *
 * <p>Each proxy appends the address of its own peer to {@code X-Forwarded-For}, and a client can
 * send any entries before that. So the header is read from its end, and only as far as the entries
 * were appended by listed proxies.
 */
record ClientAddresses(Set<InetAddress> proxies) {
  private static final String HEADER = "X-Forwarded-For";

  /**
   * Returns the client's IP address.
   *
   * @param request null if its headers could not be parsed
   */
  String of(@Nullable RequestHead request, MonitoredClient client) {
    InetAddress peer = client.connection().address().getAddress();
    return find(peer, request == null ? "" : request.headers().list(HEADER)).getHostAddress();
  }

  InetAddress find(InetAddress peer, String forwardedFor) {
    InetAddress address = peer;
    int end = forwardedFor.length();
    while (end > 0 && proxies.contains(address)) {
      int separator = forwardedFor.lastIndexOf(',', end - 1);
      try {
        address = InetAddress.ofLiteral(withoutPort(forwardedFor.substring(separator + 1, end)));
      } catch (IllegalArgumentException notAnAddress) {
        break;
      }
      end = separator;
    }
    return address;
  }

  /** Some proxies append {@code 192.0.2.1:4711} or {@code [2001:db8::1]:4711}. */
  private static String withoutPort(String entry) {
    return entry.strip().replaceFirst("^(\\[.*]|[0-9.]+):[0-9]+$", "$1");
  }
}
