package io.ottla.server;

import com.sun.management.OperatingSystemMXBean;
import io.ottla.cluster.api.SafeMode;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.node.membership.Nodes;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.cluster.runtime.DeploymentConfig;
import io.ottla.cluster.runtime.broker.BrokerSettings;
import io.ottla.cluster.serving.listener.ExtraListener;
import io.ottla.cluster.serving.listener.KafkaAddress;
import io.ottla.cluster.serving.listener.ServerAddress;
import io.ottla.http.security.AddressLimit;
import io.ottla.http.server.HttpServer;
import io.ottla.kafka.server.KafkaServer;
import io.ottla.platform.disk.Descriptors;
import io.ottla.platform.disk.MountTable;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.memory.MemoryBudget;
import io.ottla.platform.memory.ProcessMemory;
import io.ottla.security.tls.HostNames;
import io.ottla.server.config.Configuration;
import io.ottla.server.config.Settings;
import io.ottla.service.Services;
import io.ottla.service.webhook.EndpointPolicy;
import io.ottla.service.webhook.WebhookClient;
import io.ottla.storage.bucket.Bucket;
import io.ottla.storage.bucket.BucketSettings;
import io.ottla.storage.record.Compression;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The composition root, which creates and connects all components of a server. Not thread-safe. */
final class Wiring {
  private static final Logger LOG = LoggerFactory.getLogger(Wiring.class);

  final Deployment deployment;
  private final Services services;
  private final HttpServer http;
  private final KafkaServerSetup kafka;
  private final SecuritySetup securitySetup;
  private final Optional<BucketSettings> bucket;
  private final CrashCounter crashes;

  private Wiring(
      Deployment deployment,
      Services services,
      HttpServer http,
      KafkaServerSetup kafka,
      SecuritySetup securitySetup,
      Optional<BucketSettings> bucket,
      CrashCounter crashes) {
    this.crashes = crashes;
    this.deployment = deployment;
    this.services = services;
    this.http = http;
    this.kafka = kafka;
    this.securitySetup = securitySetup;
    this.bucket = bucket;
  }

  /**
   * * Binds the HTTP port and starts the brokers. Until they have started, responses report that
   * the server is starting.
   *
   * <p>The port is bound first because it is part of the brokers' addresses, and because a server
   * that cannot be reached should not touch its data.
   *
   * @param onFatalError called with the reason if the server cannot continue
   * @param isStopping returns true to abort the startup
   */
  static Wiring open(
      Configuration configuration, Consumer<String> onFatalError, BooleanSupplier isStopping)
      throws IOException {
    warnAboutMemory(configuration);
    MemoryBudget memory = memoryBudget();
    LOG.debug("memory budget: {}", memory);
    // Requests are forwarded, so budget descriptors for the clients of the three nodes of a cell.
    int nodes = configuration.find(Settings.PEER).isPresent() ? ClusterLayout.CELL_BROKERS : 1;
    DescriptorBudget descriptors =
        DescriptorBudget.of(
            Descriptors.limit(),
            totalConnectionLimit(configuration, nodes, memory),
            memory.maxBrokers());
    LOG.debug("file descriptors: limit={} budget={}", Descriptors.limit(), descriptors);
    int connections = localConnectionLimit(configuration, nodes, descriptors);
    LOG.info(
        "starting: heapMiB={} openFileLimit={} connectionLimit={}",
        Runtime.getRuntime().maxMemory() >> 20,
        Descriptors.limit(),
        connections);
    String host = configuration.get(Settings.HOST);
    checkMachine(configuration);
    SecuritySetup securitySetup = SecuritySetup.open(configuration);
    HttpServer http;
    try {
      securitySetup.startReloading();
      http =
          HttpServer.start(
              new HttpServer.Config(
                      host,
                      configuration.get(Settings.PORT),
                      connections,
                      memory,
                      () ->
                          onFatalError.accept("the HTTP listener can no longer accept connections"),
                      clientLimits(configuration, connections, descriptors.connections()),
                      securitySetup.security())
                  .withIngestPort(configuration.get(Settings.INGEST_PORT)));
    } catch (IOException | RuntimeException e) {
      securitySetup.close();
      throw e;
    }
    var crashes =
        new CrashCounter(new SystemDisk(), configuration.get(Settings.DATA_DIR).getFirst());
    try {
      BrokerSettings settings = brokerSettings(configuration, memory, descriptors);
      KafkaServer.Config kafka =
          KafkaServerSetup.config(host, http, securitySetup, descriptors.kafkaConnections());
      Wiring wiring =
          open(configuration, settings, http, kafka, securitySetup, crashes, isStopping);
      wiring.deployment.nodes().ifPresent(local -> local.onIncompatibleFeatureLevel(onFatalError));
      return wiring;
    } catch (IOException | RuntimeException e) {
      if (e instanceof IOException || e instanceof UncheckedIOException) {
        crashes.onRefusedStart();
      }
      http.stop();
      securitySetup.close();
      throw e;
    }
  }

