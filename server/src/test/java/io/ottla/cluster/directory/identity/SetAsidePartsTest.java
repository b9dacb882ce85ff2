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

/** Parts of a broker's directory are set aside, and the power goes. */
class SetAsidePartsTest {
  private static final Path CLUSTER = Path.of("/data/c1");
  private static final Path BROKER = CLUSTER.resolve("broker-2");
  private static final List<Path> PARTS =
      List.of(Path.of("topics/a-0"), Path.of("topics/b-0"), Path.of("topics/b-1"));

  private final GuardedClock clock =
      GuardedClock.start(TimeSource.of(InstantSource.system()), Optional.empty());

  @Test
  void eachPartIsInOneOfTheTwoAfterAPowerCutAtAnyStep() throws IOException {
    SimulatedDisk whole = filled();
    long before = whole.operationCount();
    move(whole, clock);
    int steps = (int) (whole.operationCount() - before);
    assertThat(whole.list(BROKER.resolve("topics"))).isEmpty();

    int cutShort = 0;
    for (int seed = 0; seed < 40; seed++) {
      for (int cut = 0; cut <= steps; cut++) {
        SimulatedDisk disk = filled();
        Random random = new Random(1_000L * seed + cut);
        disk.failPowerAfter(cut);
        try {
          move(disk, clock);
        } catch (PowerFailureException e) {
          cutShort++;
        }
        disk.powerCycle(random);

        for (Path part : PARTS) {
          assertThat(places(disk, part)).as("seed %d cut %d: %s", seed, cut, part).isNotEmpty();
        }
      }
    }
    assertThat(cutShort).isGreaterThan(400);
  }

  private static void move(Disk disk, GuardedClock clock) throws IOException {
    new Quarantine(disk, clock).moveParts(BROKER, PARTS, "unknown-partitions");
  }

  private static SimulatedDisk filled() throws IOException {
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

  /** Where a part is, whole. */
  private static List<Path> places(Disk disk, Path part) throws IOException {
    List<Path> places = new ArrayList<>();
    for (Path directory : disk.list(CLUSTER)) {
      Path mark = directory.resolve(part).resolve("mark");
      if (disk.exists(mark) && disk.sizeBytes(mark) == 1) {
        places.add(directory);
      }
    }
    return places;
  }
}
