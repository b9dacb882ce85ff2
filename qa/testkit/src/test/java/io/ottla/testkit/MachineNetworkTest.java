package io.ottla.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the cleanup of network namespaces and of their processes. Requires root. */
@Tag("merge")
class MachineNetworkTest {

  /** A child process that owns a network namespace and runs a program in it. */
  private record NetworkOwner(Process process, String namespace, ProcessHandle program) {
    static NetworkOwner start() throws IOException {
      Process process =
          new ProcessBuilder(
                  Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                  "-cp",
                  System.getProperty("java.class.path"),
                  MachineNetworkTest.class.getName())
              .redirectErrorStream(true)
              .start();
      BufferedReader output = process.inputReader(StandardCharsets.UTF_8);
      String namespace = output.readLine();
      return new NetworkOwner(
          process, namespace, ProcessHandle.of(Long.parseLong(output.readLine())).orElseThrow());
    }

    boolean namespaceExists() throws IOException {
      Process list = new ProcessBuilder("ip", "netns", "list").start();
      return new String(list.getInputStream().readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .anyMatch(line -> line.split(" ", 2)[0].equals(namespace));
    }

    void stop() throws InterruptedException {
      process.destroy(); // a clean shutdown removes the namespace
      process.waitFor();
      program.destroyForcibly();
    }
  }

  /**
   * Runs the child process: creates a network namespace, starts a program in it, prints the
   * namespace and the program's pid, and waits until terminated.
   */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    MachineNetwork network = MachineNetwork.create(1);
    List<String> command = new ArrayList<>(network.launcher(1));
    System.out.println(command.getLast());
    command.addAll(List.of("sleep", "600"));
    Process program = new ProcessBuilder(command).start();
    System.out.println(program.pid());
    program.waitFor();
  }

  @Test
  void createRemovesNamespacesOfDeadProcessesOnly() throws Exception {
    assumeThat(MachineNetwork.isSupported()).as("requires root, ip, nft and tc").isTrue();
    NetworkOwner killed = NetworkOwner.start();
    NetworkOwner running = NetworkOwner.start();
    try {
      killed.process().destroyForcibly().waitFor();
      assertThat(killed.program().isAlive()).isTrue();
      assertThat(killed.namespaceExists()).isTrue();

      MachineNetwork.create(1).close();

      killed.program().onExit().get(HangTimeout.SECONDS, TimeUnit.SECONDS);
      assertThat(killed.namespaceExists()).isFalse();
      assertThat(running.program().isAlive()).isTrue();
      assertThat(running.namespaceExists()).isTrue();
    } finally {
      killed.program().destroyForcibly();
      running.stop();
    }
    assertThat(running.namespaceExists()).isFalse();
  }

  @Test
  void closeKillsTheProcessesThatAreLeftOnItsMachines() throws Exception {
    assumeThat(MachineNetwork.isSupported()).as("requires root, ip, nft and tc").isTrue();
    Process program;
    try (MachineNetwork network = MachineNetwork.create(1)) {
      List<String> command = new ArrayList<>(network.launcher(1));
      command.addAll(List.of("sh", "-c", "echo; exec sleep 600"));
      program = new ProcessBuilder(command).start();
      assertThat(program.getInputStream().read()).isEqualTo('\n');
    }

    try {
      assertThat(program.waitFor(HangTimeout.SECONDS, TimeUnit.SECONDS)).isTrue();
    } finally {
      program.destroyForcibly();
    }
  }
}
