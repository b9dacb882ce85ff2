package io.ottla.http.api;

import io.ottla.cluster.directory.space.DiskReserve;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.cluster.runtime.DeploymentConfig;
import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.cluster.runtime.broker.BrokerSettings;
import io.ottla.cluster.serving.listener.KafkaPorts;
import io.ottla.cluster.serving.listener.ServerAddress;
import io.ottla.content.filter.Filter;
import io.ottla.http.server.HttpServer;
import io.ottla.http.server.TestHttpConfigs;
import io.ottla.http.server.TestHttpServers;
import io.ottla.http.wire.head.AllowedOrigins;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.api.TestReplicationSettings;
import io.ottla.security.audit.AuditLog;
import io.ottla.security.authentication.AuthenticationMode;
import io.ottla.security.authentication.AuthenticatorChain;
import io.ottla.security.authorization.NameReservations;
import io.ottla.security.token.TokenFile;
import io.ottla.security.token.Tokens;
import io.ottla.service.Services;
import io.ottla.service.webhook.EndpointPolicy;
import io.ottla.service.webhook.TestWebhookClients;
import io.ottla.storage.bucket.BucketSettings;
import io.ottla.storage.bucket.ObjectStore;
import io.ottla.storage.bucket.TestBucketSettings;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** An in-process, single-node deployment with an HTTP server on an ephemeral port. */
final class EmbeddedDeployment implements AutoCloseable {
  static final Duration RETENTION_INTERVAL = Duration.ofMillis(50);

  /** Long, because no test reads the SQL tables, and writing them is costly. */
  static final Duration CATALOG_INTERVAL = Duration.ofSeconds(10);

  private final Deployment deployment;
  private final Services services;
  private final HttpServer server;

  private EmbeddedDeployment(
      Deployment deployment, HttpServer.Config config, Map<String, Filter> namedFilters) {
    this(deployment, config, startServices(deployment, InstantSource.system(), namedFilters));
  }

  EmbeddedDeployment(Deployment deployment, HttpServer.Config config, Services services) {
    this.deployment = deployment;
    this.services = services;
    this.server = HttpServer.start(config);
    server.serve(services);
  }

  /**
   * Starts services in which neither a scan nor a webhook request reaches its time limit. Even a
   * restricted webhook may call 127.0.0.1.
   */
  static Services startServices(
      Deployment deployment, InstantSource clock, Map<String, Filter> namedFilters) {
    var webhookClient =
        TestWebhookClients.of(
            new EndpointPolicy(true, List.of(), List.of("127.0.0.1")), HangTimeout.DURATION);
    return Services.of(deployment, clock, webhookClient, namedFilters, HangTimeout.DURATION);
  }

  static EmbeddedDeployment open(Path dataDirectory) throws IOException {
    return open(dataDirectory, DiskReserve.automatic());
  }

  static EmbeddedDeployment open(Path dataDirectory, DiskReserve reserve) throws IOException {
    // Any client may manage tokens, so that the token routes can be tested like all others.
    TokenFile tokens = new TokenFile(new SystemDisk(), dataDirectory.resolve("tokens.json"));
    return open(
        dataDirectory,
        new SystemDisk(),
        reserve,
        TestHttpConfigs.of(
            new HttpServer.Security(
                AuthenticatorChain.OPEN,
                Optional.of(new Tokens(tokens, InstantSource.system())),
                Optional.empty(),
                AllowedOrigins.of("127.0.0.1"),
                new AuditLog())));
  }

  /** Opens a deployment on the given disk, without token routes. */
  static EmbeddedDeployment open(Path dataDirectory, Disk disk) throws IOException {
    return open(dataDirectory, disk, DiskReserve.automatic(), TestHttpConfigs.loopback());
  }

  /** Opens a deployment with the given security configuration. */
  static EmbeddedDeployment open(Path dataDirectory, HttpServer.Security security)
      throws IOException {
    return open(
        dataDirectory, new SystemDisk(), DiskReserve.automatic(), TestHttpConfigs.of(security));
  }

  /** Opens a deployment with the given replication and maintenance settings. */
  static EmbeddedDeployment open(Path dataDirectory, BrokerSettings settings) throws IOException {
    return open(
        dataDirectory,
        new SystemDisk(),
        DiskReserve.automatic(),
        TestHttpConfigs.loopback(),
        settings);
  }

  /** Opens a deployment on the given disk, with the given settings. */
  static EmbeddedDeployment open(Path dataDirectory, Disk disk, BrokerSettings settings)
      throws IOException {
    return open(dataDirectory, disk, DiskReserve.automatic(), TestHttpConfigs.loopback(), settings);
  }

