package io.ottla.replication.rebuild;

import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaFiles;
import io.ottla.testkit.Golden;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** The bytes that say that a copy is complete. The next start may find them. */
class RebuildFormatsTest {
  @Test
  void theFilesOfACompleteCopyKeepTheirBytes() throws IOException {
    SimulatedDisk disk = new SimulatedDisk();
    Path broker = Path.of("/broker");
    ReplicaFiles files = new ReplicaFiles(broker, new GroupSpec(1, new UUID(1, 2), List.of(1), 1));
    disk.createDirectories(files.rebuild());

    new ReplicaRebuild(disk, files, _ -> {})
        .complete(List.of(Path.of("topics/liked-0"), Path.of("topics/liked-3")), 7, "self");

    Golden golden = Golden.named("rebuild");
    for (Path file : disk.list(files.rebuild())) {
      golden.add(broker.relativize(file).toString(), disk.readAll(file));
    }
    golden.verify();
  }
}
