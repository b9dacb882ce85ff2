package io.ottla.testkit;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** The nodes of one deployment, each a process on this machine. One owner at a time. */
public final class LocalNodes implements AutoCloseable {
  private final List<ServerProcess.Command> commands;
  private final List<ServerProcess> processes = new CopyOnWriteArrayList<>();
  private final Duration startLimit;

  private LocalNodes(List<ServerProcess.Command> commands, Duration startLimit) {
    this.commands = commands;
    this.startLimit = startLimit;
  }

  /**
   * Starts nodes side by side, and waits until all are ready. Each has the same port after a
   * restart.
   *
   * @param alone the command for each node, as if it were the only one
   */
  public static LocalNodes start(List<ServerProcess.Command> alone, Duration startLimit)
      throws IOException, InterruptedException {
    List<Integer> ports = FreePorts.find(2 * alone.size());
    List<String> peers = new ArrayList<>();
    for (int port : ports.subList(0, alone.size())) {
      peers.add("127.0.0.1:" + port);
    }
    peers.sort(null); // nodes are numbered in this order
    List<ServerProcess.Command> commands = new ArrayList<>();
    for (int i = 0; i < peers.size(); i++) {
      commands.add(
          alone
              .get(i)
              .onPort(ports.get(alone.size() + i))
              .with("--peer", peers.get(i), "--join", String.join(",", peers)));
    }
    LocalNodes nodes = new LocalNodes(commands, startLimit);
    try (ExecutorService each = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<ServerProcess>> starting =
          commands.stream().map(command -> each.submit(() -> nodes.launch(command))).toList();
      for (Future<ServerProcess> one : starting) {
        nodes.processes.add(one.get());
      }
    } catch (ExecutionException e) {
      nodes.close();
      throw new IOException(e.getCause().getMessage(), e.getCause());
    }
    return nodes;
  }

  /** Starts one more node, and waits until it is taken in and ready. */
  public void add(ServerProcess.Command alone) throws IOException, InterruptedException {
    List<Integer> ports = FreePorts.find(2);
    String join = command(1).arguments().getLast();
    commands.add(
        alone
            .onPort(ports.getFirst())
            .with("--peer", "127.0.0.1:" + ports.getLast(), "--join", join));
    processes.add(launch(commands.getLast()));
  }

  private ServerProcess launch(ServerProcess.Command command)
      throws IOException, InterruptedException {
    ServerProcess process = ServerProcess.start(command, startLimit);
    process.killAtExit();
    return process;
  }

  /** Returns the process of a node, whose number is from 1. */
  public ServerProcess node(int id) {
    return processes.get(id - 1);
  }

  /** Returns the processes of all nodes, in the order of their numbers. */
  public List<ServerProcess> all() {
    return List.copyOf(processes);
  }

  /** Returns the command that starts a node. */
  public ServerProcess.Command command(int id) {
    return commands.get(id - 1);
  }

  /** Starts a node again whose process has ended, and waits until it is ready. */
  public void restart(int id) throws IOException, InterruptedException {
    processes.set(id - 1, launch(command(id)));
  }

  /** Returns whether a node's process runs. */
  public boolean isRunning(int id) throws InterruptedException {
    return node(id).awaitEnd(Duration.ZERO).isEmpty();
  }

  /** Kills all nodes that still run. */
  @Override
  public void close() {
    processes.forEach(ServerProcess::close);
  }
}
