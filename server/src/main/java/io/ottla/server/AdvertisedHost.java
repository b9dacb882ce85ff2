package io.ottla.server;

import io.ottla.security.tls.HostNames;
import java.io.IOException;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;

/**
 * Chooses the host to which Kafka's clients are sent. After their first request, they connect to
 * that host and compare it with the certificate. Immutable.
 *
 * @param listening the address on which the server listens
 * @param peer the host at which other nodes reach this one; empty on a single server
 * @param certified the names of the server's certificate; empty without TLS
 */
record AdvertisedHost(String listening, Optional<String> peer, Optional<HostNames> certified) {

  /** Returns the host for a server without the setting {@code kafka_advertised}. */
  String choose() throws IOException {
    boolean listensOnAll = InetAddress.getByName(listening).isAnyLocalAddress();
    if (peer.isPresent()) {
      // Nodes may share a certificate, so its first name may be that of another node.
      return listensOnAll ? peer.get() : listening;
    }
    List<String> names =
        certified.map(HostNames::all).orElse(List.of()).stream()
            .filter(name -> !name.startsWith("*"))
            .toList();
    Optional<String> first =
        names.stream()
            .filter(name -> HostNames.isLoopback(name) == HostNames.isLoopback(listening))
            .findFirst();
    if (!listensOnAll) {
      return isCovered(listening) ? listening : first.orElse(listening);
    }
    return names.isEmpty()
        ? HostNames.localAddresses().stream().findFirst().orElse("127.0.0.1")
        : first.orElse(names.getFirst());
  }

  /** Returns a warning if the certificate does not cover a host to which clients are sent. */
  Optional<String> warning(String host) {
    return isCovered(host)
        ? Optional.empty()
        : Optional.of(
            ("Kafka's clients will fail the TLS handshake: they are sent to %s, but the certificate"
                    + " covers only %s. Set kafka_advertised to a name that it covers, or make a"
                    + " certificate with --host %1$s")
                .formatted(host, certified.orElseThrow().all()));
  }

  private boolean isCovered(String host) {
    return certified.map(names -> names.covers(host)).orElse(true);
  }
}
