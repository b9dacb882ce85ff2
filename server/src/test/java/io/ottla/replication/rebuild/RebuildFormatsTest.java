package io.ottla.replication.rebuild;

import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaFiles;
import io.ottla.replication.copy.CopyContext;
import io.ottla.testkit.Golden;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/**
 * Golden-file test of the files that mark a rebuild copy as complete. They may be read after a
 * restart.
 */
class RebuildFormatsTest {
  @Test
  void completionMarkerFormatIsStable() throws IOException {
    SimulatedDisk disk = new SimulatedDisk();
    Path brokerDirectory = Path.of("/broker");
    ReplicaFiles files =
        new ReplicaFiles(brokerDirectory, new GroupSpec(1, new UUID(1, 2), List.of(1), 1));
    disk.createDirectories(files.rebuild());

    new ReplicaRebuild(disk, files, CopyContext.withoutReserve(), _ -> {})
        .commit(List.of(Path.of("topics/liked-0"), Path.of("topics/liked-3")), 7, "self");

    Golden golden = Golden.named("rebuild");
    for (Path file : disk.list(files.rebuild())) {
      golden.add(brokerDirectory.relativize(file).toString(), disk.readAll(file));
    }
    golden.verify();
  }
}