  /** Throws if a port is in use or a volume is missing, before anything is written. */
  private static void checkMachine(Configuration configuration) throws IOException {
    PortCheck.requireFree(configuration);
    new DataVolumes(new SystemDisk(), new MountTable(Path.of("/")))
        .requireMounted(configuration.get(Settings.DATA_DIR));
  }

  private static BrokerSettings brokerSettings(
      Configuration configuration, MemoryBudget memory, DescriptorBudget descriptors) {
    BrokerSettings settings =
        BrokerSettings.production(memory, descriptors.groupReplicas(), descriptors.filesPerBroker())
            .withErasureDeadline(configuration.get(Settings.ERASURE_DEADLINE))
            .withMaxTopicPartitions(configuration.get(Settings.LIMIT_TOPIC_PARTITIONS));
    return configuration
        .bucket()
        .map(url ->
            new BucketSettings(
                Bucket.openConfigured(url),
                configuration.get(Settings.BACKUP_INTERVAL),
                configuration.get(Settings.BACKUP_RETENTION),
                configuration.get(Settings.TIERING_LOCAL_RETENTION),
                configuration.get(Settings.TIERING_CACHE),
                configuration.get(Settings.BACKUP_SCRUB_INTERVAL)))
        .map(settings::withBucket)
        .orElse(settings);
  }

  /**
   * Returns the combined connection limit of the given number of nodes. Because of forwarding, one
   * node may have to serve all of these connections.
   */
  private static int totalConnectionLimit(
      Configuration configuration, int nodes, MemoryBudget memory) {
    long configured =
        configuration.find(Settings.LIMIT_CONNECTIONS).orElse(Integer.MAX_VALUE) * (long) nodes;
    return (int) Math.min(configured, memory.connections());
  }

  /** Returns the maximum number of client connections that this node accepts. */
  private static int localConnectionLimit(
      Configuration configuration, int nodes, DescriptorBudget descriptors) {
    int allowed = Math.max(1, descriptors.connections() / nodes);
    int configured = configuration.find(Settings.LIMIT_CONNECTIONS).orElse(allowed);
    if (configured > allowed) {
      LOG.warn(
          "connection limit reduced to fit the heap and the open file limit: configured={}"
              + " allowed={}",
          configured,
          allowed);
    }
    return allowed;
  }

