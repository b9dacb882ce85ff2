package io.ottla.service.webhook;

import io.ottla.platform.http.ForwardProxy;
import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;

/**
 * Restricts the addresses that webhooks may connect to, to prevent server-side request forgery
 * (SSRF). Immutable.
 *
 * @param allowsLoopback whether loopback endpoints are allowed, which is the case if the server
 *     itself listens only on loopback
 * @param allowedHosts hosts that may resolve to any address and do not require TLS
 * @param restrictedHosts the same for restricted webhooks, which have no other exemption. In both
 *     lists, an entry is {@code HOST} or {@code HOST:PORT}
 * @param proxy the proxy for public addresses. The others are reached directly
 * @param ownHosts returns the hosts on which this deployment listens at a port. Nothing exempts
 *     them
 */
public record EndpointPolicy(
    boolean allowsLoopback,
    List<String> allowedHosts,
    List<String> restrictedHosts,
    Resolver resolver,
    Optional<ForwardProxy> proxy,
    IntFunction<List<String>> ownHosts) {
  /**
   * The networks in the IANA special-purpose address registries, plus Azure's platform address.
   * IPv6 addresses outside 2000::/3 are not public.
   */
  private static final String NON_PUBLIC_NETWORKS =
      """
      0.0.0.0/8 10.0.0.0/8 100.64.0.0/10 127.0.0.0/8 168.63.129.16/32 169.254.0.0/16 172.16.0.0/12
      192.0.0.0/24 192.0.2.0/24 192.88.99.0/24 192.168.0.0/16 198.18.0.0/15 198.51.100.0/24
      203.0.113.0/24 224.0.0.0/3 ::/3 4000::/2 8000::/1 2001::/23 2001:db8::/32 2002::/16 3fff::/20
      """;

  /** Resolves a host name to its addresses. */
  public interface Resolver {
    InetAddress[] resolve(String host) throws IOException;
  }

  /** Creates a policy that uses the system's resolver. */
  public EndpointPolicy(
      boolean allowsLoopback, List<String> allowedHosts, List<String> restrictedHosts) {
    this(
        allowsLoopback,
        allowedHosts,
        restrictedHosts,
        new PlatformThreadResolver(InetAddress::getAllByName));
  }

  /** Creates a policy without a proxy or own listeners. */
  public EndpointPolicy(
      boolean allowsLoopback,
      List<String> allowedHosts,
      List<String> restrictedHosts,
      Resolver resolver) {
    this(allowsLoopback, allowedHosts, restrictedHosts, resolver, Optional.empty(), _ -> List.of());
  }

  /** Returns a copy with another proxy. */
  public EndpointPolicy withProxy(Optional<ForwardProxy> newProxy) {
    return new EndpointPolicy(
        allowsLoopback, allowedHosts, restrictedHosts, resolver, newProxy, ownHosts);
  }

  /** Returns a copy with other {@link #ownHosts}. */
  public EndpointPolicy withOwnHosts(IntFunction<List<String>> hosts) {
    return new EndpointPolicy(
        allowsLoopback, allowedHosts, restrictedHosts, resolver, proxy, hosts);
  }

  /** Returns the proxy through which an allowed address is reached, if any. */
  Optional<ForwardProxy> proxyFor(InetAddress address) {
    return proxy.filter(_ -> isPublic(address));
  }

  /**
   * Validates an endpoint URL and returns the addresses to connect to. Blocks on DNS. Callers must
   * not resolve the host again, because the result could differ (DNS rebinding).
   *
   * @throws IOException if the URL is malformed, cannot be resolved or is not allowed
   */
  public List<InetAddress> resolveAndValidate(String endpointUrl, boolean isRestricted)
      throws IOException {
    EndpointAddress endpoint = EndpointAddress.parse(endpointUrl);
    List<InetAddress> addresses = resolveAllowed(endpoint, isRestricted);
    for (String host : ownHosts.apply(endpoint.port())) {
      if (reachesListener(addresses, host)) {
        throw new IOException("an endpoint must not be a listener of this Ottla deployment");
      }
    }
    return addresses;
  }

  private boolean reachesListener(List<InetAddress> addresses, String host) throws IOException {
    try {
      for (InetAddress bound : resolver.resolve(host)) {
        for (InetAddress address : addresses) {
          boolean isWildcard = address.isAnyLocalAddress() || bound.isAnyLocalAddress();
          // A listener on 127.0.0.1 also binds ::1.
          if (address.equals(bound)
              || (isWildcard && isLocal(address) && isLocal(bound))
              || (bound.isLoopbackAddress() && address.equals(InetAddress.ofLiteral("::1")))) {
            return true;
          }
        }
      }
    } catch (UnknownHostException e) {
      // The name of a stopped node may have no address.
    }
    return false;
  }

  private static boolean isLocal(InetAddress address) throws IOException {
    return address.isAnyLocalAddress()
        || address.isLoopbackAddress()
        || NetworkInterface.getByInetAddress(address) != null;
  }

  private List<InetAddress> resolveAllowed(EndpointAddress endpoint, boolean isRestricted)
      throws IOException {
    if (endpoint.isIn(restrictedHosts) || (!isRestricted && endpoint.isIn(allowedHosts))) {
      return List.of(resolver.resolve(endpoint.host()));
    }
    List<InetAddress> addresses;
    try {
      addresses = List.of(resolver.resolve(endpoint.host()));
    } catch (UnknownHostException e) {
      // A different error would reveal which internal names exist.
      throw isRestricted ? notAllowed(true) : e;
    }
    boolean isLoopback = addresses.stream().allMatch(InetAddress::isLoopbackAddress);
    if ((isLoopback && allowsLoopback && !isRestricted)
        || (endpoint.isTls() && addresses.stream().allMatch(EndpointPolicy::isPublic))) {
      return addresses;
    }
    throw notAllowed(isRestricted);
  }

  private static IOException notAllowed(boolean isRestricted) {
    return new IOException(
        "an endpoint must use https and resolve to a public address, unless its host is listed in"
            + " the "
            + (isRestricted
                ? "restricted_webhook_hosts setting; for an endpoint of their own, an operator can"
                    + " set restricted to false"
                : "webhook_hosts setting"));
  }

  private static boolean isPublic(InetAddress address) {
    byte[] bytes = address.getAddress();
    for (String network : NON_PUBLIC_NETWORKS.strip().split("\\s", -1)) {
      String[] parts = network.split("/", 2);
      byte[] base = InetAddress.ofLiteral(parts[0]).getAddress();
      int hostBits = 8 * base.length - Integer.parseInt(parts[1]);
      if (base.length == bytes.length
          && new BigInteger(1, base).xor(new BigInteger(1, bytes)).bitLength() <= hostBits) {
        return false;
      }
    }
    return true;
  }
}
