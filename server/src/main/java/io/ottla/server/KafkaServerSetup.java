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
 * The part of a server that Kafka's clients see, as the configuration wants it. One owner.
 *
 * <p>The library with Kafka's messages takes a moment to load. So it is not used before the first
 * port is opened.
 */
final class KafkaServerSetup implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(KafkaServerSetup.class);

  private final Deployment deployment;
  private final Supplier<KafkaServer> starter;
  private final BrokerPorts ports;

  /** The server; null before the first port. */
  private volatile @Nullable KafkaServer server;

  private KafkaServerSetup(Deployment deployment, Supplier<KafkaServer> starter) {
    this.deployment = deployment;
    this.starter = starter;
    this.ports = BrokerPorts.start(deployment, this::listen);
  }

  /** Opens a port. Only one thread calls at a time. */
  private KafkaListener listen(ListenerBroker seat, int port) throws IOException {
    KafkaServer now = server;
    if (now == null) {
      now = starter.get();
      server = now;
    }
    return now.listen(seat, port);
  }

  /** Opens the ports of all brokers that run. Others follow as they start. */
  static KafkaServerSetup start(
      KafkaServer.Config config,
      HttpServer http,
      Deployment deployment,
      Services useCases,
      boolean createsTopics) {
    return new KafkaServerSetup(
        deployment,
        () -> {
          KafkaServer server = KafkaServer.start(config, useCases, createsTopics);
          http.registerKafkaStats(() -> KafkaAuditBridge.numbers(server));
          return server;
        });
  }

  /**
   * Returns the settings of a server beside this one for HTTP, with the same protection. Requests
   * of both share their memory.
   */
  static KafkaServer.Config config(
      String host, HttpServer http, SecuritySetup protection, int connections) {
    return new KafkaServer.Config(
        host,
        http.url(),
        protection.security().authenticators(),
        protection.security().tls(),
        connections,
        http.requestPool(),
        KafkaServer.Timeouts.DEFAULT,
        noted -> http.audit(KafkaAuditBridge.entry(noted)));
  }

  /**
   * Returns where the server listens for Kafka's clients, and where it sends them. Warns if they
   * will not accept the certificate there.
   */
  static KafkaAddress address(Configuration configuration, Optional<TlsIdentity> tls)
      throws IOException {
    String host = configuration.get(Settings.HOST);
    OptionalInt usualPort = configuration.get(Settings.KAFKA_PORT);
    AdvertisedHost advertised =
        new AdvertisedHost(
            host,
            configuration
                .find(Settings.PEER)
                .map(peer -> NodeConfig.parseAddress(peer).getHostString()),
            tls.isPresent() ? Optional.of(tls.get().names()) : Optional.empty());
    Optional<List<AdvertisedAddress>> set = configuration.find(Settings.KAFKA_ADVERTISED);
    KafkaAddress address =
        set.isPresent()
            ? new KafkaAddress(host, set.get(), usualPort)
            : new KafkaAddress(host, advertised.choose(), usualPort);
    if (usualPort.isPresent()) {
      for (String told :
          address.advertised().stream().map(AdvertisedAddress::host).distinct().toList()) {
        Optional<String> warning = advertised.warning(told);
        if (warning.isPresent()) {
          LOG.warn("{}", warning.get());
        } else if (set.isEmpty() && !told.equals(host)) {
          LOG.info(
              "Kafka's clients are told to connect to {}; kafka_advertised changes this", told);
        }
      }
    }
    return address;
  }

  /** Returns where Kafka's clients find each cluster, for people. */
  List<String> places() {
    return deployment.onlineClusters().stream()
        .flatMap(cluster -> place(cluster).stream())
        .toList();
  }

  private static Optional<String> place(Cluster cluster) {
    return cluster.endpoints().stream()
        .filter(BrokerEndpoint::isReachable)
        .map(BrokerEndpoint::address)
        .findFirst()
        .map(address -> "Kafka: " + address + " for cluster " + cluster.name());
  }

  @Override
  public void close() {
    ports.close();
    KafkaServer now = server;
    if (now != null) {
      now.close();
    }
  }
}
