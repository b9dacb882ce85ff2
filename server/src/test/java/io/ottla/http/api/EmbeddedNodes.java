package io.ottla.http.api;

import static org.awaitility.Awaitility.await;

import io.ottla.cluster.directory.space.DiskReserve;
import io.ottla.cluster.node.membership.Build;
import io.ottla.cluster.node.membership.DeploymentView;
import io.ottla.cluster.node.membership.NodeConfig;
import io.ottla.cluster.node.membership.Nodes;
import io.ottla.cluster.node.membership.TestQuorums;
import io.ottla.cluster.node.placement.BrokerName;
import io.ottla.cluster.node.placement.TopologyCommand.BeginReassignment;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.cluster.runtime.DeploymentConfig;
import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.cluster.runtime.broker.BrokerSettings;
import io.ottla.cluster.serving.listener.ServerAddress;
import io.ottla.driver.FreePorts;
import io.ottla.http.server.HttpServer;
import io.ottla.http.server.StableLeaders;
import io.ottla.http.server.TestHttpConfigs;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.memory.MemoryBudget;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.security.authentication.AuthenticationMode;
import io.ottla.security.authorization.NameReservations;
import io.ottla.service.Services;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** An in-process, multi-node deployment in which each node has its own HTTP server. */
final class EmbeddedNodes implements AutoCloseable {

  private final Map<Integer, Node> running = new ConcurrentSkipListMap<>();
  private final List<String> joinAddresses;
  private volatile Build build = Build.CURRENT;
  private volatile boolean isSafeMode;
  private volatile Disk disk = new SystemDisk();
  private final Map<Integer, Callable<Node>> launchers = new TreeMap<>();

  private EmbeddedNodes(List<String> joinAddresses) {
    this.joinAddresses = joinAddresses;
  }

  /** A running node. */
  private record Node(Deployment deployment, Services services, HttpServer server) {
    static Node open(
        Path directory,
        List<String> joinAddresses,
        String address,
        InstantSource clock,
        BrokerSettings settings,
        EmbeddedNodes nodes)
        throws IOException {
      HttpServer server = HttpServer.start(TestHttpConfigs.loopback());
      Deployment deployment =
          Deployment.open(
              new DeploymentConfig(
                  List.of(directory),
                  new ServerAddress(
                      "127.0.0.1",
                      server.port(),
                      TestDeployment.kafkaWithoutDefaultPort("127.0.0.1")),
                  nodes.disk,
                  clock,
                  settings,
                  DiskReserve.automatic(),
                  NameReservations.NONE,
                  /* isDev= */ false,
                  nodes.isSafeMode,
                  AuthenticationMode.NOT_CONFIGURED),
              () ->
                  join(
                      directory,
                      joinAddresses,
                      address,
                      clock,
                      server,
                      nodes.build,
                      settings.replication()));
      Services services =
          EmbeddedDeployment.startServices(deployment, deployment.clock(), Map.of());
      server.serve(services);
      return new Node(deployment, services, server);
    }

    private static Optional<Nodes> join(
        Path directory,
        List<String> joinAddresses,
        String address,
        InstantSource clock,
        HttpServer server,
        Build build,
        ReplicationSettings replication)
        throws IOException {
      try {
        return Optional.of(
            Nodes.open(
                new NodeConfig(
                    address,
                    address,
                    joinAddresses,
                    Optional.empty(),
                    "http://127.0.0.1:" + server.port(),
                    List.of(directory),
                    () -> "",
                    new SystemDisk(),
                    DiskReserve.automatic(),
                    clock,
                    replication,
                    NodeConfig.NodePolicy.DEFAULT),
                build,
                () -> false,
                server::setStartupStatus));
      } catch (InterruptedException e) {
        throw new IOException(e);
      }
    }

    void close() throws IOException {
      deployment.beginShutdown();
      deployment.endLongPolls();
      server.stop();
      services.close();
      deployment.close();
    }
  }

  /**
   * Bootstraps a new deployment and blocks until all nodes have started.
   *
   * @param clocks one clock per node, which also determines the number of nodes
   */
  static EmbeddedNodes bootstrap(Path directory, InstantSource... clocks)
      throws IOException, InterruptedException {
    return bootstrap(directory, settingsWith(MemoryBudget.ofThisProcess()), Build.CURRENT, clocks);
  }

  /** Bootstraps three nodes with long election timeouts, for tests in which no leader fails. */
  static EmbeddedNodes bootstrapWithStableLeaders(Path directory, Build build)
      throws IOException, InterruptedException {
    InstantSource clock = InstantSource.system();
    return bootstrap(directory, settingsWith(StableLeaders.settings()), build, clock, clock, clock);
  }

  private static BrokerSettings settingsWith(MemoryBudget memory) {
    return settingsWith(ReplicationSettings.production()).withMemory(memory);
  }

  static BrokerSettings settingsWith(ReplicationSettings replication) {
    return new BrokerSettings(
        replication,
        100,
        50,
        EmbeddedDeployment.RETENTION_INTERVAL,
        EmbeddedDeployment.CATALOG_INTERVAL);
  }

