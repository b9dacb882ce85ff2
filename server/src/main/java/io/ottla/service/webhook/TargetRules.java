package io.ottla.service.webhook;

import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.List;

/**
 * The addresses to which webhooks may send, against server-side request forgery. Immutable.
 *
 * @param allowsLoopback whether the server itself listens on loopback only
 * @param hosts hosts that may have any address, and need no TLS
 */
public record TargetRules(boolean allowsLoopback, List<String> hosts, Resolver resolver) {
  /**
   * The networks of IANA's special-purpose registries, and Azure's host. IPv6 is public in
   * 2000::/3.
   */
  private static final String NOT_PUBLIC =
      """
      0.0.0.0/8 10.0.0.0/8 100.64.0.0/10 127.0.0.0/8 168.63.129.16/32 169.254.0.0/16 172.16.0.0/12
      192.0.0.0/24 192.0.2.0/24 192.88.99.0/24 192.168.0.0/16 198.18.0.0/15 198.51.100.0/24
      203.0.113.0/24 224.0.0.0/3 ::/3 4000::/2 8000::/1 2001::/23 2001:db8::/32 2002::/16 3fff::/20
      """;

  private static final int MAX_URL_CHARS = 2000;

  /** Looks up the addresses of a host. */
  public interface Resolver {
    InetAddress[] addresses(String host) throws IOException;
  }

  public TargetRules(boolean allowsLoopback, List<String> hosts) {
    this(allowsLoopback, hosts, InetAddress::getAllByName);
  }

  /**
   * Returns the addresses to connect to. Nobody may look the host up again, as its answer can
   * change.
   */
  public List<InetAddress> check(String text) throws IOException {
    URI url = parse(text);
    List<InetAddress> addresses = List.of(resolver.addresses(url.getHost()));
    if (hosts.stream().anyMatch(url.getHost()::equalsIgnoreCase)
        || (allowsLoopback && addresses.stream().allMatch(InetAddress::isLoopbackAddress))
        || (url.getScheme().equals("https")
            && addresses.stream().allMatch(TargetRules::isPublic))) {
      return addresses;
    }
    throw new IOException(
        "a target needs https and a public address, unless the setting webhook_hosts lists it");
  }

  private static URI parse(String text) throws IOException {
    String rule = "a target looks like https://HOST/PATH, in ASCII, without a user or a fragment";
    try {
      URI url = new URI(text);
      if (text.length() > MAX_URL_CHARS
          || !text.matches("https?://[!-~&&[^#]]+")
          || url.getHost() == null
          || url.getRawUserInfo() != null
          || url.getPort() > 65_535) {
        throw new IOException(rule);
      }
      return url;
    } catch (URISyntaxException e) {
      throw new IOException(rule, e);
    }
  }

  private static boolean isPublic(InetAddress address) {
    byte[] bytes = address.getAddress();
    for (String network : NOT_PUBLIC.strip().split("\\s", -1)) {
      String[] parts = network.split("/", 2);
      byte[] base = InetAddress.ofLiteral(parts[0]).getAddress();
      int freeBits = 8 * base.length - Integer.parseInt(parts[1]);
      if (base.length == bytes.length
          && new BigInteger(1, base).xor(new BigInteger(1, bytes)).bitLength() <= freeBits) {
        return false;
      }
    }
    return true;
  }
}
