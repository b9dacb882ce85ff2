package io.ottla.cluster.node.membership;

import com.google.common.net.HostAndPort;
import io.ottla.cluster.api.PeerQueries;
import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.directory.identity.NodeFiles;
import io.ottla.cluster.node.membership.PlacementReport.PlacementReportRequest;
import io.ottla.cluster.node.placement.TopologyCommand;
import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.concurrent.Loop;
import io.ottla.platform.concurrent.RecurringTask;
import io.ottla.platform.time.GuardedClockExchange;
import io.ottla.replication.rpc.HeartbeatService;
import io.ottla.replication.rpc.PeerServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The local node of a multi-node deployment. Starts and closes the components that communicate with
 * its peers, and publishes its status to them. Thread-safe.
 *
 * <p>Up to three nodes form the controller quorum, a Raft group that replicates the cluster list
 * and the broker assignments. Its leader is the controller, which places brokers and handles
 * administrative requests. The controller is not on the produce or fetch path.
 */
public final class Nodes implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Nodes.class);

  /** Maximum time to wait at startup for peers to report their clocks. */
  private static final long PEER_CLOCK_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);

  private static final long POLL_INTERVAL_MILLIS = 50;

  private final NodeConfig config;
  private final Build build;
  private final CompletableFuture<String> incompatibility = new CompletableFuture<>();
  private final NodeFiles files;
  private final NodeStatusTracker statusTracker;
  private final NodeRpc rpc;
  private final RemoteBrokers remoteBrokers;
  private final PeerServer server;
  private final NodeQueries queries;
  private final PlacementController placementController;
  private final RecurringTask placementTask;
  private final PlacementLogger placementLogger = new PlacementLogger(LOG::warn);
  private final WrongClocks wrongClocks = new WrongClocks(LOG::warn);
  private final QuorumClock clock;
  private final Membership members;
  private final PeerTransport transport;
  private final List<Runnable> statusListeners = new CopyOnWriteArrayList<>();

  private volatile Supplier<BrokersStatus> localBrokersStatus = () -> BrokersStatus.NONE;
  private volatile boolean isSafeMode;
  private volatile boolean isServing;

  /** The local side of a single-node migration; empty once this node has joined a deployment. */
  private volatile Optional<SingleNodeMigration> migration = Optional.empty();

  /** Null until this node has joined a deployment. */
  private volatile @Nullable ControllerQuorum quorum;

  private Nodes(NodeConfig config, Build build, NodeFiles files, NodeFile file, PeerServer server) {
    this.config = config;
    this.build = build;
    this.files = files;
    this.server = server;
    this.statusTracker =
        new NodeStatusTracker(
            config.peerAddress(),
            config.joinAddresses(),
            config.tls(),
            config.settings().electionTimeoutMin());
    this.members =
        new Membership(
            files,
            file,
            statusTracker,
            server,
            config.tls(),
            () -> quorum().view().topology().removed());
    this.clock =
        new QuorumClock(
            config.clock(),
            members::count,
            () -> statusTracker.peerTimes(members.file().uuid()),
            statusTracker::hasRecentStatusFromBefore);
    this.transport = new SocketTransport(members, statusTracker, server);
    this.rpc = new NodeRpc(statusTracker, config.tls(), this::isServing);
    this.remoteBrokers = new RemoteBrokers(rpc);
    this.queries =
        new NodeQueries(
            rpc, () -> members.ids().stream().filter(node -> node != members.id()).toList());
    this.placementController =
        new PlacementController(config.policy().lostAfter(), System.nanoTime());
    this.placementTask =
        RecurringTask.onDemand("placement-planner", Duration.ofMillis(500), this::runPlacementStep);
  }

  /**
   * Starts this node, and blocks until it is a member of a deployment.
   *
   * @param isStopping returns true to abort the wait
   * @param onProgress receives a description of what the node is waiting for
   */
  public static Nodes open(
      NodeConfig config, BooleanSupplier isStopping, Consumer<String> onProgress)
      throws IOException, InterruptedException {
    return open(config, Build.CURRENT, isStopping, onProgress);
  }

  /** Starts a node that reports the given build, so that tests can mix versions. */
  public static Nodes open(
      NodeConfig config, Build build, BooleanSupplier isStopping, Consumer<String> onProgress)
      throws IOException, InterruptedException {
    NodeFiles files = new NodeFiles(config.disk(), config.primaryDirectory());
    NodeFile file = files.open();
    Optional<SingleNodeMigration> migration =
        file.hasDeployment() ? Optional.empty() : Optional.of(SingleNodeMigration.open(config));
    InetSocketAddress listenAddress = NodeConfig.parseAddress(config.listenAddress());
    Nodes nodes =
        new Nodes(
            config,
            build,
            files,
            file,
            PeerServer.start(
                new InetSocketAddress(listenAddress.getHostString(), listenAddress.getPort()),
                config.tls()));
    try {
      nodes.members.beginIncarnation();
      nodes.migration = migration;
      nodes.startHeartbeats();
      if (migration.isPresent()) {
        NodeAdmission admission =
            new NodeAdmission(config, files, migration.get(), nodes.statusTracker, nodes.server);
        nodes.members.setNodeFile(
            admission.await(nodes.members.file(), build, isStopping, onProgress));
        nodes.migration = Optional.empty();
      }
      SingleNodeMigration.finish(config, nodes.members.file());
      nodes.startQuorum();
      Loop.create(Thread.ofVirtual(), "incarnation-tracker", nodes.members::trackIncarnations)
          .start();
      nodes.awaitPeerClocks();
      build.requireCompatibleWith(nodes.members.statuses().values());
      nodes.setServing(true);
      return nodes;
    } catch (IOException | InterruptedException | RuntimeException e) {
      nodes.close();
      throw e;
    }
  }

  private void startHeartbeats() throws IOException {
    var publisher = new NodeStatusPublisher(statusTracker, this::localStatus, config.clock());
    server.register(
        HeartbeatService.NAME, new HeartbeatService(server, publisher::newHeartbeatHandler));
    server.register(NodeRpc.SERVICE_NAME, rpc);
    statusTracker.start(publisher);
  }

  private NodeStatus localStatus() throws IOException {
    if (members.hasDiverged()) {
      // To its peers, this node stays unreachable, so that it can be replaced.
      throw new IOException(Membership.DIVERGED_NODE_MESSAGE);
    }
    NodeFile localFile = members.file();
    return new NodeStatus(
        localFile.uuid(),
        localFile.deploymentId(),
        localFile.nodes(),
        localFile.replaced(),
        localFile.incarnations(),
        config.joinAddresses(),
        statusTracker.reachableAddresses(),
        List.copyOf(statusTracker.members().keySet()),
        config.url(),
        config.policy().requiresAuthentication(),
        isSafeMode,
        build,
        Optional.ofNullable(quorum).map(ControllerQuorum::status).orElse(QuorumStatus.NONE),
        migration.map(SingleNodeMigration::status).orElse(MigrationStatus.NONE),
        localBrokersStatus.get());
  }

  private void startQuorum() throws IOException {
    ControllerQuorum newQuorum =
        new ControllerQuorum(
            members, config, files, rpc, queries, transport, statusTracker::announceStatusChange);
    newQuorum.setCanServe(this::isServing);
    quorum = newQuorum;
    LOG.info("node {} of {}: deployment={}", members.id(), members.count(), members.deploymentId());
    newQuorum.start();
    members.markJoined();
    statusTracker.setListener(this::onStatuses);
    statusTracker.announceStatusChange();
    queries.registerHandler(
        PlacementReportRequest.class,
        _ -> localPlacementReport().orElseThrow(() -> new IOException("not the controller")));
    newQuorum.onChange(placementTask::wakeUp);
    onStatusChange(placementTask::wakeUp);
    placementTask.start(Thread.ofVirtual());
  }

  private void onStatuses(boolean hasChanged) {
    SortedMap<Integer, NodeStatus> statuses = members.statuses();
    quorum().onStatuses(statuses, hasChanged);
    // Like an election, a transfer of leadership should not happen before the election timeout.
    members.updateBrokenLinks(
        statuses,
        Collections.max(List.of(BrokenLinks.MIN_DURATION, config.settings().electionTimeoutMax())));
    wrongClocks.update(statusTracker.clocksMsByNode(), clock.millis());
    if (hasChanged) {
      rpc.failureLog().retainNodes(statuses.keySet());
      checkCompatibility();
      statusListeners.forEach(Runnable::run);
    }
  }

  private void checkCompatibility() {
    try {
      build.requireCompatibleWith(members.statuses().values());
    } catch (IOException e) {
      incompatibility.complete(e.getMessage());
    }
  }

  /**
   * Registers a listener that must stop this node, because its build does not support the feature
   * level. That happens if the node joins or is downgraded while the level is being raised.
   *
   * @param listener receives the reason, at most once; must not block
   */
  public void onIncompatibleFeatureLevel(Consumer<String> listener) {
    var _ = incompatibility.thenAccept(listener);
  }

  /** Waits briefly for the peers' clocks, because {@link QuorumClock} takes their median. */
  private void awaitPeerClocks() throws InterruptedException {
    long startNanos = System.nanoTime();
    while (statusTracker.peerTimes(members.file().uuid()).size() < members.count() - 1
        && System.nanoTime() - startNanos < PEER_CLOCK_TIMEOUT_NANOS) {
      TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL_MILLIS);
    }
  }

  /** Returns a clock that reads the median of the nodes' wall clocks. */
  public InstantSource clock() {
    return clock;
  }

  /** Returns what keeps the guarded clocks of the clusters together with those on other nodes. */
  public GuardedClockExchange guardedClocks() {
    return statusTracker.guardedClocks();
  }

  /** Describes the reachable nodes whose clocks are wrong. */
  public List<String> describeWrongClocks() {
    return wrongClocks.describe();
  }

  private Duration runPlacementStep() {
    PlacementController.Observation observed = observe();
    Optional<TopologyCommand> command = placementController.runOnce(observed, System.nanoTime());
    PlacementReport report = localPlacementReport().orElse(PlacementReport.EMPTY);
    placementLogger.update(report, System.nanoTime());
    try {
      controllerClient().initializeFeatureLevel();
      if (command.isPresent()) {
        if (command.get() instanceof TopologyCommand.BeginVoterMove move) {
          transferLeadershipBefore(move);
        }
        controllerClient().changeTopology(command.get());
        LOG.info("topology changed: change={}", command.get());
      }
    } catch (IOException e) {
      LOG.debug("failed to change the topology: change={}", command, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    if (!observed.isController()) {
      return IdleTracker.MAX_SLEEP;
    }
    boolean isSettled =
        command.isEmpty() && report.waiting().isEmpty() && placementController.isSettled(observed);
    // Placement also depends on sizes and free space, whose changes cause no event.
    return isSettled ? IdleTracker.IDLE_POLL_INTERVAL : Duration.ZERO;
  }

  /** Avoids an election timeout if the voter that is about to be stopped is the leader. */
  private void transferLeadershipBefore(TopologyCommand.BeginVoterMove move) {
    if (quorum().view().topology().hostOf(move.name()) == members.id()) {
      quorum().yieldLeadership();
    }
  }

  /** Returns the placement report if this node is the controller. Does not block. */
  public Optional<PlacementReport> localPlacementReport() {
    return placementController.report(observe(), System.nanoTime());
  }

  /** Returns the controller's placement report. Blocks for a few seconds at most. */
  public PlacementReport placementReport() {
    return localPlacementReport()
        .or(this::fetchPlacementReport)
        .orElseGet(() -> PlacementReport.withoutController(quorum().view()));
  }

  private Optional<PlacementReport> fetchPlacementReport() {
    OptionalInt controller = quorum().controllerId();
    return controller.isPresent() && statusTracker.member(controller.getAsInt()).isPresent()
        ? queries.query(controller.getAsInt(), new PlacementReportRequest())
        : Optional.empty();
  }

  private PlacementController.Observation observe() {
    boolean isController = quorum().isController();
    boolean isInSync = isController && quorum().isInSync(); // must be read before the view
    return new PlacementController.Observation(
        isController,
        isInSync,
        quorum().view(),
        members.file().ids(),
        statusTracker.members(),
        members.waitingToJoin(),
        statusTracker.addressesIn(members.deploymentId()));
  }

  public Membership members() {
    return members;
  }

  public ControllerQuorum quorum() {
    return Objects.requireNonNull(quorum, "this node has not joined a deployment yet");
  }

  /** Returns a client that submits commands to the controller, on whichever node it runs. */
  public ControllerClient controllerClient() {
    return new ControllerClient(
        quorum(), members, () -> placementController.placement(observe(), System.nanoTime()));
  }

  /**
   * Sets whether this node serves clients, which is the default once it is open. While it does not,
   * other nodes do not transfer leadership to its brokers or its voter.
   */
  public void setServing(boolean serving) {
    isServing = serving;
  }

  /** Sets whether this node reports to the others that it is in safe mode. Default: false. */
  public void setSafeMode(boolean safeMode) {
    isSafeMode = safeMode;
  }

  public boolean isSafeMode() {
    return isSafeMode;
  }

  public boolean isServing() {
    return isServing;
  }

  /** Returns the procedure that replaces a controller quorum without a majority. */
  public QuorumRecovery quorumRecovery() {
    return quorum().recovery();
  }

  public PeerTransport transport() {
    return transport;
  }

  /** Returns the host in this node's peer address, without brackets. */
  public String peerHost() {
    return HostAndPort.fromString(config.peerAddress()).getHost();
  }

  /** Returns the hosts of the nodes that have this peer port, or report it for HTTP or Kafka. */
  public List<String> hostsWithPort(int port) {
    List<String> hosts = new ArrayList<>();
    Stream.concat(
            Stream.of(config.listenAddress()),
            statusTracker.addressesIn(members.deploymentId()).stream())
        .map(NodeConfig::parseAddress)
        .filter(peer -> peer.getPort() == port)
        .forEach(peer -> hosts.add(peer.getHostString()));
    for (NodeStatus status : statusTracker.members().values()) {
      // The advertised Kafka host may be a load balancer that also serves other programs.
      NodeAddress http = NodeAddress.ofUrl(status.url());
      if (http.port() == port || status.brokers().reportsKafkaPort(port)) {
        hosts.add(http.host());
      }
    }
    return hosts;
  }

  /** Returns this node's failure domain, or an empty string if none is configured. */
  public String zone() {
    return config.policy().zone();
  }

  /**
   * The locally known state of a node.
   *
   * @param url the URL advertised to clients; empty while the node is unreachable
   */
  public record NodeState(int id, String url, String version, boolean isUp, boolean isController) {}

  /** Returns the state of each node. */
  public List<NodeState> states() {
    OptionalInt controller = quorum().controllerId();
    List<NodeState> states = new ArrayList<>();
    for (int id : members.ids()) {
      Optional<NodeStatus> status = statusTracker.member(id);
      states.add(
          new NodeState(
              id,
              status.map(NodeStatus::url).orElse(""),
              status.map(reported -> reported.build().version()).orElse(""),
              status.isPresent(),
              controller.isPresent() && controller.getAsInt() == id));
    }
    return states;
  }

  /**
   * Returns how far each reachable peer's clock is ahead of the local one, by node id. Accurate to
   * within the latency of a status response.
   */
  public Map<Integer, Duration> clockSkews() {
    long localMs = config.clock().millis();
    Map<Integer, Duration> skews = new TreeMap<>();
    statusTracker
        .clocksMsByNode()
        .forEach((id, ms) -> skews.put(id, Duration.ofMillis(ms - localMs)));
    skews.remove(members.id());
    return skews;
  }

  /** The bytes of the peer server's requests and responses, and its requests by type. */
  public record Traffic(long receivedBytes, long sentBytes, Map<String, Long> requests) {}

  /** Returns the total traffic of the peer server since startup. */
  public Traffic traffic() {
    return new Traffic(server.receivedBytes(), server.sentBytes(), server.requestCounts());
  }

  /** Returns the client for brokers on other nodes. */
  public RemoteBrokers remoteBrokers() {
    return remoteBrokers;
  }

  /**
   * Includes the local brokers in this node's status from now on. Neither callback may block.
   *
   * @param onStatus a listener as for {@link #onStatusChange}
   */
  public void registerBrokersStatus(Supplier<BrokersStatus> localStatus, Runnable onStatus) {
    localBrokersStatus = localStatus;
    onStatusChange(onStatus);
  }

  /**
   * Adds a listener that is called when the status of this or another node changes, appears or
   * expires. A change of only clocks, sizes or free space does not count. The listener must not
   * block.
   */
  public void onStatusChange(Runnable listener) {
    statusListeners.add(listener);
  }

  /**
   * Sends a change of the local status now instead of within a heartbeat interval, and calls the
   * status listeners. Does not block.
   */
  public void announceStatusChange() {
    statusTracker.announceStatusChange();
  }

  /** Returns the interface for sending queries to peers and handling theirs. */
  public PeerQueries peers() {
    return queries;
  }

  @Override
  public void close() throws IOException {
    placementTask.close();
    if (quorum != null) {
      quorum.close();
    }
    members.stopNodeFileWrites();
    statusTracker.close();
    members.closeLinks();
    rpc.close();
    server.close();
  }
}
