package io.ottla.system.runbook;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows the manual's procedures with real processes and commands, under load, and with a survivor
 * that lacks acknowledged events.
 *
 * <p>Each test ends with a healthy deployment. A procedure that keeps a majority must lose nothing.
 * Any other must report a loss that covers the real one, and then store or reject each request that
 * is sent again. A failed test keeps its directory, which has the servers' logs.
 */
@Tag("soak")
class RunbookIT {
  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path directory;

  @AutoClose private Machines machines;
  @AutoClose private Load load;

  /** Starts the cluster {@code main} on the configured machines, with a partition per broker. */
  private void startUnderLoad(int brokers) throws IOException, InterruptedException {
    machines.start(brokers);
    load = Load.start(machines, brokers);
  }

  /** Kills a node, and waits until events are acknowledged that it does not have. */
  private void leaveBehind(Machine machine) {
    machine.kill();
    load.awaitProgress();
  }

  private void assertHealthyWithoutLoss() throws Exception {
    machines.awaitHealthy();
    load.awaitProgress();
    load.assertNothingLost();
  }

  @Test
  @Procedure("machines.md: Replace a lost machine")
  void replacesALostMachine() throws Exception {
    machines = Machines.create(directory, 3);
    startUnderLoad(3);
    leaveBehind(machines.get(3));
    machines.get(2).lose();
    machines.get(3).start();

    machines.get(2).start();
    awaitReplacement(2);

    assertHealthyWithoutLoss();
  }

  /** The command is rejected until there is a controller, and the new node has reached it. */
  private void awaitReplacement(int node) {
    await().untilAsserted(() -> machines.ottla("ottla node replace " + node));
  }
}
