package io.ottla.http.api;

import static org.awaitility.Awaitility.await;

import io.ottla.cluster.directory.space.DiskReserve;
import io.ottla.cluster.listener.KafkaAddress;
import io.ottla.cluster.listener.ServerAddress;
import io.ottla.cluster.membership.NodeConfig;
import io.ottla.cluster.membership.Nodes;
import io.ottla.cluster.runtime.BrokerSettings;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.http.server.HttpServer;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.service.Services;
import io.ottla.service.webhook.EndpointPolicy;
import io.ottla.service.webhook.WebhookClient;
import io.ottla.testkit.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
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

/** The nodes of one deployment, all in this process, each behind a listener of its own. */
final class ServedNodes implements AutoCloseable {
  /** Long enough for a machine that does much else. */
  static final Duration PATIENCE = Duration.ofMinutes(2);

  private final Map<Integer, Node> running = new ConcurrentSkipListMap<>();
  private final List<String> join;
  private final Map<Integer, Callable<Node>> starts = new TreeMap<>();

  private ServedNodes(List<String> join) {
    this.join = join;
  }

  /** A node that runs. */
  private record Node(Deployment deployment, Services useCases, HttpServer server) {
    static Node open(Path directory, List<String> join, String own, InstantSource clock)
        throws IOException {
      HttpServer server = HttpServer.start(new HttpServer.Config("127.0.0.1", 0));
      Deployment deployment =
          Deployment.open(
              new Deployment.Config(
                  List.of(directory),
                  new ServerAddress(
                      "127.0.0.1", server.port(), KafkaAddress.withoutDefaultPort("127.0.0.1")),
                  new SystemDisk(),
                  clock,
                  new BrokerSettings(
                      ReplicationSettings.production(),
                      100,
                      50,
                      Duration.ofMillis(50),
                      Duration.ofMillis(50)),
                  DiskReserve.automatic()),
              () -> join(directory, join, own, clock, server));
      Services useCases =
          Services.of(deployment, clock, new WebhookClient(new EndpointPolicy(true, List.of())));
      server.serve(useCases);
      return new Node(deployment, useCases, server);
    }

    private static Optional<Nodes> join(
        Path directory, List<String> join, String own, InstantSource clock, HttpServer server)
        throws IOException {
      try {
        return Optional.of(
            Nodes.open(
                new NodeConfig(
                    own,
                    join,
                    Optional.empty(),
                    "http://127.0.0.1:" + server.port(),
                    List.of(directory),
                    () -> "",
                    new SystemDisk(),
                    clock,
                    ReplicationSettings.production(),
                    NodeConfig.NodePolicy.DEFAULT),
                () -> false,
                server::waitsFor));
      } catch (InterruptedException e) {
        throw new IOException(e);
      }
    }

    void close() throws IOException {
      deployment.nodes().ifPresent(local -> local.quorum().stepDown());
      deployment.endLongPolls();
      server.stop();
      useCases.close();
      deployment.close();
    }
  }

  /**
   * Founds a deployment.
   *
   * @param clocks the clock of each node
   */
  static ServedNodes found(Path directory, InstantSource... clocks)
      throws IOException, InterruptedException {
    List<String> join = freeAddresses(clocks.length);
    ServedNodes nodes = new ServedNodes(join);
    // Virtual threads can deadlock here: Helidon takes a lock during class initialization, which
    // pins every carrier thread.
    try (ExecutorService each = Executors.newCachedThreadPool()) {
      List<Future<Node>> opening = new ArrayList<>();
      for (int i = 0; i < clocks.length; i++) {
        Path home = directory.resolve("node-" + (i + 1));
        String own = join.get(i);
        InstantSource clock = clocks[i];
        nodes.starts.put(i + 1, () -> Node.open(home, join, own, clock));
        opening.add(each.submit(nodes.starts.get(i + 1)));
      }
      for (int i = 0; i < clocks.length; i++) {
        nodes.running.put(i + 1, opening.get(i).get());
      }
    } catch (ExecutionException e) {
      throw new IOException(e.getCause());
    }
    return nodes;
  }

  /** Returns addresses in the order in which nodes are numbered. */
  private static List<String> freeAddresses(int count) throws IOException {
    List<String> addresses = new ArrayList<>();
    for (int port : FreePorts.find(count)) {
      addresses.add("127.0.0.1:" + port);
    }
    addresses.sort(null);
    return addresses;
  }

  /** Returns a client of one node. */
  Api api(int node) {
    return new Api(running.get(node).server()::port);
  }

  /** Creates a cluster with a broker on each node, and waits until each node has everything. */
  void createCluster(String name) {
    await()
        .atMost(PATIENCE)
        .until(
            () -> {
              int status = api(1).post("/cluster", "{\"name\":\"" + name + "\"}").status();
              return status == 201 || status == 409; // it exists if an answer was lost
            });
    for (int node : running.keySet()) {
      await().atMost(PATIENCE).until(() -> api(node).get("/health/ready").status() == 200);
    }
  }

  /** Returns all nodes as one of them sees them. */
  Nodes nodes(int node) {
    return running.get(node).deployment().nodes().orElseThrow();
  }

  /** Returns the number of the node that leads, once one does. */
  int leading() {
    while (true) {
      for (Map.Entry<Integer, Node> each : running.entrySet()) {
        if (each.getValue().deployment().nodes().orElseThrow().quorum().isLeading()) {
          return each.getKey();
        }
      }
      Thread.onSpinWait();
    }
  }

  /** Has the leading node hand over, and returns the node that leads then. */
  int leadElsewhere() {
    int next = leading() % Math.min(3, running.size()) + 1;
    lead(next);
    return next;
  }

  /** Has the lead handed to this node. */
  void lead(int node) {
    await()
        .atMost(PATIENCE)
        .pollDelay(Duration.ZERO)
        .until(
            () -> {
              nodes(leading()).quorum().transferLeadershipTo(node);
              return leading() == node;
            });
  }

  Deployment deployment(int node) {
    return running.get(node).deployment();
  }

  int port(int node) {
    return running.get(node).server().port();
  }

  /** Starts a node that was stopped. */
  void start(int node) throws Exception {
    running.put(node, starts.get(node).call());
  }

  /** Starts one more node, and returns its number once it is taken in. */
  int add(Path directory) throws Exception {
    int node = starts.size() + 1;
    String own = freeAddresses(1).getFirst();
    starts.put(
        node,
        () -> Node.open(directory.resolve("node-" + node), join, own, InstantSource.system()));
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
