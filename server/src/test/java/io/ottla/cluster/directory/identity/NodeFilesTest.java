package io.ottla.cluster.directory.identity;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.SimulatedDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests that the membership that a node has reported to its peers survives a power failure. */
class NodeFilesTest {
  private static final Path DATA_DIRECTORY = Path.of("/data").toAbsolutePath();
  private static final int POWER_FAILURES = 200;

  /**
   * Otherwise this node would again accept messages from the replaced node, whose vote may be
   * stale.
   */
  @Test
  void nodeReplacementSurvivesPowerFailure() throws IOException {
    SimulatedDisk disk = new SimulatedDisk();
    disk.createDirectoriesDurably(DATA_DIRECTORY);
    NodeFiles files = new NodeFiles(disk, DATA_DIRECTORY);
    UUID localNode = files.open().uuid();
    UUID lostNode = UUID.randomUUID();
    NodeFile before =
        files.open().memberOf(UUID.randomUUID(), List.of(localNode, lostNode), List.of());
    files.write(before);

    NodeFile after =
        before.memberOf(before.deploymentId(), List.of(localNode, UUID.randomUUID()), List.of(2));
    files.write(after);

    for (int seed = 0; seed < POWER_FAILURES; seed++) {
      SimulatedDisk crashedDisk = disk.fork();
      crashedDisk.powerCycle(new Random(seed));
      assertThat(new NodeFiles(crashedDisk, DATA_DIRECTORY).read())
          .as("seed %d", seed)
          .contains(after);
    }
  }
}