  private static MemoryBudget memoryBudget() throws IOException {
    try {
      return MemoryBudget.ofThisProcess();
    } catch (IllegalArgumentException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  private static void warnAboutMemory(Configuration configuration) {
    long heapBytes = Runtime.getRuntime().maxMemory();
    if (!configuration.isDefault(Settings.MEMORY)) {
      ProcessMemory.settingWarning(heapBytes, configuration.get(Settings.MEMORY))
          .ifPresent(warning -> LOG.warn("{}", warning));
    }
    if (ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system) {
      ProcessMemory.machineWarning(heapBytes, system.getTotalMemorySize())
          .ifPresent(warning -> LOG.warn("{}", warning));
    }
  }

  /**
   * Returns the limits for HTTP clients.
   *
   * @param connections the connection limit of this node
   * @param totalConnections the combined limit of the three nodes of a cell, whose streams may be
   *     forwarded to this one; on a single node, its own limit
   */
  private static HttpServer.ClientLimits clientLimits(
      Configuration configuration, int connections, int totalConnections) {
    List<InetAddress> proxies = configuration.find(Settings.PROXIES).orElse(List.of());
    // By default, reserve a tenth of the connections for non-streaming requests.
    int streams =
        configuration.find(Settings.LIMIT_STREAMS).orElse(totalConnections - totalConnections / 10);
    return new HttpServer.ClientLimits(
        streams,
        configuration
            .find(Settings.LIMIT_CONNECTIONS_PER_ADDRESS)
            .map(limit -> AddressLimit.of(limit, proxies))
            .orElse(AddressLimit.halfOf(connections, proxies)),
        configuration
            .find(Settings.LIMIT_STREAMS_PER_ADDRESS)
            .map(limit -> AddressLimit.of(limit, proxies))
            .orElse(AddressLimit.halfOf(streams, proxies)),
        Math.toIntExact(configuration.get(Settings.LIMIT_REQUEST_BODY)),
        configuration.get(Settings.LIMIT_REQUEST_TIMEOUT),
        configuration.get(Settings.LIMIT_READER_TIMEOUT),
        configuration.get(Settings.LIMIT_IDLE_TIMEOUT));
  }

  private static Wiring open(
      Configuration configuration,
      BrokerSettings settings,
      HttpServer http,
      KafkaServer.Config kafkaConfig,
      SecuritySetup securitySetup,
      CrashCounter crashes,
      BooleanSupplier isStopping)
      throws IOException {
    List<Path> dataDirectories = configuration.get(Settings.DATA_DIR);
    TemporaryDirectory tempDirectory = TemporaryDirectory.choose(dataDirectories);
    KafkaAddress kafkaAddress =
        KafkaServerSetup.address(configuration, securitySetup.security().tls());
    Deployment deployment =
        Deployment.open(
            new DeploymentConfig(
                dataDirectories,
                new ServerAddress(configuration.get(Settings.HOST), http.port(), kafkaAddress),
                new SystemDisk(),
                Clock.systemUTC(),
                settings,
                NodeJoin.diskReserve(configuration),
                securitySetup.security().authenticators().nameReservations(),
                configuration.get(Settings.DEV),
                configuration.get(Settings.SAFE_MODE),
                AuthenticationMarker.modeOf(configuration)),
            () -> onDirectoriesLocked(configuration, http, securitySetup, crashes, isStopping));
    tempDirectory.deleteStaleDirectories(); // safe now that the data directories are locked
    Services services =
        Services.of(
            deployment,
            deployment.clock(),
            new WebhookClient(
                endpointPolicy(configuration)
                    .withOwnHosts(port -> ownHosts(port, configuration, http, deployment)),
                deployment.clock()),
            SecuritySetup.namedFilters(configuration));
    services
        .nodes()
        .ifPresent(nodes ->
            securitySetup.replicateTokens(nodes, configuration.get(Settings.MAX_VIEW_AGE)));

    preloadCodecs();
    if (configuration.get(Settings.CREATE_CLUSTER)) {
      deployment.creator().createAtStartup();
    }
    KafkaServerSetup kafka =
        KafkaServerSetup.start(
            kafkaConfig,
            deployment,
            services,
            configuration.get(Settings.KAFKA_AUTO_CREATE_TOPICS));

    // Only now, so that the server never reports that it is ready before its Kafka port is open.
    http.serve(services);
    deployment.nodes().ifPresent(nodes -> nodes.setServing(true));
    return new Wiring(deployment, services, http, kafka, securitySetup, settings.bucket(), crashes);
  }

  /** Checks the markers in the data directories, and joins the other nodes if there are any. */
  private static Optional<Nodes> onDirectoriesLocked(
      Configuration configuration,
      HttpServer http,
      SecuritySetup securitySetup,
      CrashCounter crashes,
      BooleanSupplier isStopping)
      throws IOException {
    new AuthenticationMarker(new SystemDisk(), configuration).enforce();
    new BucketMarker(new SystemDisk(), configuration).enforce();
    Optional<Nodes> nodes = NodeJoin.join(configuration, http, securitySetup, isStopping);
    crashes.beforeOpening().ifPresent(warning -> LOG.warn("{}", warning));
    return nodes;
  }

  private static EndpointPolicy endpointPolicy(Configuration configuration) {
    return new EndpointPolicy(
            HostNames.isLoopback(configuration.get(Settings.HOST)),
            configuration.find(Settings.WEBHOOK_HOSTS).orElse(List.of()),
            configuration.find(Settings.RESTRICTED_WEBHOOK_HOSTS).orElse(List.of()))
        .withProxy(configuration.find(Settings.WEBHOOK_PROXY));
  }

  /** Returns the hosts on which this node or another one is known to listen at the port. */
  private static List<String> ownHosts(
      int port, Configuration configuration, HttpServer http, Deployment deployment) {
    boolean isLocal =
        port == http.port()
            || port == configuration.get(Settings.INGEST_PORT).orElse(-1)
            || deployment.onlineClusters().stream()
                .anyMatch(cluster -> cluster.locator().ports().isBound(port));
    List<String> hosts =
        new ArrayList<>(isLocal ? List.of(configuration.get(Settings.HOST)) : List.of());
    deployment.nodes().ifPresent(nodes -> hosts.addAll(nodes.hostsWithPort(port)));
    return hosts;
  }

  /** Loads the native codecs in the background. Only requests that need a codec wait for it. */
  private static void preloadCodecs() {
    Thread.ofPlatform()
        .daemon()
        .name("codecs")
        .start(() -> LOG.debug("available codecs: {}", Compression.available()));
  }

  CrashCounter crashes() {
    return crashes;
  }

  int port() {
    return http.port();
  }

  /** Describes where Kafka clients can connect, or why they cannot. */
  List<String> describeKafkaEndpoints() {
    return kafka.describeEndpoints();
  }

  /**
   * Returns the reasons why the server is not ready; empty once every group has a leader or, on a
   * node, once its replicas are in sync. Safe mode is not among them.
   */
  List<String> reasonsNotReady() {
    return services.nodes().isPresent()
        ? services.readiness().reasonsNodeNotReady()
        : services.readiness().reasonsNotReady().stream()
            .filter(reason -> !reason.equals(SafeMode.MESSAGE))
            .toList();
  }

  /** Blocks until the preferred broker of each group is its leader, or the timeout expires. */
  void awaitPreferredLeaders(Duration timeout) throws InterruptedException {
    services.readiness().awaitPreferredLeaders(timeout);
  }

  /**
   * Shuts down gracefully: drains share sessions, reports not ready, transfers leadership,
   * completes in-flight requests, and fsyncs all data. Clients are served until other nodes have
   * taken over.
   */
  void close() throws IOException {
    kafka.drainShareSessions();
    services.webhooks().stop();
    deployment.beginShutdown();
    deployment.endLongPolls();
    http.stop();
    kafka.close();
    services.close();
    deployment.close();
    bucket.map(BucketSettings::bucket).ifPresent(Bucket::close);
    securitySetup.close();
  }

  /**
   * Detects a port conflict before startup, to report it clearly instead of with the web server's
   * stack trace. If another process binds the port after the check, startup still fails with that
   * stack trace.
   */
  private static final class PortCheck {
    private PortCheck() {}

    /**
     * Checks the HTTP port, and the Kafka ports of a development server, whose clients would
     * otherwise reach another program.
     */
    static void requireFree(Configuration configuration) throws IOException {
      String host = configuration.get(Settings.HOST);
      requireFree(host, configuration.get(Settings.PORT), "--port");
      requireFree(host, configuration.get(Settings.INGEST_PORT).orElse(0), "--ingest-port");
      if (configuration.get(Settings.DEV)) {
        requireFree(host, configuration.get(Settings.KAFKA_PORT).orElse(0), "--kafka-port");
        for (ExtraListener listener :
            configuration.find(Settings.KAFKA_EXTRA_LISTENERS).orElse(List.of())) {
          requireFree(host, listener.firstPort(), "--kafka-extra-listeners");
        }
      }
    }

    /**
     * Throws if the port cannot be bound. Port 0 is skipped: the real listener must choose the
     * ephemeral port, because another process could bind one that was chosen here.
     */
    private static void requireFree(String host, int port, String flag) throws IOException {
      if (port == 0) {
        return;
      }
      try (ServerSocket socket = new ServerSocket()) {
        socket.setReuseAddress(true);
        socket.bind(new InetSocketAddress(InetAddress.getByName(host), port));
      } catch (BindException e) {
        throw new IOException(
            "cannot listen on port "
                + port
                + " of "
                + host
                + " ("
                + e.getMessage()
                + "); stop the process that uses it, or choose another port with "
                + flag,
            e);
      }
    }
  }
}
