package io.ottla.server.config;

import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.node.membership.Membership;
import io.ottla.cluster.node.membership.NodeConfig;
import io.ottla.cluster.serving.listener.AdvertisedAddress;
import io.ottla.cluster.serving.listener.ExtraListener;
import io.ottla.cluster.serving.listener.KafkaPorts;
import io.ottla.content.filter.Filter;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.authorization.Grant;
import io.ottla.security.oidc.ProviderConfig;
import io.ottla.storage.bucket.BucketUrl;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.IntStream;

/** Validates settings against each other and against the local machine. Stateless. */
final class ConfigurationValidator {
  private ConfigurationValidator() {}

  /** Returns the errors in a configuration whose individual values are all well-formed. */
  static List<String> validate(Configuration configuration) {
    List<String> errors = new ArrayList<>();
    checkHost(configuration, errors);
    checkTls(configuration, errors);
    checkIdentityProviders(configuration, errors);
    checkRequires(configuration, Settings.OIDC_CONSOLE_CLIENT_ID, Settings.OIDC_ISSUER, errors);
    checkRequires(configuration, Settings.OIDC_CA, Settings.OIDC_ISSUER, errors);
    checkRequires(configuration, Settings.OIDC_OTHER_ISSUERS, Settings.OIDC_ISSUER, errors);
    checkRequires(configuration, Settings.OIDC_RATE_LIMITS, Settings.OIDC_ISSUER, errors);
    checkFilters(configuration, errors);
    checkPeers(configuration, errors);
    checkAdvertised(configuration, errors);
    checkExtraListeners(configuration, errors);
    if (configuration.get(Settings.DEV) && configuration.find(Settings.PEER).isPresent()) {
      errors.add(
          configuration.errorMessage(
              Settings.DEV, "runs a single server, so peer must not be set"));
    }
    if (configuration.get(Settings.DISABLE_AUTHENTICATION) && configuration.hasAuthentication()) {
      errors.add(
          configuration.errorMessage(
              Settings.DISABLE_AUTHENTICATION,
              "cannot be combined with token_file, oidc.issuer or tls.client_ca"));
    }
    checkDataDirectories(configuration, errors);
    checkBucket(configuration, errors);
    return errors;
  }

  /** Requires TLS and authentication on a non-loopback address, unless {@code insecure} is set. */
  private static void checkHost(Configuration configuration, List<String> errors) {
    String host = configuration.get(Settings.HOST);
    try {
      List<String> missing = missingSecurityFlags(configuration);
      if (!InetAddress.getByName(host).isLoopbackAddress()
          && !missing.isEmpty()
          && !configuration.get(Settings.INSECURE)) {
        errors.add(
            configuration.errorMessage(
                Settings.HOST,
                host
                    + " is reachable from other machines, so "
                    + String.join(" and ", missing)
                    + " must be set (see docs/operations/security.md). Alternatively, use"
                    + " 127.0.0.1"));
      }
    } catch (UnknownHostException e) {
      errors.add(configuration.errorMessage(Settings.HOST, host + " cannot be resolved"));
    }
  }

  private static List<String> missingSecurityFlags(Configuration configuration) {
    List<String> missing = new ArrayList<>();
    if (configuration.find(Settings.TLS_CERT).isEmpty()) {
      missing.add(Settings.TLS_CERT.flag() + " with " + Settings.TLS_KEY.flag());
    }
    if (!configuration.hasAuthentication()) {
      missing.add(
          "%s (or %s, or %s)"
              .formatted(
                  Settings.TOKEN_FILE.flag(),
                  Settings.OIDC_ISSUER.flag(),
                  Settings.TLS_CLIENT_CA.flag()));
    }
    return missing;
  }