  /** Bootstraps a deployment whose nodes have the given settings and report the given build. */
  static EmbeddedNodes bootstrap(
      Path directory, BrokerSettings settings, Build build, InstantSource... clocks)
      throws IOException, InterruptedException {
    List<String> joinAddresses = freeAddresses(clocks.length);
    EmbeddedNodes nodes = new EmbeddedNodes(joinAddresses);
    nodes.setBuild(build);
    try (ExecutorService executor = Executors.newCachedThreadPool()) {
      List<Future<Node>> futures = new ArrayList<>();
      for (int i = 0; i < clocks.length; i++) {
        Path nodeDirectory = directory.resolve("node-" + (i + 1));
        String address = joinAddresses.get(i);
        InstantSource clock = clocks[i];
        nodes.launchers.put(
            i + 1, () -> Node.open(nodeDirectory, joinAddresses, address, clock, settings, nodes));
        futures.add(executor.submit(nodes.launchers.get(i + 1)));
      }
      for (int i = 0; i < clocks.length; i++) {
        nodes.running.put(i + 1, futures.get(i).get());
      }
    } catch (ExecutionException e) {
      throw new IOException(e.getCause());
    }
    return nodes;
  }

  /** Returns unused loopback addresses, sorted in the order in which node ids are assigned. */
  private static List<String> freeAddresses(int count) throws IOException {
    List<String> addresses = new ArrayList<>();
    for (int port : FreePorts.find(count)) {
      addresses.add("127.0.0.1:" + port);
    }
    addresses.sort(null);
    return addresses;
  }

  /** Returns an HTTP client for the given node. */
  Api api(int node) {
    return new Api(running.get(node).server()::port);
  }

  /** Creates a cluster with a broker on each node, and waits until all nodes are ready. */
  void createCluster(String name) {
    await()
        .until(() -> {
          int status = api(1).post("/cluster", "{\"name\":\"" + name + "\"}").status();
          return status == 201 || status == 409; // 409 if an earlier response was lost
        });
    awaitInSync();
  }

  /** Waits until the replicas of all running nodes are in sync. */
  void awaitInSync() {
    for (int node : running.keySet()) {
      await().until(() -> api(node).get("/health/ready?scope=node").status() == 200);
    }
  }

  /** Returns the given node's view of the membership. */
  Nodes nodes(int node) {
    return running.get(node).deployment().nodes().orElseThrow();
  }

  /** Returns the controller's node id, and waits for an election if there is none. */
  int controllerId() {
    return findController()
        .orElseGet(() -> await().until(this::findController, Optional::isPresent).orElseThrow());
  }

  private Optional<Integer> findController() {
    return running.entrySet().stream()
        .filter(
            entry -> entry.getValue().deployment().nodes().orElseThrow().quorum().isController())
        .map(Map.Entry::getKey)
        .findFirst();
  }

  /** Transfers controller leadership to another node and returns that node's id. */
  int moveController() {
    int next = controllerId() % Math.min(3, running.size()) + 1;
    moveControllerTo(next);
    return next;
  }

  /** Transfers controller leadership to the given node and waits for the transfer to complete. */
  void moveControllerTo(int node) {
    await()
        .until(() -> {
          TestQuorums.transferLeadership(nodes(controllerId()).quorum(), node);
          return controllerId() == node;
        });
  }

  /** Reassigns a broker of the first cluster, and waits until that has finished. */
  void moveBroker(int brokerId, int node) throws Exception {
    awaitInSync();
    DeploymentView view = nodes(node).quorum().view();
    BrokerName broker = new BrokerName(view.clusters().getFirst().identity().clusterId(), brokerId);
    nodes(node)
        .controllerClient()
        .changeTopology(
            new BeginReassignment(broker, node, view.topology().cellAssignments(broker)));
    await()
        .until(() ->
            ids().stream()
                .allMatch(
                    id -> nodes(id).quorum().view().topology().assignment(broker).node() == node));
    awaitInSync();
  }

  Deployment deployment(int node) {
    return running.get(node).deployment();
  }

  Services services(int node) {
    return running.get(node).services();
  }

  int port(int node) {
    return running.get(node).server().port();
  }

  /** Sets the build that nodes report if they are started from now on. */
  void setBuild(Build newBuild) {
    build = newBuild;
  }

  /** Sets the disk for the brokers of nodes that are started from now on. */
  void setDisk(Disk newDisk) {
    disk = newDisk;
  }

  /** Sets whether nodes that are started from now on are in safe mode. */
  void setSafeMode(boolean safeMode) {
    isSafeMode = safeMode;
  }

  /** Restarts a stopped node. */
  void start(int node) throws Exception {
    running.put(node, launchers.get(node).call());
  }

  /** Starts an additional node and returns its id once it has joined. */
  int addNode(Path directory) throws Exception {
    return addNode(directory, MemoryBudget.ofThisProcess());
  }

  int addNode(Path directory, MemoryBudget memory) throws Exception {
    return addNode(directory, settingsWith(memory));
  }

  int addNode(Path directory, BrokerSettings settings) throws Exception {
    int node = launchers.size() + 1;
    String address = freeAddresses(1).getFirst();
    launchers.put(
        node,
        () ->
            Node.open(
                directory.resolve("node-" + node),
                joinAddresses,
                address,
                InstantSource.system(),
                settings,
                this));
    start(node);
    return node;
  }

  List<Integer> ids() {
    return List.copyOf(running.keySet());
  }

  void stop(int node) throws IOException {
    running.remove(node).close();
  }

  @Override
  public void close() throws IOException {
    for (int node : List.copyOf(running.keySet())) {
      stop(node);
    }
  }
}
