package io.ottla.torture;

import io.ottla.driver.Api;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.history.History;
import io.ottla.torture.history.ReplicaFiles;
import io.ottla.torture.load.Workload;
import io.ottla.torture.nodes.Machine;
import io.ottla.torture.nodes.NodeFaults;
import io.ottla.torture.nodes.NodeUnderTest;
import io.ottla.torture.nodes.Probes;
import io.ottla.torture.run.RetryingRequests;
import io.ottla.torture.run.Run;
import io.ottla.torture.run.ServerUnderTest;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import tools.jackson.databind.JsonNode;

/**
 * Runs a multi-node deployment under a mixed workload and verifies its data at the end. Confined to
 * the fault injection thread.
 */
final class MultiNodeHarness implements AutoCloseable {
  private static final Map<String, Integer> TOPICS = Map.of("orders", 3, "visits", 2);
  private static final Duration START_TIMEOUT = Duration.ofMinutes(3);
  private static final Duration READY_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration RECOVERY_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);
  private static final long POLL_NANOS = 20_000_000;

  private final Run run;
  private final Path directory;
  private final List<NodeUnderTest> nodes = new ArrayList<>();
  private final History history;
  private final Workload workload;
  private Probes probes;

  private MultiNodeHarness(Run run, Path directory, Workload.Size size) {
    this.run = run;
    this.directory = directory;
    this.history = new History(run.seed(), run.findings());
    this.workload = new Workload(history, TOPICS, size, run.random().split());
    this.probes = new Probes(List.of(), run.findings());
  }

  /**
   * Starts a node on each machine, creates the topics and starts the clients.
   *
   * @param directory parent directory for the files of all nodes
   * @param jvmOptions JVM options to append to the defaults
   * @param thinkTime delay between the requests of each client
   */
  static MultiNodeHarness start(
      Run run,
      Path directory,
      List<Machine> machines,
      List<String> jvmOptions,
      Workload.Size size,
      Duration thinkTime)
      throws IOException, InterruptedException {
    MultiNodeHarness harness = new MultiNodeHarness(run, directory, size);
    try {
      for (int id = 1; id <= machines.size(); id++) {
        harness.nodes.add(
            new NodeUnderTest(id, machines, directory.resolve("node-" + id), jvmOptions));
      }
      harness.start(thinkTime);
      return harness;
    } catch (IOException | InterruptedException | RuntimeException e) {
      harness.close();
      throw e;
    }
  }

  private void start(Duration thinkTime) throws IOException, InterruptedException {
    for (NodeUnderTest node : nodes) {
      node.enableClockShifts();
      node.launch();
    }
    for (NodeUnderTest node : nodes) {
      Optional<String> error = node.pollUntilReady(START_TIMEOUT);
      if (error.isPresent()) {
        throw new IOException("node " + node.id() + " failed to start: " + error.get());
      }
    }
    List<URI> urls = nodes.stream().map(NodeUnderTest::url).toList();
    workload.context().setServerUrls(urls);
    workload.create(brokerCount(), Api.object().put("segment_bytes", 1 << 20));
    RetryingRequests.post(
            workload.context().api(),
            "/topic",
            Api.object().put("name", Probes.TOPIC).put("partitions", brokerCount()))
        .expect(201);
    workload.context().setThinkTime(thinkTime);
    workload.start();
    probes = new Probes(urls, run.findings());
  }

  private int brokerCount() {
    return Math.ceilDiv(nodes.size(), 3) * 3;
  }

  List<NodeUnderTest> nodes() {
    return nodes;
  }

  NodeUnderTest node(int id) {
    return nodes.get(id - 1);
  }

  Probes probes() {
    return probes;
  }

  /**
   * Waits until all nodes are ready, and records an anomaly for each that is late.
   *
   * @throws IOException if a node is still not ready after a further grace period. The run must
   *     then stop, because the next fault could take out a majority.
   */
  void awaitReady() throws IOException, InterruptedException {
    for (NodeUnderTest node : nodes) {
      Optional<String> error = node.pollUntilReady(READY_TIMEOUT);
      if (error.isPresent()) {
        run.findings()
            .add(
                Anomaly.NOT_RECOVERED,
                "node " + node.id() + " was not ready in time: " + error.get());
        if (node.pollUntilReady(START_TIMEOUT).isPresent()) {
          throw new IOException("aborting: node " + node.id() + " is still not ready");
        }
      }
    }
  }

  /**
   * Waits until any node reports a controller, and returns the controller's node id.
   *
   * @throws IOException on timeout
   */
  int awaitControllerId() throws IOException, InterruptedException {
    long deadline = System.nanoTime() + START_TIMEOUT.toNanos();
    while (System.nanoTime() - deadline < 0) {
      for (NodeUnderTest node : nodes) {
        try (Api api = new Api(node.url(), Duration.ofSeconds(2))) {
          for (JsonNode status : api.get("/node").body().path("nodes")) {
            if (status.path("controller").asBoolean()) {
              return status.path("id").asInt();
            }
          }
        } catch (IOException e) {
          // Try the next node.
        }
      }
      LockSupport.parkNanos(POLL_NANOS);
    }
    throw new IOException("aborting: no controller was elected");
  }

  /** Waits until another event is acknowledged. Records an anomaly on timeout. */
  void awaitProgress() {
    long ackedBefore = history.ackedCount();
    long deadline = System.nanoTime() + RECOVERY_TIMEOUT.toNanos();
    while (history.ackedCount() == ackedBefore) {
      if (System.nanoTime() - deadline > 0) {
        run.findings()
            .add(Anomaly.NOT_RECOVERED, "no events are acked although all nodes are ready");
        return;
      }
      LockSupport.parkNanos(POLL_NANOS);
    }
  }

  /**
   * Stops the workload, waits for the replicas to catch up and verifies all events. Then stops the
   * nodes and compares the replica files.
   */
  void verify() throws IOException, InterruptedException {
    workload.stop();
    probes.close();
    JsonNode assignments = NodeFaults.awaitStable(node(1));
    List<String> topics = new ArrayList<>(workload.context().topics());
    topics.add("__consumer_offsets");
    ServerUnderTest.awaitReplicas(workload.context().api(), topics, RECOVERY_TIMEOUT)
        .forEach(lagging -> run.findings().add(Anomaly.NOT_RECOVERED, lagging));
    workload.readAllAndVerify();
    Path clusterDirectory = Files.createDirectories(directory.resolve("all"));
    for (NodeUnderTest node : nodes) {
      if (!node.stop(STOP_TIMEOUT)) {
        run.findings().add(Anomaly.NOT_RECOVERED, "node " + node.id() + " did not stop cleanly");
      }
      for (JsonNode broker : assignments.get(node.id() - 1).required("brokers")) {
        int id = broker.required("id").asInt();
        Files.createSymbolicLink(
            clusterDirectory.resolve("broker-" + id), node.brokerDirectory(Workload.CLUSTER, id));
      }
    }
    new ReplicaFiles(clusterDirectory, brokerCount(), TOPICS)
        .differences()
        .forEach(difference -> run.findings().add(Anomaly.DIVERGENCE, difference));
  }

  /** Prints the statistics of the run. */
  void report() {
    workload.report();
  }

  /** Stops the clients and kills any nodes that are still running. */
  @Override
  public void close() {
    workload.context().stop();
    probes.close();
    try {
      for (NodeUnderTest node : nodes) {
        node.kill();
      }
      workload.stop();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // shutdown hooks kill the remaining nodes
    }
  }
}
