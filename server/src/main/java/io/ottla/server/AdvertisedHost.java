package io.ottla.server;

import io.ottla.security.tls.HostNames;
import java.io.IOException;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;

/**
 * Chooses the host to advertise to Kafka clients. After bootstrapping, clients connect to that host
 * and verify it against the server's certificate. Immutable.
 *
 * @param bindHost the address on which the server listens
 * @param peerHost the host at which other nodes reach this one; empty in a single-node deployment
 * @param certificateNames the names in the server's certificate; empty without TLS
 */
record AdvertisedHost(
    String bindHost, Optional<String> peerHost, Optional<HostNames> certificateNames) {

  /** Returns the host to advertise if {@code kafka.advertised} is not set. */
  String choose() throws IOException {
    boolean isWildcardBind = InetAddress.getByName(bindHost).isAnyLocalAddress();
    if (peerHost.isPresent()) {
      // Nodes may share a certificate, so its first name may be that of another node.
      return isWildcardBind ? peerHost.get() : bindHost;
    }
    List<String> names =
        certificateNames.map(HostNames::all).orElse(List.of()).stream()
            .filter(name -> !name.startsWith("*"))
            .toList();
    Optional<String> preferredName =
        names.stream()
            .filter(name -> HostNames.isLoopback(name) == HostNames.isLoopback(bindHost))
            .findFirst();
    if (!isWildcardBind) {
      return isCovered(bindHost) ? bindHost : preferredName.orElse(bindHost);
    }
    return names.isEmpty()
        ? HostNames.localAddresses().stream().findFirst().orElse("127.0.0.1")
        : preferredName.orElse(names.getFirst());
  }

  /** Returns a warning if the certificate is not valid for the advertised host. */
  Optional<String> certificateWarning(String host) {
    return isCovered(host)
        ? Optional.empty()
        : Optional.of(
            ("Kafka clients will fail the TLS handshake: the advertised host is %s, but the"
                    + " certificate covers only %s. Set kafka.advertised to a name that it"
                    + " covers, or create a certificate with --host %1$s")
                .formatted(host, certificateNames.orElseThrow().all()));
  }

  private boolean isCovered(String host) {
    return certificateNames.map(names -> names.covers(host)).orElse(true);
  }
}
