package io.ottla.torture;

import io.ottla.testkit.Api;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.history.History;
import io.ottla.torture.history.ReplicaFiles;
import io.ottla.torture.load.Workload;
import io.ottla.torture.nodes.AttackedNode;
import io.ottla.torture.nodes.Machine;
import io.ottla.torture.nodes.NodeFaults;
import io.ottla.torture.nodes.Probes;
import io.ottla.torture.run.AttackedServer;
import io.ottla.torture.run.Insistence;
import io.ottla.torture.run.Run;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import tools.jackson.databind.JsonNode;

/**
 * A deployment of several nodes under mixed load that is judged at the end. One owner, the
 * attacker.
 */
final class LoadedNodes implements AutoCloseable {
  private static final Map<String, Integer> TOPICS = Map.of("orders", 3, "visits", 2);
  private static final Duration START_WITHIN = Duration.ofMinutes(3);
  private static final Duration READY_WITHIN = Duration.ofSeconds(60);
  private static final Duration HEAL_WITHIN = Duration.ofSeconds(60);
  private static final Duration STOP_LIMIT = Duration.ofSeconds(30);
  private static final long POLL_NANOS = 20_000_000;

  private final Run run;
  private final Path directory;
  private final List<AttackedNode> nodes = new ArrayList<>();
  private final History history;
  private final Workload workload;
  private Probes probes;

  private LoadedNodes(Run run, Path directory, Workload.Size size) {
    this.run = run;
    this.directory = directory;
    this.history = new History(run.seed(), run.findings());
    this.workload = new Workload(history, TOPICS, size, run.random().split());
    this.probes = new Probes(List.of(), run.findings());
  }

  /**
   * Starts a node on each machine, creates topics and starts the clients.
   *
   * @param directory the directory for all of the nodes' files
   * @param jvmOptions the options behind those that every server gets
   * @param rest the pause of each client between its requests
   */
  static LoadedNodes start(
      Run run,
      Path directory,
      List<Machine> machines,
      List<String> jvmOptions,
      Workload.Size size,
      Duration rest)
      throws IOException, InterruptedException {
    LoadedNodes loaded = new LoadedNodes(run, directory, size);
    try {
      for (int id = 1; id <= machines.size(); id++) {
        loaded.nodes.add(
            new AttackedNode(id, machines, directory.resolve("node-" + id), jvmOptions));
      }
      loaded.start(rest);
      return loaded;
    } catch (IOException | InterruptedException | RuntimeException e) {
      loaded.close();
      throw e;
    }
  }

  private void start(Duration rest) throws IOException, InterruptedException {
    for (AttackedNode node : nodes) {
      node.launch();
    }
    for (AttackedNode node : nodes) {
      String obstacle = obstacle(node, START_WITHIN);
      if (!obstacle.isEmpty()) {
        throw new IOException("node " + node.id() + " has not started, and says " + obstacle);
      }
    }
    List<URI> urls = nodes.stream().map(AttackedNode::url).toList();
    workload.site().serveAll(urls);
    workload.create(brokers(), Api.object().put("segment_bytes", 1 << 20));
    Insistence.post(
            workload.site().api(),
            "/topic",
            Api.object().put("name", Probes.TOPIC).put("partitions", brokers()))
        .expect(201);
    workload.site().rest(rest);
    workload.start();
    probes = new Probes(urls, run.findings());
  }

  private int brokers() {
    return Math.ceilDiv(nodes.size(), 3) * 3;
  }

  List<AttackedNode> nodes() {
    return nodes;
  }

  AttackedNode node(int id) {
    return nodes.get(id - 1);
  }

  Probes probes() {
    return probes;
  }

  /**
   * Waits until all nodes are ready. A node that is not ready in time is a finding.
   *
   * @throws IOException if it does not become ready later, either. The next fault might take the
   *     majority then, which no deployment survives
   */
  void awaitReady() throws IOException, InterruptedException {
    for (AttackedNode node : nodes) {
      String obstacle = obstacle(node, READY_WITHIN);
      if (!obstacle.isEmpty()) {
        run.findings()
            .add(
                Anomaly.NOT_HEALED,
                "node " + node.id() + " was not ready in time, and says " + obstacle);
        if (!obstacle(node, START_WITHIN).isEmpty()) {
          throw new IOException("the attack ends, as node " + node.id() + " stays unready");
        }
      }
    }
  }

