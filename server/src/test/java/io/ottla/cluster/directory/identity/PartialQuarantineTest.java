package io.ottla.cluster.directory.identity;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskFile;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.platform.disk.SimulatedDisk.PowerFailureException;
import io.ottla.platform.time.GuardedClock;
import io.ottla.platform.time.GuardedClock.TimeSource;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Tests power failures while subdirectories of a broker directory are being quarantined. */
class PartialQuarantineTest {
  private static final Path CLUSTER = Path.of("/data/c1");
  private static final Path BROKER = CLUSTER.resolve("broker-2");
  private static final List<Path> PARTS =
      List.of(Path.of("topics/a-0"), Path.of("topics/b-0"), Path.of("topics/b-1"));

  private final GuardedClock clock =
      GuardedClock.start(TimeSource.of(InstantSource.system()), Optional.empty());

  @Test
  void powerFailureAtAnyStepLosesNoSubdirectory() throws IOException {
    SimulatedDisk referenceDisk = populatedDisk();
    long operationsBefore = referenceDisk.operationCount();
    quarantineParts(referenceDisk, clock);
    int steps = (int) (referenceDisk.operationCount() - operationsBefore);
    assertThat(referenceDisk.list(BROKER.resolve("topics"))).isEmpty();

    int interruptedRuns = 0;
    for (int seed = 0; seed < 40; seed++) {
      for (int failAfter = 0; failAfter <= steps; failAfter++) {
        SimulatedDisk disk = populatedDisk();
        Random random = new Random(1_000L * seed + failAfter);
        disk.failPowerAfter(failAfter);
        try {
          quarantineParts(disk, clock);
        } catch (PowerFailureException e) {
          interruptedRuns++;
        }
        disk.powerCycle(random);

        for (Path part : PARTS) {
          assertThat(findIntactCopies(disk, part))
              .as("seed %d, power failure after %d operations: %s", seed, failAfter, part)
              .isNotEmpty();
        }
      }
    }
    assertThat(interruptedRuns).isGreaterThan(400);
  }

  private static void quarantineParts(Disk disk, GuardedClock clock) throws IOException {
    new Quarantine(disk, clock).moveParts(BROKER, PARTS, "unknown-partitions");
  }

  private static SimulatedDisk populatedDisk() throws IOException {
    SimulatedDisk disk = new SimulatedDisk();
    for (Path part : PARTS) {
      disk.createDirectories(BROKER.resolve(part));
      try (DiskFile file = disk.open(BROKER.resolve(part).resolve("mark"), Disk.OpenMode.CREATE)) {
        file.write(ByteBuffer.wrap(new byte[] {1}), 0);
        file.force();
      }
      disk.forceDirectory(BROKER.resolve(part));
    }
    for (Path path = BROKER.resolve("topics"); path != null; path = path.getParent()) {
      disk.forceDirectory(path);
    }
    return disk;
  }

  /**
   * Returns the broker and quarantine directories that contain an intact copy of the subdirectory.
   */
  private static List<Path> findIntactCopies(Disk disk, Path part) throws IOException {
    List<Path> locations = new ArrayList<>();
    for (Path directory : disk.list(CLUSTER)) {
      Path marker = directory.resolve(part).resolve("mark");
      if (disk.exists(marker) && disk.sizeBytes(marker) == 1) {
        locations.add(directory);
      }
    }
    return locations;
  }
}