  /** Opens a deployment on the given disk, with an optional bucket. */
  static EmbeddedDeployment open(Path dataDirectory, Disk disk, Optional<BucketSettings> bucket)
      throws IOException {
    BrokerSettings settings = settings(RETENTION_INTERVAL);
    return open(
        dataDirectory,
        disk,
        DiskReserve.automatic(),
        TestHttpConfigs.loopback(),
        bucket.map(settings::withBucket).orElse(settings));
  }

  private static EmbeddedDeployment open(
      Path dataDirectory, Disk disk, DiskReserve reserve, HttpServer.Config config)
      throws IOException {
    return open(dataDirectory, disk, reserve, config, settings(RETENTION_INTERVAL));
  }

  private static EmbeddedDeployment open(
      Path dataDirectory,
      Disk disk,
      DiskReserve reserve,
      HttpServer.Config config,
      BrokerSettings settings)
      throws IOException {
    return new EmbeddedDeployment(
        Deployment.open(
            TestDeployment.config(
                List.of(dataDirectory),
                new ServerAddress(
                    "127.0.0.1", 8080, TestDeployment.kafkaWithoutDefaultPort("127.0.0.1")),
                disk,
                InstantSource.system(),
                settings,
                reserve),
            Optional::empty),
        config,
        config.security().authenticators().isOpen() ? Map.of() : namedFilters());
  }

  /** Opens a deployment with the given clock. */
  static EmbeddedDeployment open(Path dataDirectory, InstantSource clock) throws IOException {
    return open(dataDirectory, clock, TestDeployment.settings());
  }

  static EmbeddedDeployment open(Path dataDirectory, InstantSource clock, BrokerSettings settings)
      throws IOException {
    var config = TestDeployment.config(new SystemDisk(), clock, settings, dataDirectory);
    Deployment deployment = Deployment.open(config, Optional::empty);
    return new EmbeddedDeployment(
        deployment, TestHttpConfigs.loopback(), startServices(deployment, clock, Map.of()));
  }

  /** Opens a deployment in safe mode. */
  static EmbeddedDeployment openInSafeMode(Path dataDirectory, BrokerSettings settings)
      throws IOException {
    return new EmbeddedDeployment(
        Deployment.open(
            new DeploymentConfig(
                List.of(dataDirectory),
                new ServerAddress(
                    "127.0.0.1", 8080, TestDeployment.kafkaWithoutDefaultPort("127.0.0.1")),
                new SystemDisk(),
                InstantSource.system(),
                settings,
                DiskReserve.automatic(),
                NameReservations.NONE,
                /* isDev= */ false,
                /* isSafeMode= */ true,
                AuthenticationMode.NOT_CONFIGURED),
            Optional::empty),
        TestHttpConfigs.loopback(),
        Map.of());
  }

  /** Opens a deployment that backs up to the given store at short intervals. */
  static EmbeddedDeployment openWithBucket(Path dataDirectory, ObjectStore store)
      throws IOException {
    Duration interval = Duration.ofMillis(100);
    return open(
        dataDirectory, settings(interval).withBucket(TestBucketSettings.of(store, interval)));
  }

  static BrokerSettings settings(Duration retentionInterval) {
    return new BrokerSettings(
        TestReplicationSettings.create(), 100, 50, retentionInterval, CATALOG_INTERVAL);
  }

  /** Returns the filters that the read grants of a secured deployment can refer to. */
  private static Map<String, Filter> namedFilters() {
    return Map.of(
        "mine",
        Filter.compileForGrant("key == auth.sub"),
        "team",
        Filter.compileForGrant("value.team in auth.teams"),
        "unpinned",
        Filter.compileForGrant("value.pin != 1234 || key == auth.owner || size(value.pin) == 0"));
  }

  Services services() {
    return services;
  }

  Deployment deployment() {
    return deployment;
  }

  int port() {
    return server.port();
  }

  /**
   * Configures all existing clusters without Kafka ports. This fixture starts no Kafka listeners,
   * so a cluster that requires them never becomes ready.
   */
  void disableKafkaPorts() {
    deployment
        .onlineClusters()
        .forEach(cluster -> cluster.locator().ports().reconfigure(KafkaPorts.NONE));
  }

  void setPeerCertificateExpiry(Instant expiry) {
    server.registerPeerCertificate(() -> expiry);
  }

  /** Returns the wall-clock time that a journal entry would get now. */
  long clusterTimeMs() {
    return deployment.onlineClusters().getFirst().clock().wallMs();
  }

  /** Returns the number of in-flight requests, including streams. */
  int inFlightRequests() {
    return TestHttpServers.requestsInFlight(server);
  }

  Api api() {
    return new Api(server::port);
  }

  /** Ends long polls and stops the HTTP server, which are the first steps of a shutdown. */
  void stopListening() {
    deployment.endLongPolls();
    server.stop();
  }

  @Override
  public void close() throws IOException {
    stopListening();
    services.close();
    deployment.close();
  }
}
