package io.ottla.cluster.directory.space;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.directory.space.DiskSpaceMonitor.Level;
import io.ottla.cluster.directory.space.DiskSpaceMonitor.MeasuredSpace;
import io.ottla.cluster.runtime.FaultInjectingDisk;
import io.ottla.cluster.runtime.FaultInjectingDisk.Operation;
import io.ottla.platform.disk.SystemDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BallastTest {
  private static final int CHECKS_BEFORE_ALLOCATION = 4;
  private static final long RESERVE_BYTES = 4_000_000;

  @TempDir private Path brokerDirectory;

  private Ballast ballast() {
    return new Ballast(new SystemDisk(), brokerDirectory);
  }

  private static void runChecks(Ballast ballast, Level level, int checks) {
    for (int i = 0; i < checks; i++) {
      ballast.update(new MeasuredSpace(level, 0, 0, RESERVE_BYTES), true);
    }
  }

  private Path ballastFile() {
    return brokerDirectory.resolve(Ballast.NAME);
  }

  @Test
  void allocatesAfterDelayAndReleasesWhenDiskIsFull() throws IOException {
    Ballast ballast = ballast();

    runChecks(ballast, Level.NORMAL, CHECKS_BEFORE_ALLOCATION - 1);
    assertThat(ballastFile()).doesNotExist();
    runChecks(ballast, Level.NORMAL, 1);
    assertThat(Files.size(ballastFile())).isEqualTo(RESERVE_BYTES / 4);
    runChecks(ballast, Level.BELOW_RESERVE, 1);
    assertThat(ballastFile()).exists();
    runChecks(ballast, Level.BELOW_FLOOR, 1);
    assertThat(ballastFile()).doesNotExist();
    runChecks(ballast, Level.BELOW_RESERVE, CHECKS_BEFORE_ALLOCATION);
    assertThat(ballastFile()).doesNotExist();
    runChecks(ballast, Level.NORMAL, 1);
    assertThat(Files.size(ballastFile())).isEqualTo(RESERVE_BYTES / 4);
  }

  @Test
  void doesNotAllocateForStoppedBroker() {
    Ballast ballast = ballast();

    for (int i = 0; i < 2 * CHECKS_BEFORE_ALLOCATION; i++) {
      ballast.update(new MeasuredSpace(Level.NORMAL, 0, 0, RESERVE_BYTES), false);
    }

    assertThat(ballastFile()).doesNotExist();
  }

  @Test
  void recreatesBallastOfWrongSize() throws IOException {
    Files.write(ballastFile(), new byte[3]);

    runChecks(ballast(), Level.NORMAL, CHECKS_BEFORE_ALLOCATION);

    assertThat(Files.size(ballastFile())).isEqualTo(RESERVE_BYTES / 4);
  }

  @Test
  void deletesPartialBallastAfterFailedWrite() {
    AtomicInteger writes = new AtomicInteger();
    FaultInjectingDisk disk = new FaultInjectingDisk();
    disk.setFault((operation, _) -> {
      if (operation == Operation.WRITE && writes.incrementAndGet() == 2) {
        throw new IOException("No space left on device");
      }
    });
    Ballast ballast = new Ballast(disk, brokerDirectory);

    for (int i = 0; i < CHECKS_BEFORE_ALLOCATION; i++) {
      ballast.update(new MeasuredSpace(Level.NORMAL, 0, 0, 4 * RESERVE_BYTES), true);
    }

    assertThat(writes).hasValue(2);
    assertThat(ballastFile()).doesNotExist();
  }

  @Test
  void doesNotCreateMissingBrokerDirectory() {
    Ballast ballast = new Ballast(new SystemDisk(), brokerDirectory.resolve("gone"));

    runChecks(ballast, Level.NORMAL, CHECKS_BEFORE_ALLOCATION);
    runChecks(ballast, Level.BELOW_FLOOR, 1);

    assertThat(brokerDirectory.resolve("gone")).doesNotExist();
  }
}
