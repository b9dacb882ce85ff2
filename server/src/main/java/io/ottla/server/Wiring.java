package io.ottla.server;

import com.sun.management.OperatingSystemMXBean;
import io.ottla.cluster.api.PeerQueries.EmptyResponse;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.directory.space.DiskReserve;
import io.ottla.cluster.listener.ServerAddress;
import io.ottla.cluster.membership.Nodes;
import io.ottla.cluster.runtime.BrokerSettings;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.http.security.AddressLimit;
import io.ottla.http.server.HttpServer;
import io.ottla.kafka.server.KafkaServer;
import io.ottla.platform.disk.Descriptors;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.memory.MemoryBudget;
import io.ottla.security.tls.HostNames;
import io.ottla.security.token.Tokens;
import io.ottla.server.config.Configuration;
import io.ottla.server.config.Settings;
import io.ottla.service.Services;
import io.ottla.service.webhook.EndpointPolicy;
import io.ottla.service.webhook.WebhookClient;
import io.ottla.storage.record.Compression;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** All parts of a server, which are created and connected only here. One owner. */
final class Wiring {
  private static final Logger LOG = LoggerFactory.getLogger(Wiring.class);

  /**
   * The memory that a server needs whatever its heap is; {@code docs/internals/bounds.md} has the
   * figures.
   */
  private static final long BESIDE_HEAP_BYTES = 512L * 1024 * 1024;

  private final Deployment deployment;
  private final Services useCases;
  private final HttpServer http;
  private final KafkaServerSetup kafka;
  private final SecuritySetup protection;

  private Wiring(
      Deployment deployment,
      Services useCases,
      HttpServer http,
      KafkaServerSetup kafka,
      SecuritySetup protection) {
    this.deployment = deployment;
    this.useCases = useCases;
    this.http = http;
    this.kafka = kafka;
    this.protection = protection;
  }

  /**
   * Listens on the port and starts the brokers. Until the brokers are started, requests are told
   * that the server is starting. The port comes first, since brokers are described with it, and
   * since a server that cannot be reached should not touch its data.
   *
   * @param onDeaf is called if the port cannot be listened on any more
   * @param stopping returns whether the start is to be given up
   */
  static Wiring open(Configuration configuration, Runnable onDeaf, BooleanSupplier stopping)
      throws IOException {
    configuration.find(Settings.MEMORY).ifPresent(Wiring::checkHeap);
    MemoryBudget memory = MemoryBudget.ofThisProcess();
    LOG.debug("memory: {}", memory);
    if (ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system) {
      memoryWarning(Runtime.getRuntime().maxMemory(), system.getTotalMemorySize())
          .ifPresent(warning -> LOG.warn("{}", warning));
    }
    // A node keeps descriptors for the requests that it passes on, and for those of others.
    int nodes = configuration.find(Settings.PEER).isPresent() ? ClusterLayout.CELL_BROKERS : 1;
    DescriptorBudget shares =
        DescriptorBudget.of(
            Descriptors.limit(), connectionsOfAll(configuration, nodes, memory), memory.brokers());
    LOG.debug("descriptors: limit={} shares={}", Descriptors.limit(), shares);
    int connections = connectionsHere(configuration, nodes, shares);
    LOG.info(
        "starting: heapMiB={} openFileLimit={} connectionLimit={}",
        Runtime.getRuntime().maxMemory() >> 20,
        Descriptors.limit(),
        connections);
    String host = configuration.get(Settings.HOST);
    int port = configuration.get(Settings.PORT);
    ListeningPort.requireFree(host, port);
    SecuritySetup protection = SecuritySetup.open(configuration);
    HttpServer http;
    try {
      http =
          HttpServer.start(
              new HttpServer.Config(
                  host,
                  port,
                  connections,
                  memory,
                  onDeaf,
                  limits(configuration, connections, shares.connections()),
                  protection.security()));
    } catch (RuntimeException e) {
      protection.close();
      throw e;
    }
    try {
      BrokerSettings settings =
          BrokerSettings.production(memory, shares.groupReplicas(), shares.filesPerBroker())
              .withMaxTopicPartitions(configuration.get(Settings.LIMIT_TOPIC_PARTITIONS));
      KafkaServer.Config kafka =
          KafkaServerSetup.config(host, http, protection, shares.kafkaConnections());
      return open(configuration, settings, http, kafka, protection, stopping);
    } catch (IOException | RuntimeException e) {
      http.stop();
      protection.close();
      throw e;
    }
  }