  /**
   * Checks that the multi-node settings are complete, and that a non-loopback peer address uses TLS
   * so that nodes cannot be impersonated.
   */
  private static void checkPeers(Configuration configuration, List<String> errors) {
    checkRequires(configuration, Settings.PEER, Settings.JOIN, errors);
    checkRequires(configuration, Settings.JOIN, Settings.PEER, errors);
    checkRequires(configuration, Settings.PEER_TLS, Settings.PEER, errors);
    checkRequires(configuration, Settings.PEER_LISTEN, Settings.PEER, errors);
    Optional<String> peerAddress = configuration.find(Settings.PEER);
    List<String> joinAddresses = configuration.find(Settings.JOIN).orElse(List.of());
    if (peerAddress.isEmpty() || joinAddresses.isEmpty()) {
      return;
    }
    boolean hasListenAddress = configuration.find(Settings.PEER_LISTEN).isPresent();
    Setting<String> listenSetting = hasListenAddress ? Settings.PEER_LISTEN : Settings.PEER;
    try {
      List<String> joinHosts = joinAddresses.stream().map(ConfigurationValidator::hostOf).toList();
      var _ = hostOf(peerAddress.get());
      String host = hostOf(configuration.get(listenSetting));
      boolean isLoopback = InetAddress.getByName(host).isLoopbackAddress();
      if (!isLoopback
          && configuration.find(Settings.PEER_TLS).isEmpty()
          && !configuration.get(Settings.INSECURE)) {
        errors.add(
            configuration.errorMessage(
                listenSetting,
                host
                    + " is reachable from other machines, so "
                    + Settings.PEER_TLS.flag()
                    + " must be set (see docs/operations/machines.md)"));
      }
      // Debian maps a machine's own name to 127.0.1.1.
      if (isLoopback
          && !hasListenAddress
          && !joinHosts.stream().allMatch(ConfigurationValidator::resolvesToLoopback)) {
        errors.add(
            configuration.errorMessage(
                Settings.PEER,
                ("%s is a loopback address on this machine, so the other nodes could not connect."
                        + " Use an address that they reach, or add %s 0.0.0.0:%d")
                    .formatted(
                        host,
                        Settings.PEER_LISTEN.flag(),
                        NodeConfig.parseAddress(peerAddress.get()).getPort())));
      }
    } catch (IllegalArgumentException | UnknownHostException e) {
      errors.add(configuration.errorMessage(listenSetting, e.getMessage()));
    }

    if (joinAddresses.size() > Membership.MAX_NODES) {
      errors.add(
          configuration.errorMessage(
              Settings.JOIN,
              "lists %d nodes, but at most %d are supported"
                  .formatted(joinAddresses.size(), Membership.MAX_NODES)));
    }
  }

  private static String hostOf(String address) {
    return NodeConfig.parseAddress(address).getHostString();
  }

  private static boolean resolvesToLoopback(String host) {
    try {
      return InetAddress.getByName(host).isLoopbackAddress();
    } catch (UnknownHostException e) {
      return false; // a machine that has not started yet
    }
  }

  /**
   * Checks that the certificate and key are set together, and that the client certificate settings
   * have their prerequisites.
   */
  private static void checkTls(Configuration configuration, List<String> errors) {
    boolean hasCertificate = configuration.find(Settings.TLS_CERT).isPresent();
    boolean hasKey = configuration.find(Settings.TLS_KEY).isPresent();
    if (hasCertificate != hasKey) {
      Setting<?> configured = hasKey ? Settings.TLS_KEY : Settings.TLS_CERT;
      Setting<?> missing = hasKey ? Settings.TLS_CERT : Settings.TLS_KEY;
      errors.add(
          configuration.errorMessage(configured, "requires " + missing.key() + " to be set"));
    }
    checkRequires(configuration, Settings.TLS_CLIENT_CA, Settings.TLS_CERT, errors);
    checkRequires(configuration, Settings.TLS_CLIENT_PERMISSIONS, Settings.TLS_CLIENT_CA, errors);
    checkRequires(configuration, Settings.TLS_CLIENT_RATE_LIMITS, Settings.TLS_CLIENT_CA, errors);
  }

