package io.ottla.torture.nodes;

import io.ottla.driver.Api;
import io.ottla.driver.DirectoryTrees;
import io.ottla.driver.PackagedServer;
import io.ottla.driver.ServerProcess;
import io.ottla.torture.clock.ClockShifter;
import io.ottla.torture.run.ServerUnderTest;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One node of the deployment under test, across restarts. Confined to the fault injection thread.
 */
public final class NodeUnderTest {
  private static final long POLL_NANOS = 20_000_000;

  private final int id;
  private final Machine machine;
  private final Path directory;
  private final List<String> extraJvmOptions;
  private final List<String> arguments;
  private PackagedServer packaged = ServerUnderTest.packaged();
  private @Nullable ClockShifter clockShifter;
  private @Nullable Process process;

  /**
   * Prepares a node without starting it.
   *
   * @param id the node id, starting at 1
   * @param machines the machines of all nodes, in id order; just one for a single-node server
   * @param directory the node's working directory, for its log and data
   * @param extraJvmOptions JVM options to append to the defaults
   */
  public NodeUnderTest(int id, List<Machine> machines, Path directory, List<String> extraJvmOptions)
      throws IOException {
    this.id = id;
    this.machine = machines.get(id - 1);
    this.directory = Files.createDirectories(directory);
    this.extraJvmOptions = List.copyOf(extraJvmOptions);
    this.arguments =
        new ArrayList<>(
            List.of(
                "--host",
                machine.host(),
                "--port",
                Integer.toString(machine.port()),
                "--data-dir",
                dataDirectory().toString(),
                "--insecure",
                // Ten seconds' worth of probes can be pending at once, and all clients use one
                // address.
                "--limits-connections-per-address",
                "900"));
    if (machines.size() > 1) {
      String peers = machines.stream().map(Machine::peerAddress).collect(Collectors.joining(","));
      arguments.addAll(List.of("--peer", machine.peerAddress(), "--join", peers));
    }
  }

  public int id() {
    return id;
  }

  /** Adds server arguments, which take effect at the next start. */
  public void addArguments(String... extraArguments) {
    arguments.addAll(List.of(extraArguments));
  }

  public Path dataDirectory() {
    return directory.resolve("data");
  }

  /** Returns the file that captures the node's output. */
  public Path log() {
    return directory.resolve("server.log");
  }

  /** Returns the directory of the given broker on this node. */
  public Path brokerDirectory(String cluster, int broker) {
    return dataDirectory().resolve(cluster).resolve("broker-" + broker);
  }

  public String peerAddress() {
    return machine.peerAddress();
  }

  public URI url() {
    return URI.create("http://" + machine.host() + ":" + machine.port());
  }

  /** Installs the agent that {@link #shiftClock} needs, from the next start on. */
  public void enableClockShifts() throws IOException {
    clockShifter = ClockShifter.create(packaged, directory);
  }

  /** Sets the offset of the node's wall clock. It stays in effect across restarts. */
  public void shiftClock(Duration shift) throws IOException {
    Objects.requireNonNull(clockShifter, "clock shifts are not enabled").setShift(shift);
  }

  /**
   * Stops the process for a time that its guarded clock does not count, like a suspended machine.
   * Needs {@link #enableClockShifts}.
   */
  public void suspend(Duration duration) throws IOException, InterruptedException {
    signal("STOP");
    Thread.sleep(duration);
    Objects.requireNonNull(clockShifter, "clock shifts are not enabled").addSuspension(duration);
    signal("CONT");
  }

  /** Selects the build for the following launches. */
  public void setBuild(PackagedServer build) {
    packaged = build;
  }

  /** Starts the node without waiting for readiness, since it may be partitioned from the others. */
  public void launch() throws IOException {
    List<String> options = new ArrayList<>(packaged.jvmOptions());
    options.addAll(extraJvmOptions);
    if (clockShifter != null) {
      options.add(clockShifter.jvmOption());
    }
    Process launched =
        new ServerProcess.Command(
                machine.launcher(), packaged.classPath(), options, arguments, directory, log())
            .launch();
    Runtime.getRuntime().addShutdownHook(new Thread(launched::destroyForcibly));
    process = launched;
  }

  /** Waits until the node is ready. Returns the last error if it was not ready in time. */
  public Optional<String> pollUntilReady(Duration timeout) throws InterruptedException {
    long deadline = System.nanoTime() + timeout.toNanos();
    String lastError = "nothing";
    try (Api api = new Api(url(), Duration.ofSeconds(5))) {
      while (System.nanoTime() - deadline < 0) {
        try {
          Api.Reply reply = api.get("/health/ready?scope=node");
          if (reply.status() == 200) {
            return Optional.empty();
          }
          lastError = reply.body().toString();
        } catch (IOException e) {
          lastError = e.toString(); // not listening yet, or paused
        }
        LockSupport.parkNanos(POLL_NANOS);
      }
    }
    return Optional.of(lastError);
  }

  /** Returns whether the node reports that all its replicas are in sync. */
  boolean isInSync() throws InterruptedException {
    try (Api api = new Api(url(), Duration.ofSeconds(5))) {
      return api.get("/health/ready?scope=node").status() == 200;
    } catch (IOException e) {
      return false;
    }
  }

  private Process requireProcess() {
    return Objects.requireNonNull(process, "the node was never started");
  }

  public boolean isRunning() {
    return process != null && process.isAlive();
  }

  /** Kills the node with SIGKILL and waits for it to exit. */
  public void kill() throws InterruptedException {
    if (process != null) {
      process.destroyForcibly().waitFor();
    }
  }

  /**
   * Stops the node with SIGTERM, followed by SIGKILL after the timeout.
   *
   * @return whether it exited with code 0 in time
   */
  public boolean stop(Duration timeout) throws InterruptedException {
    requireProcess().destroy();
    boolean exited = requireProcess().waitFor(timeout.toMillis(), TimeUnit.MILLISECONDS);
    kill();
    return exited && requireProcess().exitValue() == 0;
  }

  /** Sends a signal, such as STOP or CONT. */
  public void signal(String name) throws IOException, InterruptedException {
    String pid = Long.toString(requireProcess().pid());
    if (new ProcessBuilder("kill", "-" + name, pid).start().waitFor() != 0) {
      throw new IOException("could not send SIG" + name + " to node " + id);
    }
  }

  /** Deletes all data of a stopped node, to simulate the loss of its disk. */
  public void wipe() throws IOException {
    DirectoryTrees.delete(dataDirectory());
  }
}
