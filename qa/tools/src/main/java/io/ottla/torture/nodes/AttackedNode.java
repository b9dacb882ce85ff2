package io.ottla.torture.nodes;

import io.ottla.testkit.PackagedServer;
import io.ottla.testkit.ServerProcess;
import io.ottla.torture.clock.WallClock;
import io.ottla.torture.run.AttackedServer;
import io.ottla.torture.run.Trees;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** One node of an attacked deployment, across its restarts. One owner, the attacker. */
public final class AttackedNode {
  private final int id;
  private final Machine machine;
  private final Path directory;
  private final List<String> moreJvmOptions;
  private final List<String> arguments;
  private final PackagedServer packaged = AttackedServer.packaged();
  private final WallClock clock;
  private @Nullable Process process;

  /**
   * @param id the node's number, from 1
   * @param machines the machines of all nodes, in the order of their numbers
   * @param directory the node's working directory, with its log and its data
   * @param moreJvmOptions the options behind those that every server gets
   */
  public AttackedNode(int id, List<Machine> machines, Path directory, List<String> moreJvmOptions)
      throws IOException {
    this.id = id;
    this.machine = machines.get(id - 1);
    this.directory = Files.createDirectories(directory);
    this.moreJvmOptions = List.copyOf(moreJvmOptions);
    this.clock = WallClock.create(packaged, directory);
    this.arguments =
        List.of(
            "--host",
            machine.host(),
            "--port",
            Integer.toString(machine.port()),
            "--data-dir",
            data().toString(),
            "--peer",
            machine.peer(),
            "--join",
            machines.stream().map(Machine::peer).collect(Collectors.joining(",")),
            "--insecure",
            // The probes of ten seconds wait together, and all clients have one address.
            "--limits-connections-per-address",
            "900");
  }

  public int id() {
    return id;
  }

  Path data() {
    return directory.resolve("data");
  }

  /** The file with what the node has printed. */
  public Path log() {
    return directory.resolve("server.log");
  }

  /** The directory of the node's broker of a cluster. */
  public Path broker(String cluster, int broker) {
    return data().resolve(cluster).resolve("broker-" + broker);
  }

  public URI url() {
    return URI.create("http://" + machine.host() + ":" + machine.port());
  }

  /** Sets how far the node's wall clock is off, now and after later starts. */
  public void shiftClock(Duration time) throws IOException {
    clock.shiftBy(time);
  }

  /** Starts the node without waiting until it is ready. It may be cut off from the others. */
  public void launch() throws IOException {
    List<String> options = new ArrayList<>(packaged.jvmOptions());
    options.addAll(moreJvmOptions);
    options.add(clock.jvmOption());
    Process launched =
        new ServerProcess.Command(
                machine.launcher(), packaged.classPath(), options, arguments, directory, log())
            .launch();
    Runtime.getRuntime().addShutdownHook(new Thread(launched::destroyForcibly));
    process = launched;
  }

  private Process started() {
    return Objects.requireNonNull(process, "the node was never started");
  }

  public boolean isRunning() {
    return process != null && process.isAlive();
  }

  /** Ends the node with SIGKILL. */
  public void kill() throws InterruptedException {
    if (process != null) {
      process.destroyForcibly().waitFor();
    }
  }

  /**
   * Ends the node with SIGTERM, and with SIGKILL if that takes too long.
   *
   * @return whether it ended cleanly
   */
  public boolean stop(Duration limit) throws InterruptedException {
    started().destroy();
    boolean ended = started().waitFor(limit.toMillis(), TimeUnit.MILLISECONDS);
    kill();
    return ended && started().exitValue() == 0;
  }

  /** Sends a signal, such as STOP and CONT. */
  public void signal(String name) throws IOException, InterruptedException {
    new ProcessBuilder("kill", "-" + name, Long.toString(started().pid())).start().waitFor();
  }

  /** Removes all data of a node that does not run, as if its disk were lost. */
  public void wipe() throws IOException {
    Trees.delete(data());
  }
}
