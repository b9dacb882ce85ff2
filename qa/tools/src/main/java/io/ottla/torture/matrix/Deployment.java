package io.ottla.torture.matrix;

import io.ottla.driver.Api;
import io.ottla.testkit.MachineNetwork;
import io.ottla.torture.nodes.Machine;
import io.ottla.torture.nodes.NodeUnderTest;
import io.ottla.torture.run.Run;
import io.ottla.torture.run.ServerTokens;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;

/**
 * Up to four nodes with authentication, small disks and unequal heaps, and the requests with which
 * an operator manages them. Nodes 1 to 3 found the deployment, and are its initial voters. Confined
 * to the thread of the case, but the clients that it returns are thread-safe.
 */
final class Deployment implements AutoCloseable {
  static final List<Integer> NODES = List.of(1, 2, 3, 4);
  static final List<Integer> INITIAL_NODES = List.of(1, 2, 3);
  static final int ADDED_NODE = 4;
  static final String CLUSTER = "main";
  static final int KAFKA_PORT = 9092;

  private static final List<Integer> HEAPS_MIB = List.of(512, 640, 768, 1024);
  private static final int DISK_USAGE_PERCENT = 75;
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(15);

  /** Half of the default, because each case with an isolated node waits for it. */
  static final Duration MAX_VIEW_AGE = Duration.ofSeconds(15);

  /** Short enough to observe each step of a reassignment. */
  private static final Duration STEP_POLL_INTERVAL = Duration.ofMillis(50);

  private final MachineNetwork network;
  private final ServerTokens tokens;
  private final List<NodeUnderTest> nodes = new ArrayList<>();
  private final List<NodeDisk> disks = new ArrayList<>();
  private final List<Api> apis = new ArrayList<>();

  /** The nodes that are expected to serve requests. The operator uses only these. */
  private final SortedSet<Integer> healthyNodes = new TreeSet<>();

  private int requestCount;

  /** A request that is safe to repeat. It throws unless the response is the expected one. */
  interface Request<T> {
    T sendTo(Api node) throws IOException, InterruptedException;
  }

  Deployment(MachineNetwork network, ServerTokens tokens) {
    this.network = network;
    this.tokens = tokens;
  }

  /**
   * Prepares all four machines, and starts the initial nodes.
   *
   * @param backupArguments the server arguments that configure the bucket
   */
  void start(Path directory, List<String> backupArguments, RandomGenerator random)
      throws IOException, InterruptedException {
    List<Integer> heapsMib = new ArrayList<>(HEAPS_MIB);
    Collections.shuffle(heapsMib, random);
    for (int id : NODES) {
      List<String> jvmOptions = new ArrayList<>(S3Bucket.CREDENTIAL_OPTIONS);
      jvmOptions.addAll(
          List.of(
              "-Xmx" + heapsMib.get(id - 1) + "m",
              "-Xms256m",
              "-XX:MetaspaceSize=128m",
              "-XX:+UseSerialGC",
              "-XX:+ExitOnOutOfMemoryError"));
      NodeUnderTest node =
          new NodeUnderTest(
              id,
              Machine.of(network, Math.max(id, INITIAL_NODES.size())),
              directory.resolve("node-" + id),
              jvmOptions);
      nodes.add(node);
      disks.add(NodeDisk.mount(node.dataDirectory(), tokens.file()));
      node.addArguments(
          "--token-file",
          disk(id).tokenFile().toString(),
          "--max-view-age",
          MAX_VIEW_AGE.toSeconds() + "s");
      backupArguments.forEach(node::addArguments);
      apis.add(new Api(url(id, tokens.user())));
    }
    launchInitialNodes();
  }

  private void launchInitialNodes() throws IOException, InterruptedException {
    for (int id : INITIAL_NODES) {
      node(id).launch();
    }
    for (int id : INITIAL_NODES) {
      awaitInSync(id);
    }
  }

  /** Starts the fourth node, and waits until it is in sync. */
  void addNode() throws IOException, InterruptedException {
    node(ADDED_NODE).launch();
    awaitInSync(ADDED_NODE);
  }

  /** Stops a node cleanly, and starts it again without waiting for it. */
  void stopAndLaunch(int id) throws IOException, InterruptedException {
    markUnhealthy(id);
    if (!node(id).stop(Await.TIMEOUT)) {
      throw new IOException("node " + id + " did not stop cleanly");
    }
    node(id).launch();
  }

  /** Kills the initial nodes, which must be the only ones, and starts them with empty disks. */
  void replaceAllDisks() throws IOException, InterruptedException {
    for (int id : INITIAL_NODES) {
      node(id).kill();
      disk(id).replace();
    }
    launchInitialNodes();
  }

  /**
   * Adds the same amount of other files to each disk, so that the fullest is 75 % full. A node with
   * fewer brokers reaches that level when it receives more.
   */
  void fillDisks() throws IOException {
    long maxUsedBytes = 0;
    for (NodeDisk disk : disks) {
      maxUsedBytes = Math.max(maxUsedBytes, disk.usedBytes());
    }
    for (NodeDisk disk : disks) {
      disk.setOtherFilesBytes(NodeDisk.SIZE_BYTES * DISK_USAGE_PERCENT / 100 - maxUsedBytes);
    }
  }

