package io.ottla.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.Disk.OpenMode;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.replication.StartupSimulator.RecoveredReplica;
import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.CheckpointStore;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/**
 * Tests that a checkpoint is used only after its directory entry is fsynced, if necessary during
 * the startup that finds it.
 */
class CheckpointDurabilityTest {
  private static final Path BROKER_DIRECTORY = Path.of("/data/broker-1");
  private static final int ITERATIONS = 50;

  private final GroupSpec spec = new GroupSpec(1, UUID.randomUUID(), List.of(1), 1);
  private final Path directory = new ReplicaFiles(BROKER_DIRECTORY, spec).checkpoints();

  private Checkpoint checkpoint(long index) {
    return new Checkpoint(spec.id(), 1, index, List.of(), ByteBuffer.wrap(new byte[] {1}));
  }

  /**
   * Simulates a process that is killed between renaming the checkpoint and fsyncing its directory.
   */
  private void writeWithoutDirectoryFsync(SimulatedDisk disk, Checkpoint checkpoint)
      throws IOException {
    Path tempFile = directory.resolve("killed.tmp");
    try (var file = disk.open(tempFile, OpenMode.CREATE)) {
      file.write(ByteBuffer.wrap(checkpoint.toBytes()), 0);
      file.force();
    }
    disk.rename(tempFile, directory.resolve("%020d.checkpoint".formatted(checkpoint.index())));
  }

  @Test
  void checkpointUsedAtStartupSurvivesPowerFailure() throws IOException {
    for (int seed = 0; seed < ITERATIONS; seed++) {
      SimulatedDisk disk = new SimulatedDisk();
      disk.createDirectories(directory);
      for (Path ancestor = directory; ancestor != null; ancestor = ancestor.getParent()) {
        disk.forceDirectory(ancestor);
      }
      new CheckpointStore(disk, directory, spec.id()).write(checkpoint(10));
      writeWithoutDirectoryFsync(disk, checkpoint(20));

      RecoveredReplica started =
          new StartupSimulator(disk, UUID.randomUUID(), List.of(spec), _ -> BROKER_DIRECTORY)
              .start(List.of(1))
              .getFirst();
      disk.powerCycle(new Random(seed));

      assertThat(started.endIndex()).as("seed %d", seed).isEqualTo(20);
      assertThat(new CheckpointStore(disk, directory, spec.id()).readLatest())
          .as("seed %d", seed)
          .hasValueSatisfying(newest -> assertThat(newest.index()).isEqualTo(20));
    }
  }
}
