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
import org.junit.jupiter.api.Test;

/** What is left of an attacker that was killed. Only root can see it. */
class MachineNetworkTest {
  private static final long SOON_SECONDS = 20;

  /** Another process with a machine of its own, on which a program runs. */
  private record Owner(Process process, String space, ProcessHandle program) {
    static Owner start() throws IOException {
      Process process =
          new ProcessBuilder(
                  Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                  "-cp",
                  System.getProperty("java.class.path"),
                  MachineNetworkTest.class.getName())
              .redirectErrorStream(true)
              .start();
      BufferedReader printed = process.inputReader(StandardCharsets.UTF_8);
      String space = printed.readLine();
      return new Owner(
          process, space, ProcessHandle.of(Long.parseLong(printed.readLine())).orElseThrow());
    }

    boolean hasMachine() throws IOException {
      Process list = new ProcessBuilder("ip", "netns", "list").start();
      return new String(list.getInputStream().readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .anyMatch(line -> line.split(" ", 2)[0].equals(space));
    }

    void end() throws InterruptedException {
      process.destroy(); // it removes its machine
      process.waitFor();
      program.destroyForcibly();
    }
  }

  /** Makes a machine, lets a program run there, and waits until it is ended. */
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
  void theNextNetworkRemovesWhatAKilledProcessHasLeftAndNothingOfALivingOne() throws Exception {
    assumeThat(MachineNetwork.isPossible()).as("root, ip, nft and tc are needed").isTrue();
    Owner killed = Owner.start();
    Owner living = Owner.start();
    try {
      killed.process().destroyForcibly().waitFor();
      assertThat(killed.program().isAlive()).isTrue();
      assertThat(killed.hasMachine()).isTrue();

      MachineNetwork.create(1).close();

      killed.program().onExit().get(SOON_SECONDS, TimeUnit.SECONDS);
      assertThat(killed.hasMachine()).isFalse();
      assertThat(living.program().isAlive()).isTrue();
      assertThat(living.hasMachine()).isTrue();
    } finally {
      killed.program().destroyForcibly();
      living.end();
    }
    assertThat(living.hasMachine()).isFalse();
  }
}
