package io.ottla.torture.combined;

import io.ottla.driver.Api;
import io.ottla.driver.FreePorts;
import io.ottla.driver.PackagedServer;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.history.ReplicaFiles;
import io.ottla.torture.nodes.Machine;
import io.ottla.torture.nodes.NodeUnderTest;
import io.ottla.torture.run.Run;
import io.ottla.torture.run.ServerUnderTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;

/**
 * A cluster of three brokers on one or three local nodes, and the faults that can be injected into
 * it. Confined to the fault injection thread, unless stated otherwise.
 */
final class Deployment implements AutoCloseable {
  static final int BROKERS = 3;

  static final String CLUSTER = "combined";
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration READY_TIMEOUT = Duration.ofMinutes(3);
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(60);

  private final Run run;
  private final Path directory;
  private final List<String> serverArguments;
  private final List<NodeUnderTest> nodes = new ArrayList<>();
  private final List<Api> apis = new ArrayList<>();
  private List<Integer> kafkaPorts = List.of();

  /**
   * False while the nodes have no cluster. HTTP clients then wait, as behind a load balancer, and
   * keep their leases and cursors.
   */
  private volatile boolean isReachable = true;

  /** A fault of a broker, or of the node that hosts it. */
  enum Fault {
    BROKER_CRASH,
    KILL,
    PAUSE
  }

  Deployment(Run run, Path directory, String... serverArguments) {
    this.run = run;
    this.directory = directory;
    this.serverArguments = List.of(serverArguments);
  }

  /** Starts the nodes and creates the cluster. */
  void start(int nodeCount, PackagedServer build, List<String> jvmOptions)
      throws IOException, InterruptedException {
    startNodes(nodeCount, build, jvmOptions);
    create("/cluster", Api.object().put("name", CLUSTER).put("num_brokers", BROKERS));
  }

  /** Starts the nodes without a cluster. */
  void startNodes(int nodeCount, PackagedServer build, List<String> jvmOptions)
      throws IOException, InterruptedException {
    List<Machine> machines = Machine.onLoopback(nodeCount);
    kafkaPorts = FreePorts.find(BROKERS);
    for (int id = 1; id <= nodeCount; id++) {
      NodeUnderTest node =
          new NodeUnderTest(id, machines, directory.resolve("node-" + id), jvmOptions);
      node.setBuild(build);
      node.addArguments("--kafka-port=" + kafkaPorts.getFirst());
      serverArguments.forEach(node::addArguments);
      nodes.add(node);
      apis.add(new Api(node.url(), REQUEST_TIMEOUT));
      node.launch();
    }
    awaitReady();
  }

  /** Creates a resource. Accepts a 409, because an earlier attempt may have succeeded. */
  void create(String path, JsonNode settings) throws IOException, InterruptedException {
    Api.Reply reply = newClient().post(path, settings);
    if (reply.status() != 409 && reply.status() != 200) {
      reply.expect(201);
    }
  }

  /** Returns a client that begins with a random node. */
  FailoverClient newClient() {
    return new FailoverClient(
        List.copyOf(apis), run.random().nextInt(apis.size()), () -> isReachable);
  }

  String bootstrapServers() {
    return kafkaPorts.stream().map(port -> "127.0.0.1:" + port).collect(Collectors.joining(","));
  }

  /** Returns the faults during which a majority of the brokers keeps running. */
  List<Fault> minorityFaults() {
    return nodes.size() == 1 ? List.of(Fault.BROKER_CRASH) : List.of(Fault.values());
  }

  private NodeUnderTest nodeOf(int broker) {
    return nodes.get((broker - 1) % nodes.size());
  }

  private static String brokerPath(int broker) {
    return "/cluster/" + CLUSTER + "/brokers/" + broker;
  }

  void inject(Fault fault, int broker) throws IOException, InterruptedException {
    for (NodeUnderTest node : nodes) {
      if (!node.isRunning()) {
        throw new IOException("node " + node.id() + " exited unexpectedly");
      }
    }
    switch (fault) {
      case BROKER_CRASH ->
          newClient()
              .post(brokerPath(broker) + "/stop?force=true", Api.object().put("mode", "crash"))
              .expect(200);
      case KILL -> nodeOf(broker).kill();
      case PAUSE -> nodeOf(broker).signal("STOP");
    }
  }