  /** Waits until a node is ready. Returns what it says if it is not ready in time, or else "". */
  private static String obstacle(AttackedNode node, Duration limit) throws InterruptedException {
    long deadline = System.nanoTime() + limit.toNanos();
    String last = "nothing";
    try (Api api = new Api(node.url(), Duration.ofSeconds(5))) {
      while (System.nanoTime() - deadline < 0) {
        try {
          Api.Reply reply = api.get("/health/ready");
          if (reply.status() == 200) {
            return "";
          }
          last = reply.body().toString();
        } catch (IOException e) {
          last = e.toString(); // it does not listen yet, or stands still
        }
        LockSupport.parkNanos(POLL_NANOS);
      }
    }
    return last;
  }

  /**
   * Returns the number of the leading node. Waits until a node knows it.
   *
   * @throws IOException if none knows it in time
   */
  int leading() throws IOException, InterruptedException {
    long deadline = System.nanoTime() + START_WITHIN.toNanos();
    while (System.nanoTime() - deadline < 0) {
      for (AttackedNode node : nodes) {
        try (Api api = new Api(node.url(), Duration.ofSeconds(2))) {
          for (JsonNode each : api.get("/node").body().path("nodes")) {
            if (each.path("leading").asBoolean()) {
              return each.path("id").asInt();
            }
          }
        } catch (IOException e) {
          // Another node may know.
        }
      }
      LockSupport.parkNanos(POLL_NANOS);
    }
    throw new IOException("the attack ends, as no node leads");
  }

  /** Waits until another event is acked. It is a finding if that takes too long. */
  void awaitProgress() {
    long before = history.ackedCount();
    long deadline = System.nanoTime() + HEAL_WITHIN.toNanos();
    while (history.ackedCount() == before) {
      if (System.nanoTime() - deadline > 0) {
        run.findings().add(Anomaly.NOT_HEALED, "nothing is acked, although all nodes are ready");
        return;
      }
      LockSupport.parkNanos(POLL_NANOS);
    }
  }

  /**
   * Ends the load, waits for every replica, reads everything, stops the nodes and compares the
   * replicas' files.
   */
  void judge() throws IOException, InterruptedException {
    workload.stop();
    probes.close();
    JsonNode homes = NodeFaults.awaitRest(node(1));
    List<String> topics = new ArrayList<>(workload.site().topics());
    topics.add("__consumer_offsets");
    AttackedServer.awaitReplicas(workload.site().api(), topics, HEAL_WITHIN)
        .forEach(behind -> run.findings().add(Anomaly.NOT_HEALED, behind));
    workload.readAllAndJudge();
    Path cluster = Files.createDirectories(directory.resolve("all"));
    for (AttackedNode node : nodes) {
      if (!node.stop(STOP_LIMIT)) {
        run.findings().add(Anomaly.NOT_HEALED, "node " + node.id() + " did not stop cleanly");
      }
      for (JsonNode broker : homes.get(node.id() - 1).required("brokers")) {
        int id = broker.required("id").asInt();
        Files.createSymbolicLink(
            cluster.resolve("broker-" + id), node.broker(Workload.CLUSTER, id));
      }
    }
    new ReplicaFiles(cluster, brokers(), TOPICS)
        .differences()
        .forEach(difference -> run.findings().add(Anomaly.DIVERGENCE, difference));
  }

  /** Prints the figures of the run. */
  void report() {
    workload.report();
  }

  /** Ends all clients and all nodes that still run. */
  @Override
  public void close() {
    workload.site().end();
    probes.close();
    try {
      for (AttackedNode node : nodes) {
        node.kill();
      }
      workload.stop();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // what still runs ends with this process
    }
  }
}
