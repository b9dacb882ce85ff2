package io.ottla.demo;

import io.ottla.testkit.LocalNodes;
import io.ottla.testkit.ServerProcess;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The nodes that the demo starts for itself. Crashing a broker kills its node. One owner at a time.
 */
final class DemoNodes implements Outage {
  private static final Duration START_LIMIT = Duration.ofSeconds(60);
  private static final Duration STOP_LIMIT = Duration.ofSeconds(15);

  private final LocalNodes nodes;

  private DemoNodes(LocalNodes nodes) {
    this.nodes = nodes;
  }

  /** Starts so many nodes side by side, and waits until all are ready. */
  static DemoNodes start(int count) throws IOException, InterruptedException {
    List<ServerProcess.Command> alone = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      alone.add(ServerProcess.Command.inNewDirectory("demo-node-"));
    }
    return new DemoNodes(LocalNodes.start(alone, START_LIMIT));
  }

  List<ServerProcess> processes() {
    return nodes.all();
  }

  /** Returns the data directory of a node, which has the same number as its brokers. */
  Path dataDirectory(int node) {
    return nodes.command(node).workingDirectory().resolve("data");
  }

  /**
   * Returns the URL of the last node. All lead as many partitions, so the tour crashes the first.
   */
  URI survivor() {
    return nodes.all().getLast().url();
  }

  @Override
  public String name(int broker) {
    return "Node " + broker;
  }

  @Override
  public void crash(int broker) throws InterruptedException {
    nodes.node(broker).kill();
  }

  @Override
  public void heal() throws IOException, InterruptedException {
    for (int id = 1; id <= nodes.all().size(); id++) {
      if (!nodes.isRunning(id)) {
        nodes.restart(id);
      }
    }
  }

  void stop() throws InterruptedException {
    for (ServerProcess process : nodes.all()) {
      if (process.terminate(STOP_LIMIT).isEmpty()) {
        process.kill();
      }
    }
  }
}
