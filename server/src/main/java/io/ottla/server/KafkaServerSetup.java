package io.ottla.server;

import io.ottla.cluster.api.BrokerEndpoint;
import io.ottla.cluster.listener.AdvertisedAddress;
import io.ottla.cluster.listener.KafkaAddress;
import io.ottla.cluster.membership.NodeConfig;
import io.ottla.cluster.runtime.Cluster;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.http.server.HttpServer;
import io.ottla.kafka.request.ListenerBroker;
import io.ottla.kafka.server.BrokerPorts;
import io.ottla.kafka.server.KafkaListener;
import io.ottla.kafka.server.KafkaServer;
import io.ottla.security.tls.TlsIdentity;
import io.ottla.server.config.Configuration;
import io.ottla.server.config.Settings;
import io.ottla.service.Services;
import java.io.IOException;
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

  private final Deployment deployment;
  private final Supplier<KafkaServer> serverFactory;
  private final BrokerPorts ports;

  /** The Kafka server; null until the first port is opened. */
  private volatile @Nullable KafkaServer server;

  private KafkaServerSetup(Deployment deployment, Supplier<KafkaServer> serverFactory) {
    this.deployment = deployment;
    this.serverFactory = serverFactory;
    this.ports = BrokerPorts.start(deployment, this::listen);
  }

  /** Opens a listener for a broker. Never called concurrently. */
  private KafkaListener listen(ListenerBroker broker, int port) throws IOException {
    KafkaServer current = server;
    if (current == null) {
      current = serverFactory.get();
      server = current;
    }
    return current.listen(broker, port);
  }

  /**
   * Opens the ports of all running brokers. The ports of other brokers are opened when they start.
   */
  static KafkaServerSetup start(
      KafkaServer.Config config,
      HttpServer http,
      Deployment deployment,
      Services services,
      boolean autoCreateTopics) {
    return new KafkaServerSetup(
        deployment,
        () -> {
          KafkaServer server = KafkaServer.start(config, services, autoCreateTopics);
          http.registerKafkaStats(() -> KafkaAuditBridge.stats(server));
          return server;
        });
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
        event -> http.audit(KafkaAuditBridge.toAuditEntry(event)));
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
    KafkaAddress address =
        configured.isPresent()
            ? new KafkaAddress(host, configured.get(), defaultPort)
            : new KafkaAddress(host, hostSelector.choose(), defaultPort);
    if (defaultPort.isPresent()) {
      for (String advertisedHost :
          address.advertised().stream().map(AdvertisedAddress::host).distinct().toList()) {
        Optional<String> warning = hostSelector.certificateWarning(advertisedHost);
        if (warning.isPresent()) {
          LOG.warn("{}", warning.get());
        } else if (configured.isEmpty() && !advertisedHost.equals(host)) {
          LOG.info(
              "advertising host {} to Kafka clients; set kafka_advertised to override it",
              advertisedHost);
        }
      }
    }
    return address;
  }

  /**
   * Returns a human-readable Kafka bootstrap address for each cluster that has a reachable broker.
   */
  List<String> describeEndpoints() {
    return deployment.onlineClusters().stream()
        .flatMap(cluster -> describeEndpoint(cluster).stream())
        .toList();
  }

  private static Optional<String> describeEndpoint(Cluster cluster) {
    return cluster.endpoints().stream()
        .filter(BrokerEndpoint::isReachable)
        .map(BrokerEndpoint::address)
        .findFirst()
        .map(address -> "Kafka: " + address + " for cluster " + cluster.name());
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