  /** Returns the most connections that all nodes have together. Any node may have to serve them. */
  private static int connectionsOfAll(Configuration configuration, int nodes, MemoryBudget memory) {
    long wanted =
        configuration.find(Settings.LIMIT_CONNECTIONS).orElse(Integer.MAX_VALUE) * (long) nodes;
    return (int) Math.min(wanted, memory.connections());
  }

  /** Returns the number of connections that this node accepts. */
  private static int connectionsHere(
      Configuration configuration, int nodes, DescriptorBudget shares) {
    int allowed = Math.max(1, shares.connections() / nodes);
    int wanted = configuration.find(Settings.LIMIT_CONNECTIONS).orElse(allowed);
    if (wanted > allowed) {
      LOG.warn(
          "the heap and the file descriptors allow fewer connections: wanted={} allowed={}",
          wanted,
          allowed);
    }
    return allowed;
  }

  /**
   * Returns a warning if the machine or container has less than a full server needs. Outside of the
   * heap are Java itself, and buffers of replicas, whose number grows with the heap.
   */
  static Optional<String> memoryWarning(long heapBytes, long machineBytes) {
    long neededBytes = heapBytes + heapBytes / 2 + BESIDE_HEAP_BYTES;
    return machineBytes >= neededBytes
        ? Optional.empty()
        : Optional.of(
            ("the server may be killed for its memory under load; give it more, or a smaller heap:"
                    + " availableBytes=%d neededBytes=%d heapBytes=%d")
                .formatted(machineBytes, neededBytes, heapBytes));
  }

  /**
   * Warns if the heap is not as large as wanted. The launcher sets it before Java starts, and finds
   * the setting in a file only on a line of its own.
   */
  private static void checkHeap(long wantedBytes) {
    long heapBytes = Runtime.getRuntime().maxMemory();
    // Some collectors do not count all of the heap that they are given.
    if (Math.abs(heapBytes - wantedBytes) > wantedBytes / 8) {
      LOG.warn(
          "the heap has another size than the setting memory: heapBytes={} memoryBytes={};"
              + " ./ottla serve sets it, unless OTTLA_JAVA_OPTS has -Xmx",
          heapBytes,
          wantedBytes);
    }
  }

