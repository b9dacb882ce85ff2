package io.ottla.server.config;

import io.ottla.cluster.listener.AdvertisedAddress;
import io.ottla.cluster.membership.Membership;
import io.ottla.cluster.membership.NodeConfig;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The checks of settings against each other, and against this machine. Stateless. */
final class Consistency {
  private Consistency() {}

  /** Returns what is wrong with settings that all have the right type. */
  static List<String> mistakesIn(Configuration configuration) {
    List<String> mistakes = new ArrayList<>();
    checkHost(configuration, mistakes);
    checkTls(configuration, mistakes);
    checkPeers(configuration, mistakes);
    checkAdvertised(configuration, mistakes);
    checkDataDirectories(configuration, mistakes);
    return mistakes;
  }

  /**
   * Checks that strangers can do nothing: beyond this machine, TLS and authentication are needed.
   */
  private static void checkHost(Configuration configuration, List<String> mistakes) {
    String host = configuration.get(Settings.HOST);
    try {
      List<String> missing = missingProtection(configuration);
      if (!InetAddress.getByName(host).isLoopbackAddress()
          && !missing.isEmpty()
          && !configuration.get(Settings.INSECURE)) {
        mistakes.add(
            configuration.mistake(
                Settings.HOST,
                host
                    + " can be reached from other machines, so "
                    + String.join(" and ", missing)
                    + " must be set; docs/security.md shows how. Or use 127.0.0.1"));
      }
    } catch (UnknownHostException e) {
      mistakes.add(configuration.mistake(Settings.HOST, host + " is not an address that is known"));
    }
  }

  private static List<String> missingProtection(Configuration configuration) {
    List<String> missing = new ArrayList<>();
    if (configuration.find(Settings.TLS_CERT).isEmpty()) {
      missing.add(Settings.TLS_CERT.flag() + " with " + Settings.TLS_KEY.flag());
    }
    if (configuration.find(Settings.TOKENS).isEmpty()
        && configuration.find(Settings.OIDC_ISSUER).isEmpty()
        && configuration.find(Settings.TLS_CLIENT_CA).isEmpty()) {
      missing.add(
          "%s (or %s, or %s)"
              .formatted(
                  Settings.TOKENS.flag(),
                  Settings.OIDC_ISSUER.flag(),
                  Settings.TLS_CLIENT_CA.flag()));
    }
    return missing;
  }

  /** Checks that a node knows the others, and that strangers cannot pretend to be one of them. */
  private static void checkPeers(Configuration configuration, List<String> mistakes) {
    checkNeeds(configuration, Settings.PEER, Settings.JOIN, mistakes);
    checkNeeds(configuration, Settings.JOIN, Settings.PEER, mistakes);
    checkNeeds(configuration, Settings.PEER_TLS, Settings.PEER, mistakes);
    Optional<String> own = configuration.find(Settings.PEER);
    List<String> all = configuration.find(Settings.JOIN).orElse(List.of());
    if (own.isEmpty() || all.isEmpty()) {
      return;
    }
    try {
      all.forEach(NodeConfig::parseAddress);
      String host = NodeConfig.parseAddress(own.get()).getHostString();
      if (configuration.find(Settings.PEER_TLS).isEmpty()
          && !configuration.get(Settings.INSECURE)
          && !InetAddress.getByName(host).isLoopbackAddress()) {
        mistakes.add(
            configuration.mistake(
                Settings.PEER,
                host
                    + " can be reached from other machines, so "
                    + Settings.PEER_TLS.flag()
                    + " must be set; docs/machines.md shows how"));
      }
    } catch (IllegalArgumentException | UnknownHostException e) {
      mistakes.add(configuration.mistake(Settings.PEER, e.getMessage()));
    }

    if (all.size() > Membership.MAX_NODES) {
      mistakes.add(
          configuration.mistake(
              Settings.JOIN,
              "has %d nodes, and at most %d work together"
                  .formatted(all.size(), Membership.MAX_NODES)));
    }
  }

  /** Checks that the certificate and its key come together, and before anything of clients. */
  private static void checkTls(Configuration configuration, List<String> mistakes) {
    boolean hasCertificate = configuration.find(Settings.TLS_CERT).isPresent();
    boolean hasKey = configuration.find(Settings.TLS_KEY).isPresent();
    if (hasCertificate != hasKey) {
      Setting<?> alone = hasKey ? Settings.TLS_KEY : Settings.TLS_CERT;
      Setting<?> missing = hasKey ? Settings.TLS_CERT : Settings.TLS_KEY;
      mistakes.add(configuration.mistake(alone, "needs " + missing.key() + " beside it"));
    }
    checkNeeds(configuration, Settings.TLS_CLIENT_CA, Settings.TLS_CERT, mistakes);
    checkNeeds(configuration, Settings.TLS_CLIENT_RIGHTS, Settings.TLS_CLIENT_CA, mistakes);
  }

  /** Checks that each advertised port leads to one broker, of the cluster with the usual ports. */
  private static void checkAdvertised(Configuration configuration, List<String> mistakes) {
    List<AdvertisedAddress> all = configuration.find(Settings.KAFKA_ADVERTISED).orElse(List.of());
    List<AdvertisedAddress> withPorts =
        all.stream().filter(each -> each.port().isPresent()).toList();
    if (!withPorts.isEmpty() && configuration.get(Settings.KAFKA_PORT).isEmpty()) {
      mistakes.add(
          configuration.mistake(Settings.KAFKA_ADVERTISED, "has a port, but kafka_port is off"));
    }
    if (Set.copyOf(withPorts).size() < withPorts.size()) {
      mistakes.add(
          configuration.mistake(
              Settings.KAFKA_ADVERTISED,
              "has an address twice; name it once, and it serves all brokers"));
    }
    if (all.size() > 1 && configuration.find(Settings.PEER).isPresent()) {
      mistakes.add(
          configuration.mistake(
              Settings.KAFKA_ADVERTISED, "must name this node only, which has one broker"));
    }
  }

  private static void checkNeeds(
      Configuration configuration, Setting<?> setting, Setting<?> needed, List<String> mistakes) {
    if (configuration.find(setting).isPresent() && configuration.find(needed).isEmpty()) {
      mistakes.add(configuration.mistake(setting, "needs " + needed.key() + " beside it"));
    }
  }

  private static void checkDataDirectories(Configuration configuration, List<String> mistakes) {
    List<Path> directories = configuration.get(Settings.DATA_DIR);
    for (int i = 0; i < directories.size(); i++) {
      Path directory = directories.get(i);
      if (Files.isRegularFile(directory)) {
        mistakes.add(
            configuration.mistake(Settings.DATA_DIR, directory + " is a file, not a directory"));
      }
      for (int j = 0; j < directories.size(); j++) {
        if (i != j && directory.startsWith(directories.get(j))) {
          mistakes.add(
              configuration.mistake(
                  Settings.DATA_DIR,
                  directory
                      + " is "
                      + directories.get(j)
                      + " or lies in it; brokers would share a disk"));
        }
      }
    }
  }
}