  MachineNetwork network() {
    return network;
  }

  ServerTokens tokens() {
    return tokens;
  }

  NodeUnderTest node(int id) {
    return nodes.get(id - 1);
  }

  NodeDisk disk(int id) {
    return disks.get(id - 1);
  }

  /** Returns the shared client of a node, which has all permissions. */
  Api api(int id) {
    return apis.get(id - 1);
  }

  /** Returns a client with a short timeout, for a node that may hang. The caller must close it. */
  Api newClient(int id, String token) {
    return new Api(url(id, token), REQUEST_TIMEOUT);
  }

  private URI url(int id, String token) {
    return URI.create("http://user:" + token + "@" + node(id).url().getAuthority());
  }

  String bootstrapServers(List<Integer> ids) {
    return ids.stream()
        .map(id -> network.address(id) + ":" + (KAFKA_PORT + id - 1))
        .collect(Collectors.joining(","));
  }

  List<Integer> healthyNodes() {
    return List.copyOf(healthyNodes);
  }

  /** Stops expecting service from a node, until {@link #awaitInSync} is called for it. */
  void markUnhealthy(int id) {
    healthyNodes.remove(id);
  }

  /** Sends a request to the healthy nodes in turn, until it succeeds. */
  <T> T await(String condition, Request<T> request) throws IOException, InterruptedException {
    return Await.until(condition, () -> request.sendTo(nextHealthyNode()));
  }

  private Api nextHealthyNode() {
    return api(healthyNodes().get(requestCount++ % healthyNodes.size()));
  }

  /** Creates a resource. Accepts that it exists, because an earlier attempt may have succeeded. */
  void create(String path, JsonNode settings) throws IOException, InterruptedException {
    await(
        path + " creates " + settings,
        node -> {
          Api.Reply reply = node.post(path, settings);
          return reply.status() == 200 || reply.status() == 409 ? reply.body() : reply.expect(201);
        });
  }

  /** Deletes a resource. Accepts a 404, because an earlier attempt may have succeeded. */
  void delete(String path) throws IOException, InterruptedException {
    await(
        path + " is deleted",
        node -> {
          Api.Reply reply = node.delete(path);
          return reply.status() == 200 || reply.status() == 404 ? reply.body() : reply.expect(204);
        });
  }

  /** Waits until the node list of any healthy node meets a condition, and returns that list. */
  NodeList awaitNodes(String condition, Predicate<NodeList> isMet)
      throws IOException, InterruptedException {
    return Await.until(condition, STEP_POLL_INTERVAL, () -> requireNodes(nextHealthyNode(), isMet));
  }

  /** Returns the node list of one node, and throws unless it meets the condition. */
  static NodeList requireNodes(Api node, Predicate<NodeList> isMet)
      throws IOException, InterruptedException {
    NodeList list = new NodeList(node.get("/node").expect(200));
    if (!isMet.test(list)) {
      throw new IOException("GET /node does not show it");
    }
    return list;
  }

  /** Waits for the health check after which an operator may take down another node. */
  void awaitInSync(int id) throws IOException, InterruptedException {
    Await.until(
        "node " + id + " is in sync", () -> api(id).get("/health/ready?scope=node").expect(200));
    healthyNodes.add(id);
  }

  /** Waits until every member reports that it is in sync, and that all brokers and voters are. */
  NodeList awaitStable() throws IOException, InterruptedException {
    String condition = "all brokers and voters are in sync";
    NodeList list = await(condition, node -> requireNodes(node, NodeList::isStable));
    for (int id : NODES) {
      if (list.isMember(id)) {
        awaitInSync(id);
        list = Await.until(condition, () -> requireNodes(api(id), NodeList::isStable));
      }
    }
    return list;
  }

  Metrics metrics(int id) throws IOException, InterruptedException {
    return new Metrics(api(id).text("/metrics"));
  }

  /** Prints what each node reports about the deployment and itself. */
  void printState() throws IOException, InterruptedException {
    for (int id = 1; id <= apis.size(); id++) {
      Run.print(
          "node %d: running=%s diskUsedMiB=%d",
          id, node(id).isRunning(), disk(id).usedBytes() >> 20);
      try (Api client = newClient(id, tokens.user())) {
        for (String path : List.of("/health/ready", "/health/ready?scope=node", "/node")) {
          Run.print("  GET %s: %s", path, client.get(path).body());
        }
      } catch (IOException e) {
        Run.print("  no response: %s", e);
      }
    }
  }

  /** Kills the nodes, discards their disks and heals the network. The logs remain. */
  @Override
  public void close() throws IOException {
    apis.forEach(Api::close);
    try {
      for (NodeUnderTest node : nodes) {
        node.kill();
      }
      network.heal();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // shutdown hooks kill the remaining nodes
    }
    for (NodeDisk disk : disks) {
      disk.close();
    }
  }
}
