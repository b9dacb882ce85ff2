package io.ottla.cli.network;

import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Simulates a remote machine with Linux network and PID namespaces, connected to the host by a veth
 * pair. The file system and CPUs are shared. Not thread-safe.
 *
 * <p>The init process of the namespace reads from a pipe to this JVM and exits when the pipe
 * closes. The kernel then kills all other processes in the namespace and removes the veth pair, so
 * nothing leaks even if the JVM is killed.
 */
final class RemoteMachine implements AutoCloseable {
  private final Process unshareProcess;
  private final String vethName;
  private final List<String> launcher;
  private final int subnetIndex;

  private RemoteMachine(
      Process unshareProcess, String vethName, List<String> launcher, int subnetIndex) {
    this.unshareProcess = unshareProcess;
    this.vethName = vethName;
    this.launcher = launcher;
    this.subnetIndex = subnetIndex;
  }

  /** Skips the test unless it runs as root and the required tools are installed. */
  static void assumeSupported() {
    assumeThat(System.getProperty("user.name"))
        .as("creating a network namespace requires root")
        .isEqualTo("root");
    for (String program : List.of("ip", "unshare", "nsenter")) {
      assumeThat(findExecutable(program)).as(program + " is not on the PATH").isPresent();
    }
  }

  /** Returns the location of a program on the PATH, or empty if it is not found. */
  static Optional<Path> findExecutable(String program) {
    for (String directory : System.getenv("PATH").split(File.pathSeparator, -1)) {
      Path candidate = Path.of(directory, program);
      if (Files.isExecutable(candidate)) {
        return Optional.of(candidate);
      }
    }
    return Optional.empty();
  }

  /** Creates a machine with two IP addresses and connects it to the host. */
  static RemoteMachine start() throws IOException, InterruptedException {
    Process unshare =
        new ProcessBuilder("unshare", "--net", "--pid", "--fork", "--kill-child", "cat").start();
    // Concurrent test runs have different process ids.
    int id = (int) (ProcessHandle.current().pid() % 8_192);
    String vethName = "ottla" + id;
    try {
      String pid = Long.toString(awaitInitProcess(unshare).pid());
      List<String> launcher = List.of("nsenter", "--target", pid, "--net", "--pid");
      RemoteMachine machine = new RemoteMachine(unshare, vethName, launcher, id);
      machine.connect(pid);
      return machine;
    } catch (IOException | InterruptedException | RuntimeException e) {
      unshare.destroyForcibly();
      throw e;
    }
  }

  private static ProcessHandle awaitInitProcess(Process unshare)
      throws IOException, InterruptedException {
    Optional<ProcessHandle> child = unshare.children().findFirst();
    while (child.isEmpty()) {
      if (unshare.waitFor(5, TimeUnit.MILLISECONDS)) {
        throw new IOException("failed to create a network namespace: " + readStderr(unshare));
      }
      child = unshare.children().findFirst();
    }
    return child.get();
  }

  private static String readStderr(Process process) throws IOException {
    return new String(process.getErrorStream().readAllBytes(), StandardCharsets.UTF_8).strip();
  }

  private void connect(String pid) throws IOException, InterruptedException {
    localIp("link", "add", vethName, "type", "veth", "peer", "name", "eth0", "netns", pid);
    localIp("address", "add", address(1) + "/29", "dev", vethName);
    localIp("link", "set", vethName, "up");
    remoteIp("address", "add", address() + "/29", "dev", "eth0");
    remoteIp("address", "add", secondAddress() + "/29", "dev", "eth0");
    remoteIp("link", "set", "lo", "up");
    remoteIp("link", "set", "eth0", "up");
  }

  private static void localIp(String... arguments) throws IOException, InterruptedException {
    runIp(List.of(), arguments);
  }

  private void remoteIp(String... arguments) throws IOException, InterruptedException {
    runIp(launcher, arguments);
  }

  private static void runIp(List<String> launcher, String... arguments)
      throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(launcher);
    command.add("ip");
    command.addAll(List.of(arguments));
    Process process = new ProcessBuilder(command).start();
    String stderr = readStderr(process);
    if (process.waitFor() != 0) {
      throw new IOException(String.join(" ", command) + ": " + stderr);
    }
  }

  /**
   * Returns an address in the range reserved for benchmarking (RFC 2544). Each veth pair has its
   * own /29 subnet.
   */
  private String address(int host) {
    return "198.18.%d.%d".formatted(subnetIndex / 32, subnetIndex % 32 * 8 + host);
  }

  /** Returns the primary IP address of the simulated machine. */
  String address() {
    return address(2);
  }

  /** Returns the secondary IP address of the simulated machine. */
  String secondAddress() {
    return address(3);
  }

  /** Returns the command prefix that runs a command on the simulated machine. */
  List<String> launcher() {
    return launcher;
  }

  /** Kills all processes on the machine and waits for them to exit. */
  @Override
  public void close() throws IOException {
    unshareProcess.getOutputStream().close();
    unshareProcess.onExit().join();
  }
}
