package io.ottla.security.tls;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.UnknownHostException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The DNS names and IP addresses for which a server certificate is valid. Immutable.
 *
 * @param all the names and addresses in certificate order; a DNS name may start with the wildcard
 *     {@code *.}
 */
public record HostNames(List<String> all) {
  /** The tags of {@code dNSName} and {@code iPAddress} in RFC 5280, 4.2.1.6. */
  private static final List<Integer> HOST_NAME_TAGS = List.of(2, 7);

  private static final Pattern DNS_NAME = Pattern.compile("\\p{Alnum}[\\p{Alnum}.-]*");

  /**
   * Returns a certificate's subject alternative names. The common name is ignored (RFC 9525).
   *
   * @throws IOException if the names cannot be decoded
   */
  public static HostNames of(X509Certificate certificate) throws IOException {
    try {
      return new HostNames(
          Optional.ofNullable(certificate.getSubjectAlternativeNames()).stream()
              .flatMap(Collection::stream)
              .filter(name -> HOST_NAME_TAGS.contains((Integer) name.get(0)))
              .map(name -> (String) name.get(1))
              .toList());
    } catch (CertificateParsingException e) {
      throw new IOException(
          "cannot parse the certificate's subject alternative names: " + e.getMessage(), e);
    }
  }

  /** Returns this machine's host name, then its IPv4 addresses, and then the loopback names. */
  public static HostNames ofLocalHost() throws IOException {
    List<String> names = new ArrayList<>();
    try {
      String name = InetAddress.getLocalHost().getHostName();
      if (DNS_NAME.matcher(name).matches() && !isLoopback(name)) {
        names.add(name);
      }
    } catch (UnknownHostException e) {
      // A name that this machine cannot resolve is of no use to clients.
    }
    names.addAll(localAddresses());
    names.addAll(List.of("localhost", "127.0.0.1", "::1"));
    return new HostNames(List.copyOf(names));
  }

  /** Returns this machine's IPv4 addresses, except for loopback. */
  public static List<String> localAddresses() throws IOException {
    return NetworkInterface.networkInterfaces()
        .flatMap(NetworkInterface::inetAddresses)
        .filter(address -> address instanceof Inet4Address && !address.isLoopbackAddress())
        .map(InetAddress::getHostAddress)
        .toList();
  }

  /** Returns whether a host is {@code localhost} or a loopback address. Performs no DNS lookup. */
  public static boolean isLoopback(String host) {
    return host.equalsIgnoreCase("localhost")
        || parseIpLiteral(host).filter(InetAddress::isLoopbackAddress).isPresent();
  }

  /**
   * Returns whether a host passes hostname verification against these names (RFC 9525, section 6).
   */
  public boolean covers(String host) {
    Optional<InetAddress> address = parseIpLiteral(host);
    if (address.isPresent()) {
      return all.stream().map(HostNames::parseIpLiteral).anyMatch(address::equals);
    }
    String wildcard = host.replaceFirst("^[^.]+\\.", "*.");
    return all.stream()
        .anyMatch(name -> name.equalsIgnoreCase(host) || name.equalsIgnoreCase(wildcard));
  }

  /** Parses a literal IP address, or returns empty for a DNS name. */
  static Optional<InetAddress> parseIpLiteral(String host) {
    try {
      return Optional.of(InetAddress.ofLiteral(host));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }
}
