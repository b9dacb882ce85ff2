package io.ottla.driver;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** A multi-node deployment whose nodes run as local processes. Not thread-safe. */
public final class LocalNodes implements AutoCloseable {
  private final List<ServerProcess.Command> commands;
  private final List<ServerProcess> processes = new CopyOnWriteArrayList<>();
  private final Duration startTimeout;

  private LocalNodes(List<ServerProcess.Command> commands, Duration startTimeout) {
    this.commands = commands;
    this.startTimeout = startTimeout;
  }

  /**
   * Starts the nodes concurrently and waits until all are ready. Their ports are stable across
   * restarts.
   *
   * @param standaloneCommands one single-node command per node; the peer options are added here
   */
  public static LocalNodes start(
      List<ServerProcess.Command> standaloneCommands, Duration startTimeout)
      throws IOException, InterruptedException {
    List<Integer> ports = FreePorts.find(2 * standaloneCommands.size());
    List<String> peers = new ArrayList<>();
    for (int port : ports.subList(0, standaloneCommands.size())) {
      peers.add("127.0.0.1:" + port);
    }
    peers.sort(null); // node ids are assigned in this order
    List<ServerProcess.Command> commands = new ArrayList<>();
    for (int i = 0; i < peers.size(); i++) {
      commands.add(
          standaloneCommands
              .get(i)
              .withPort(ports.get(standaloneCommands.size() + i))
              .withArguments("--peer", peers.get(i), "--join", String.join(",", peers)));
    }
    LocalNodes nodes = new LocalNodes(commands, startTimeout);
    try (ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<ServerProcess>> futures =
          commands.stream().map(command -> executor.submit(() -> nodes.launch(command))).toList();
      for (Future<ServerProcess> future : futures) {
        nodes.processes.add(future.get());
      }
    } catch (ExecutionException e) {
      nodes.close();
      throw new IOException(e.getCause().getMessage(), e.getCause());
    }
    return nodes;
  }

  /** Starts an additional node, and waits until it has joined and is ready. */
  public void add(ServerProcess.Command standaloneCommand)
      throws IOException, InterruptedException {
    List<Integer> ports = FreePorts.find(2);
    String join = command(1).arguments().getLast();
    commands.add(
        standaloneCommand
            .withPort(ports.getFirst())
            .withArguments("--peer", "127.0.0.1:" + ports.getLast(), "--join", join));
    processes.add(launch(commands.getLast()));
  }

  private ServerProcess launch(ServerProcess.Command command)
      throws IOException, InterruptedException {
    ServerProcess process = ServerProcess.start(command, startTimeout);
    process.killAtExit();
    return process;
  }

  /** Returns a node's process. Node ids start at 1. */
  public ServerProcess node(int id) {
    return processes.get(id - 1);
  }

  /** Returns the processes of all nodes, sorted by node id. */
  public List<ServerProcess> all() {
    return List.copyOf(processes);
  }

  /** Returns the command that starts a node. */
  public ServerProcess.Command command(int id) {
    return commands.get(id - 1);
  }

  /** Restarts a node whose process has exited, and waits until it is ready. */
  public void restart(int id) throws IOException, InterruptedException {
    processes.set(id - 1, launch(command(id)));
  }

  /** Returns whether a node's process is running. */
  public boolean isRunning(int id) throws InterruptedException {
    return node(id).awaitExit(Duration.ZERO).isEmpty();
  }

  /** Kills all running nodes. */
  @Override
  public void close() {
    processes.forEach(ServerProcess::close);
  }
}
