package io.ottla.demo;

import io.ottla.driver.LocalNodes;
import io.ottla.driver.ServerProcess;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A local multi-node deployment started by the demo. Crashing a broker kills its node. Not
 * thread-safe.
 */
final class DemoNodes implements Outage {
  private final LocalNodes nodes;

  private DemoNodes(LocalNodes nodes) {
    this.nodes = nodes;
  }

  /** Starts {@code count} nodes and waits until all are ready. */
  static DemoNodes start(int count) throws IOException, InterruptedException {
    List<ServerProcess.Command> commands = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      commands.add(ServerProcess.Command.inNewDirectory("demo-node-"));
    }
    return new DemoNodes(LocalNodes.start(commands, Wait.TIMEOUT));
  }

  List<ServerProcess> processes() {
    return nodes.all();
  }

  /** Returns the data directory of a node. A node has the same id as its brokers. */
  Path dataDirectory(int node) {
    return nodes.command(node).workingDirectory().resolve("data");
  }

  /** Returns the URL of the last node, which is never crashed. */
  URI survivorUrl() {
    return nodes.all().getLast().url();
  }

  @Override
  public String displayName(int broker) {
    return "Node " + broker;
  }

  @Override
  public boolean canCrash(int broker) {
    return broker != nodes.all().size();
  }

  @Override
  public void crash(int broker) throws InterruptedException {
    nodes.node(broker).kill();
  }

  @Override
  public void recover() throws IOException, InterruptedException {
    for (int id = 1; id <= nodes.all().size(); id++) {
      if (!nodes.isRunning(id)) {
        nodes.restart(id);
      }
    }
  }

  void stop() throws InterruptedException {
    for (ServerProcess process : nodes.all()) {
      if (process.terminate(Wait.TIMEOUT).isEmpty()) {
        process.kill();
      }
    }
  }
}
