package io.ottla.cluster.directory.identity;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.SimulatedDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** A node whose power goes knows everything that it has told the other nodes. */
class NodeFilesTest {
  private static final Path HOME = Path.of("/data").toAbsolutePath();
  private static final int CUTS = 200;

  /** Otherwise, this node would listen to the replaced one again, which may have an old vote. */
  @Test
  void aPowerCutBringsNoReplacedNodeBack() throws IOException {
    SimulatedDisk disk = new SimulatedDisk();
    disk.createDirectoriesDurably(HOME);
    NodeFiles files = new NodeFiles(disk, HOME);
    UUID own = files.open().uuid();
    UUID lost = UUID.randomUUID();
    NodeFile before = files.open().memberOf(UUID.randomUUID(), List.of(own, lost), List.of());
    files.write(before);

    NodeFile after =
        before.memberOf(before.deploymentId(), List.of(own, UUID.randomUUID()), List.of(2));
    files.write(after);

    for (int cut = 0; cut < CUTS; cut++) {
      SimulatedDisk left = disk.fork();
      left.powerCycle(new Random(cut));
      assertThat(new NodeFiles(left, HOME).read()).as("cut %d", cut).contains(after);
    }
  }
}