  private static void checkIdentityProviders(Configuration configuration, List<String> errors) {
    Set<String> issuers = new HashSet<>();
    for (Configuration provider : configuration.identityProviders()) {
      checkIdentityKeys(provider, errors);
      checkRequires(
          provider, Settings.OIDC_CONSOLE_AUDIENCE, Settings.OIDC_CONSOLE_CLIENT_ID, errors);
      if (!issuers.add(provider.get(Settings.OIDC_ISSUER))) {
        errors.add(provider.errorMessage(Settings.OIDC_ISSUER, "is already configured"));
      }
    }
  }

  /** Checks that nobody on the network can replace the keys that verify JWTs. */
  private static void checkIdentityKeys(Configuration configuration, List<String> errors) {
    Setting<String> source =
        configuration.find(Settings.OIDC_KEYS).isPresent()
            ? Settings.OIDC_KEYS
            : Settings.OIDC_ISSUER;
    if (!configuration.find(source).map(ProviderConfig::isSecureSource).orElse(true)) {
      errors.add(
          configuration.errorMessage(
              source,
              "must use https or a loopback address, because the provider's keys are loaded from"
                  + " it. Alternatively, set oidc.keys to a file"));
    }
  }

  /**
   * Checks that each advertised port maps to one broker of the cluster that uses the default Kafka
   * ports.
   */
  private static void checkAdvertised(Configuration configuration, List<String> errors) {
    List<AdvertisedAddress> addresses =
        configuration.find(Settings.KAFKA_ADVERTISED).orElse(List.of());
    List<AdvertisedAddress> withPorts =
        addresses.stream().filter(address -> address.port().isPresent()).toList();
    if (!withPorts.isEmpty() && configuration.get(Settings.KAFKA_PORT).isEmpty()) {
      errors.add(
          configuration.errorMessage(
              Settings.KAFKA_ADVERTISED, "specifies a port, but kafka.port is off"));
    }
    if (!withPorts.isEmpty()
        && configuration.get(Settings.KAFKA_PORT).equals(OptionalInt.of(KafkaPorts.ANY))) {
      errors.add(
          configuration.errorMessage(
              Settings.KAFKA_ADVERTISED, "specifies a port, but kafka.port is 0"));
    }
    if (Set.copyOf(withPorts).size() < withPorts.size()) {
      errors.add(
          configuration.errorMessage(
              Settings.KAFKA_ADVERTISED,
              "contains a duplicate address; to use one address for all brokers, list it once"));
    }
    if (addresses.size() > 1 && configuration.find(Settings.PEER).isPresent()) {
      errors.add(
          configuration.errorMessage(
              Settings.KAFKA_ADVERTISED,
              "must list only this node's address in a multi-node deployment"));
    }
  }

  /** Checks that the listeners leave each other enough ports for a cluster with three brokers. */
  private static void checkExtraListeners(Configuration configuration, List<String> errors) {
    List<ExtraListener> listeners =
        configuration.find(Settings.KAFKA_EXTRA_LISTENERS).orElse(List.of());
    OptionalInt kafkaPort = configuration.get(Settings.KAFKA_PORT);
    if (!listeners.isEmpty() && kafkaPort.isEmpty()) {
      errors.add(
          configuration.errorMessage(
              Settings.KAFKA_EXTRA_LISTENERS, "is set, but kafka.port is off"));
    }
    List<AdvertisedAddress> advertised =
        configuration.find(Settings.KAFKA_ADVERTISED).orElse(List.of());
    boolean usesSinglePort = advertised.size() == 1 && advertised.getFirst().port().isPresent();
    int portsPerListener = usesSinglePort ? 1 : ClusterLayout.CELL_BROKERS;
    int[] firstPorts =
        IntStream.concat(kafkaPort.stream(), listeners.stream().mapToInt(ExtraListener::firstPort))
            .sorted()
            .toArray();
    for (int i = 1; i < firstPorts.length; i++) {
      if (firstPorts[i] - firstPorts[i - 1] < portsPerListener) {
        errors.add(
            configuration.errorMessage(
                Settings.KAFKA_EXTRA_LISTENERS,
                "has overlapping listeners at %s and %s; each needs one port per broker"
                    .formatted(firstPorts[i - 1], firstPorts[i])));
      }
    }
  }

