package io.ottla.cluster.directory.space;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.ottla.cluster.directory.space.DiskSpaceMonitor.Level;
import io.ottla.cluster.runtime.FaultInjectingDisk;
import io.ottla.platform.disk.DiskSpace;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class DiskSpaceMonitorTest {
  private static final long MIB = 1L << 20;
  private static final long GIB = 1L << 30;

  private final FaultInjectingDisk disk = new FaultInjectingDisk();

  @Test
  void defaultReserveScalesWithDiskSize() {
    assertThat(reserveOf(40 * MIB)).isCloseTo(4 * MIB, within(100L));
    assertThat(reserveOf(20 * GIB)).isEqualTo(GIB);
    assertThat(reserveOf(200 * GIB)).isEqualTo(200 * GIB / 100 * 2);
    assertThat(reserveOf(10_000 * GIB)).isEqualTo(16 * GIB);
  }

  private static long reserveOf(long totalBytes) {
    return DiskReserve.automatic().reserveBytes(new DiskSpace(0, totalBytes));
  }

  @Test
  void levelRecoversWithHysteresis() {
    Path directory = Path.of("/data/c1/broker-1");
    var monitor =
        new DiskSpaceMonitor(
            disk,
            new DiskReserve(OptionalLong.of(800)),
            List.of(directory),
            InstantSource.system());
    List<Level> levels = new ArrayList<>();

    for (int usableBytes : List.of(800, 799, 801, 899, 900, 200, 199, 224, 225, 900)) {
      disk.setSpace(_ -> new DiskSpace(usableBytes, 10_000));
      monitor.poll();
      levels.add(monitor.reading(1).level());
      assertThat(monitor.hasFreeSpace()).isEqualTo(monitor.reading(1).level() == Level.NORMAL);
    }

    assertThat(levels)
        .containsExactly(
            Level.NORMAL,
            Level.BELOW_RESERVE,
            Level.BELOW_RESERVE,
            Level.BELOW_RESERVE,
            Level.NORMAL,
            Level.BELOW_RESERVE,
            Level.BELOW_FLOOR,
            Level.BELOW_FLOOR,
            Level.BELOW_RESERVE,
            Level.NORMAL);
  }
}
