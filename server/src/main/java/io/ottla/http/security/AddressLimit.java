package io.ottla.http.security;

import java.net.InetAddress;
import java.util.Collection;
import java.util.Set;

/**
 * A limit on the concurrent connections or streams of one client address. Immutable.
 *
 * @param max the limit, at least 1
 * @param appliesToLoopback whether the limit applies to loopback addresses, which all local
 *     programs use
 * @param proxies addresses that are exempt because they carry the traffic of many clients
 */
public record AddressLimit(int max, boolean appliesToLoopback, Set<InetAddress> proxies) {
  /** No limit. */
  public static final AddressLimit NONE = new AddressLimit(Integer.MAX_VALUE, false, Set.of());

  /** Validates the limit. */
  public AddressLimit {
    if (max < 1) {
      throw new IllegalArgumentException("per-address limit must be at least 1, but was " + max);
    }
    proxies = Set.copyOf(proxies);
  }

  /** Returns a limit that applies to all addresses except the proxies. */
  public static AddressLimit of(int max, Collection<InetAddress> proxies) {
    return new AddressLimit(max, true, Set.copyOf(proxies));
  }

  /**
   * Returns a limit of half of {@code total}, from which loopback addresses and the proxies are
   * exempt.
   */
  public static AddressLimit halfOf(int total, Collection<InetAddress> proxies) {
    return new AddressLimit(Math.max(1, total / 2), false, Set.copyOf(proxies));
  }

  /** Returns whether the limit applies to the address. */
  boolean appliesTo(InetAddress address) {
    return !proxies.contains(address) && (appliesToLoopback || !address.isLoopbackAddress());
  }
}