  /**
   * @param connections the connections that this node accepts
   * @param ofAllNodes the connections of all nodes, whose streams this one may have to serve
   */
  private static HttpServer.ClientLimits limits(
      Configuration configuration, int connections, int ofAllNodes) {
    List<InetAddress> proxies = configuration.find(Settings.PROXIES).orElse(List.of());
    // Some connections are left for requests that end.
    int streams = configuration.find(Settings.LIMIT_STREAMS).orElse(ofAllNodes - ofAllNodes / 10);
    return new HttpServer.ClientLimits(
        streams,
        configuration
            .find(Settings.LIMIT_CONNECTIONS_PER_ADDRESS)
            .map(most -> AddressLimit.of(most, proxies))
            .orElse(AddressLimit.halfOf(connections, proxies)),
        configuration
            .find(Settings.LIMIT_STREAMS_PER_ADDRESS)
            .map(most -> AddressLimit.of(most, proxies))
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
      SecuritySetup protection,
      BooleanSupplier stopping)
      throws IOException {
    List<Path> dataDirectories = configuration.get(Settings.DATA_DIR);
    TemporaryDirectory temporary = TemporaryDirectory.choose(dataDirectories);
    Clock clock = Clock.systemUTC();
    Deployment deployment =
        Deployment.open(
            new Deployment.Config(
                dataDirectories,
                new ServerAddress(
                    configuration.get(Settings.HOST),
                    http.port(),
                    KafkaServerSetup.address(configuration, protection.security().tls())),
                new SystemDisk(),
                clock,
                settings,
                configuration
                    .find(Settings.DISK_RESERVE)
                    .map(bytes -> new DiskReserve(OptionalLong.of(bytes)))
                    .orElseGet(DiskReserve::automatic)),
            () -> NodeJoin.join(configuration, http, protection.security().tokens(), stopping));
    temporary.deleteLeftOvers(); // the lock of the data directories is held
    var targets =
        new EndpointPolicy(
            HostNames.isLoopback(configuration.get(Settings.HOST)),
            configuration.find(Settings.WEBHOOK_HOSTS).orElse(List.of()));
    Services useCases = Services.of(deployment, clock, new WebhookClient(targets));
    http.serve(useCases);
    // The start does not wait until the libraries are unpacked. Only requests that need one wait.
    Thread.ofPlatform()
        .daemon()
        .name("codecs")
        .start(() -> LOG.debug("codecs: {}", Compression.available()));
    KafkaServerSetup kafka =
        KafkaServerSetup.start(
            kafkaConfig,
            http,
            deployment,
            useCases,
            configuration.get(Settings.KAFKA_AUTO_CREATE_TOPICS));
    Wiring wiring = new Wiring(deployment, useCases, http, kafka, protection);
    wiring.shareTokens();
    return wiring;
  }

  /** Keeps the tokens of all nodes equal, if there are several nodes. */
  private void shareTokens() {
    Optional<Tokens> tokens = protection.security().tokens();
    if (useCases.nodes().isPresent() && tokens.isPresent()) {
      Nodes nodes = useCases.nodes().get();
      SharedTokens sharing =
          new SharedTokens(
              tokens.get().file(),
              new SystemDisk(),
              new SharedTokens.TokenExchange() {
                @Override
                public Optional<String> shared() {
                  return nodes.quorum().isInSync()
                      ? Optional.of(nodes.quorum().view().tokens())
                      : Optional.empty();
                }

                @Override
                public void share(String before, String after)
                    throws IOException, InterruptedException {
                  nodes.controller().replicateTokens(before, after);
                  nodes.peers().queryAll(new SharedTokens.TakeTokens());
                }
              });
      nodes
          .peers()
          .registerHandler(
              SharedTokens.TakeTokens.class,
              _ -> {
                var _ = nodes.quorum().awaitCurrentView();
                sharing.stepNow();
                return new EmptyResponse();
              });
      tokens.get().setReplicator(sharing);
      sharing.start();
      protection.closeToo(sharing);
    }
  }

  int port() {
    return http.port();
  }

  /** Returns where Kafka's clients find each cluster, for people. */
  List<String> kafkaPlaces() {
    return kafka.places();
  }

  /** Returns the reasons why the server is not ready; empty once every group has a leader. */
  List<String> reasonsNotReady() {
    return useCases.readiness().reasonsNotReady();
  }

  /** Waits until each group is led by its preferred broker, for at most {@code limit}. */
  void awaitSpreadLeaders(Duration limit) throws InterruptedException {
    useCases.readiness().awaitPreferredLeaders(limit);
  }

  /**
   * Answers the requests in flight first. Then hands leadership over and forces all data to disk.
   */
  void close() throws IOException {
    useCases.nodes().ifPresent(local -> local.quorum().stepDown());
    deployment.endLongPolls();
    http.stop();
    kafka.close();
    useCases.close();
    deployment.close();
    protection.close();
  }

  /**
   * Reports in plain words that a port is taken, before anything is started. The web server would
   * log a stack trace. It still does, and ends the start, if another process takes the port in
   * between.
   */
  private static final class ListeningPort {
    private ListeningPort() {}

    /**
     * Throws an exception if the port cannot be listened on. Does nothing for port 0, which stands
     * for any free port. The listening socket chooses that port itself, since another process could
     * take it in between.
     */
    static void requireFree(String host, int wanted) throws IOException {
      if (wanted == 0) {
        return;
      }
      try (ServerSocket socket = new ServerSocket()) {
        socket.setReuseAddress(true);
        socket.bind(new InetSocketAddress(InetAddress.getByName(host), wanted));
      } catch (BindException e) {
        throw new IOException(
            "port "
                + wanted
                + " of "
                + host
                + " cannot be listened on ("
                + e.getMessage()
                + "); stop what uses it, or choose another with --port",
            e);
      }
    }
  }
}