  /** Ends a fault, and waits until all nodes are ready. */
  void revert(Fault fault, int broker) throws IOException, InterruptedException {
    switch (fault) {
      case BROKER_CRASH ->
          newClient().post(brokerPath(broker) + "/start", Api.object()).expect(200);
      case KILL -> nodeOf(broker).launch();
      case PAUSE -> nodeOf(broker).signal("CONT");
    }
    awaitReady();
  }

  /** Stops a node with SIGTERM, and waits for it to exit. */
  void stop(int node) throws InterruptedException {
    if (!nodes.get(node - 1).stop(STOP_TIMEOUT)) {
      run.findings().add(Anomaly.NOT_RECOVERED, "node " + node + " did not stop cleanly");
    }
  }

  /** Starts a stopped node with the given build, and waits until all nodes are in sync. */
  void restart(int node, PackagedServer build) throws IOException, InterruptedException {
    nodes.get(node - 1).setBuild(build);
    nodes.get(node - 1).launch();
    awaitReady();
  }

  /** Kills all nodes, and starts them with empty disks. */
  void loseAllDisks() throws IOException, InterruptedException {
    isReachable = false;
    for (NodeUnderTest node : nodes) {
      node.kill();
    }
    for (NodeUnderTest node : nodes) {
      node.wipe();
      node.launch();
    }
    awaitReady();
  }

  /** Restores the cluster from the bucket, and returns the time of the restore point. */
  Instant restore(Instant at, boolean isDrill) throws IOException, InterruptedException {
    JsonNode request =
        Api.object().put("at", at.toString()).put(isDrill ? "drill" : "take_over", true);
    try (Api api = new Api(nodes.getFirst().url(), READY_TIMEOUT)) {
      Instant time = Instant.parse(api.restore(request).expect(201).required("time").asString());
      if (time.isAfter(at)) {
        throw new IOException("asked for " + at + ", but got the restore point of " + time);
      }
      isReachable = true;
      return time;
    }
  }

  /**
   * Waits until all acknowledged writes are in the bucket, and returns the restore point's number.
   */
  long createRestorePoint() throws IOException, InterruptedException {
    return newClient()
        .post("/cluster/" + CLUSTER + "/backup", Api.object())
        .expect(200)
        .required("restore_point")
        .asLong();
  }

  void deleteCluster() throws IOException, InterruptedException {
    try (Api api = new Api(nodes.getFirst().url(), READY_TIMEOUT)) {
      api.delete("/cluster/" + CLUSTER + "?force=true").expect(204);
    }
  }

  private void awaitReady() throws IOException, InterruptedException {
    for (NodeUnderTest node : nodes) {
      Optional<String> error = node.pollUntilReady(READY_TIMEOUT);
      if (error.isPresent()) {
        throw new IOException("node " + node.id() + " is not ready: " + error.get());
      }
    }
  }

  /** Waits for the replicas to catch up, stops the nodes, and compares the replica files. */
  void stopAndCompareReplicas() throws IOException, InterruptedException {
    List<String> topics = List.of(Event.JOBS, Event.RESULTS, "__consumer_offsets");
    ServerUnderTest.awaitReplicas(apis.getFirst(), topics, READY_TIMEOUT)
        .forEach(lagging -> run.findings().add(Anomaly.NOT_RECOVERED, lagging));
    for (NodeUnderTest node : nodes) {
      stop(node.id());
    }
    Path brokers = Files.createDirectories(directory.resolve("all"));
    for (int broker = 1; broker <= BROKERS; broker++) {
      Files.createSymbolicLink(
          brokers.resolve("broker-" + broker), nodeOf(broker).brokerDirectory(CLUSTER, broker));
    }
    new ReplicaFiles(
            brokers, BROKERS, Map.of(Event.JOBS, Event.PARTITIONS, Event.RESULTS, Event.PARTITIONS))
        .differences()
        .forEach(difference -> run.findings().add(Anomaly.DIVERGENCE, difference));
  }

  /** Kills any nodes that are still running. */
  @Override
  public void close() {
    apis.forEach(Api::close);
    try {
      for (NodeUnderTest node : nodes) {
        node.kill();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // shutdown hooks kill the remaining nodes
    }
  }
}