  /** Checks that the named filters compile, and that the configured grants refer only to them. */
  private static void checkFilters(Configuration configuration, List<String> errors) {
    Map<String, String> filters = configuration.find(Settings.FILTERS).orElse(Map.of());
    filters.forEach((name, text) -> {
      if (!Grant.isFilterName(name)) {
        errors.add(
            configuration.errorMessage(
                Settings.FILTERS,
                "has a name that is not 1 to 64 letters, digits, _ and -: " + name));
      } else {
        try {
          Filter.compileForGrant(text);
        } catch (ServiceException e) {
          errors.add(
              configuration.errorMessage(
                  Settings.FILTERS, "entry " + name + ": " + e.getMessage()));
        }
      }
    });
    checkFilterNames(configuration, filters.keySet(), errors);
    configuration.identityProviders().stream()
        .skip(1)
        .forEach(provider -> checkFilterNames(provider, filters.keySet(), errors));
  }

  private static void checkFilterNames(
      Configuration configuration, Set<String> filters, List<String> errors) {
    for (var setting : List.of(Settings.OIDC_PERMISSIONS, Settings.TLS_CLIENT_PERMISSIONS)) {
      configuration.find(setting).orElse(Map.of()).values().stream()
          .flatMap(permissions -> permissions.filterNames().stream())
          .filter(name -> !filters.contains(name))
          .distinct()
          .forEach(name ->
              errors.add(
                  configuration.errorMessage(
                      setting, "uses filter " + name + ", which is not in filters")));
    }
  }

  /**
   * Checks that no setting suggests a backup that does not exist, and that a directory is not lost
   * together with the data.
   */
  private static void checkBucket(Configuration configuration, List<String> errors) {
    for (Setting<?> setting :
        List.of(
            Settings.BACKUP_INTERVAL,
            Settings.BACKUP_RETENTION,
            Settings.BACKUP_SCRUB_INTERVAL,
            Settings.TIERING_LOCAL_RETENTION,
            Settings.TIERING_CACHE)) {
      if (!hasDefaultValue(configuration, setting) && configuration.bucket().isEmpty()) {
        errors.add(configuration.errorMessage(setting, "requires bucket to be set to a location"));
      }
    }
    if (configuration.bucket().orElse(null) instanceof BucketUrl.Directory(Path bucket)) {
      if (Files.isRegularFile(bucket)) {
        errors.add(
            configuration.errorMessage(Settings.BUCKET, bucket + " is a file, not a directory"));
      }
      if (configuration.get(Settings.DATA_DIR).stream()
          .anyMatch(data -> bucket.startsWith(data) || data.startsWith(bucket))) {
        errors.add(
            configuration.errorMessage(
                Settings.BUCKET,
                bucket + " overlaps the data directory; use a directory on another disk"));
      }
    }
  }

  private static <T> boolean hasDefaultValue(Configuration configuration, Setting<T> setting) {
    return setting
        .type()
        .format(configuration.get(setting))
        .equals(setting.defaultText().stream().toList());
  }

  private static void checkRequires(
      Configuration configuration, Setting<?> setting, Setting<?> required, List<String> errors) {
    if (configuration.find(setting).isPresent() && configuration.find(required).isEmpty()) {
      errors.add(configuration.errorMessage(setting, "requires " + required.key() + " to be set"));
    }
  }

  private static void checkDataDirectories(Configuration configuration, List<String> errors) {
    List<Path> directories = configuration.get(Settings.DATA_DIR);
    for (int i = 0; i < directories.size(); i++) {
      Path directory = directories.get(i);
      if (Files.isRegularFile(directory)) {
        errors.add(
            configuration.errorMessage(
                Settings.DATA_DIR, directory + " is a file, not a directory"));
      }
      for (int j = 0; j < directories.size(); j++) {
        if (i != j && directory.startsWith(directories.get(j))) {
          errors.add(
              configuration.errorMessage(
                  Settings.DATA_DIR,
                  directory
                      + " is the same as or inside "
                      + directories.get(j)
                      + "; brokers would share a disk"));
        }
      }
    }
  }
}
