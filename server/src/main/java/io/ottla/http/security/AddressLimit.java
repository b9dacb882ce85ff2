package io.ottla.http.security;

import java.net.InetAddress;
import java.util.Collection;
import java.util.Set;

/**
 * The number of connections, or of other things, that one address may have at once. Immutable.
 *
 * @param most the limit
 * @param holdsForLoopback whether it also holds for this machine, all of whose programs may have
 *     one address
 * @param proxies addresses without a limit, as they have the connections of many clients
 */
public record AddressLimit(int most, boolean holdsForLoopback, Set<InetAddress> proxies) {
  /** No limit. */
  public static final AddressLimit NONE = new AddressLimit(Integer.MAX_VALUE, false, Set.of());

  /** Checks the limit. */
  public AddressLimit {
    if (most < 1) {
      throw new IllegalArgumentException("an address may have at least 1, not " + most);
    }
    proxies = Set.copyOf(proxies);
  }

  /** Returns a limit that holds for all addresses but those of proxies. */
  public static AddressLimit of(int most, Collection<InetAddress> proxies) {
    return new AddressLimit(most, true, Set.copyOf(proxies));
  }

  /** Returns a limit of half of all, for addresses of other machines that are no proxies. */
  public static AddressLimit halfOf(int all, Collection<InetAddress> proxies) {
    return new AddressLimit(Math.max(1, all / 2), false, Set.copyOf(proxies));
  }

  /** Returns whether the limit holds for this address. */
  boolean holdsFor(InetAddress address) {
    return !proxies.contains(address) && (holdsForLoopback || !address.isLoopbackAddress());
  }
}
