package io.ottla.server;

import io.ottla.cluster.node.membership.NodeConfig;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.cluster.serving.listener.AdvertisedAddress;
import io.ottla.cluster.serving.listener.ExtraListener;
import io.ottla.cluster.serving.listener.KafkaAddress;
import io.ottla.http.server.HttpServer;
import io.ottla.kafka.server.BrokerPorts;
import io.ottla.kafka.server.KafkaServer;
import io.ottla.security.tls.TlsIdentity;
import io.ottla.server.config.Configuration;
import io.ottla.server.config.Settings;
import io.ottla.service.Services;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Configures and runs the Kafka protocol server and its listeners. Not thread-safe.
 *
 * <p>The Kafka message classes are slow to load, so the server is created lazily when the first
 * port is opened.
 */
final class KafkaServerSetup implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(KafkaServerSetup.class);

  private static final Duration SHARE_DRAIN_TIMEOUT = Duration.ofSeconds(5);

  private final Deployment deployment;
  private final Supplier<KafkaServer> serverFactory;
  private final BrokerPorts ports;

  /** The Kafka server; null until the first port is opened. */
  private volatile @Nullable KafkaServer server;

  private KafkaServerSetup(Deployment deployment, Supplier<KafkaServer> serverFactory) {
    this.deployment = deployment;
    this.serverFactory = serverFactory;
    this.ports = BrokerPorts.start(deployment, (broker, port) -> server().listen(broker, port));
  }

  /** Returns the server, which the first call starts. Never called concurrently. */
  private KafkaServer server() {
    KafkaServer current = server;
    if (current == null) {
      current = serverFactory.get();
      server = current;
    }
    return current;
  }

  /**
   * Opens the ports of all running brokers. The ports of other brokers are opened when they start.
   */
  static KafkaServerSetup start(
      KafkaServer.Config config,
      Deployment deployment,
      Services services,
      boolean autoCreateTopics) {
    return new KafkaServerSetup(
        deployment, () -> KafkaServer.start(config, services, autoCreateTopics));
  }

  /**
   * Returns the configuration of a Kafka server that shares authentication, TLS, request memory and
   * the audit log with the HTTP server.
   */
  static KafkaServer.Config config(
      String host, HttpServer http, SecuritySetup securitySetup, int maxConnections) {
    return new KafkaServer.Config(
        host,
        http.url(),
        securitySetup.security().authenticators(),
        securitySetup.security().tls(),
        maxConnections,
        http.requestPool(),
        KafkaServer.Timeouts.DEFAULT,
        securitySetup.security().auditLog());
  }

  /**
   * Returns the bind address and the advertised addresses for Kafka clients. Logs a warning if the
   * certificate does not cover an advertised host.
   */
  static KafkaAddress address(Configuration configuration, Optional<TlsIdentity> tls)
      throws IOException {
    String host = configuration.get(Settings.HOST);
    OptionalInt defaultPort = configuration.get(Settings.KAFKA_PORT);
    AdvertisedHost hostSelector =
        new AdvertisedHost(
            host,
            configuration
                .find(Settings.PEER)
                .map(peer -> NodeConfig.parseAddress(peer).getHostString()),
            tls.isPresent() ? Optional.of(tls.get().names()) : Optional.empty());
    Optional<List<AdvertisedAddress>> configured = configuration.find(Settings.KAFKA_ADVERTISED);
    List<AdvertisedAddress> advertised =
        configured.isPresent()
            ? configured.get()
            : List.of(new AdvertisedAddress(hostSelector.choose(), OptionalInt.empty()));
    List<ExtraListener> extraListeners =
        configuration.find(Settings.KAFKA_EXTRA_LISTENERS).orElse(List.of());
    extraListeners.stream()
        .flatMap(listener -> hostSelector.certificateWarning(listener.advertised().host()).stream())
        .forEach(warning -> LOG.warn("{}", warning));
    if (defaultPort.isPresent()) {
      for (String advertisedHost :
          advertised.stream().map(AdvertisedAddress::host).distinct().toList()) {
        Optional<String> warning = hostSelector.certificateWarning(advertisedHost);
        if (warning.isPresent()) {
          LOG.warn("{}", warning.get());
        } else if (configured.isEmpty() && !advertisedHost.equals(host)) {
          LOG.info(
              "advertising host {} to Kafka clients; set kafka.advertised to override it",
              advertisedHost);
        }
      }
    }
    return new KafkaAddress(host, advertised, defaultPort, extraListeners);
  }

  /** Describes where Kafka clients can connect, or why they cannot. Never empty. */
  List<String> describeEndpoints() {
    if (deployment.onlineClusters().isEmpty()) {
      return List.of("Kafka: no cluster yet");
    }
    ports.reconcile();
    List<String> endpoints = new ArrayList<>();
    for (Cluster cluster : deployment.onlineClusters()) {
      cluster
          .locator()
          .ports()
          .bindError()
          .or(cluster.locator()::localKafkaAddress)
          .ifPresent(text -> endpoints.add("Kafka: " + text + " for cluster " + cluster.name()));
    }
    return endpoints.isEmpty() ? List.of("Kafka: off") : endpoints;
  }

  /** Blocks for up to five seconds, until share consumers have acknowledged their records. */
  void drainShareSessions() {
    Optional.ofNullable(server)
        .ifPresent(started -> started.drainShareSessions(SHARE_DRAIN_TIMEOUT));
  }

  @Override
  public void close() {
    ports.close();
    KafkaServer current = server;
    if (current != null) {
      current.close();
    }
  }
}
