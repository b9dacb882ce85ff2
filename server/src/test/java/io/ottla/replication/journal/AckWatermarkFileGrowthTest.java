package io.ottla.replication.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.testkit.Seeds;
import io.ottla.testkit.TestScale;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import java.util.UUID;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the ack watermark file with more groups than fit into slots of the minimum size. */
@Tag("merge")
class AckWatermarkFileGrowthTest {
  private static final int GROUPS = 2_000;

  @TempDir Path directory;
  private final long seed = Seeds.current();

  private static Map<UUID, AckWatermark> watermarks(int groupCount, long index) {
    Map<UUID, AckWatermark> watermarks = new HashMap<>();
    TermIndex end = TermIndex.valueOf(3, index);
    for (int group = 0; group < groupCount; group++) {
      AckWatermark watermark =
          new AckWatermark(end, end, 4, OptionalLong.of(index), Map.of(1, end, 2, end, 3, end));
      watermarks.put(new UUID(7, group), watermark);
    }
    return watermarks;
  }

  private static Map<UUID, AckWatermark> readWatermarks(Disk disk, Path directory)
      throws Exception {
    return AckWatermarkFile.read(disk, directory).orElseThrow();
  }

  @Test
  void persistsWatermarksOfTwoThousandGroups() throws Exception {
    Disk disk = new SystemDisk();
    try (AckWatermarks watermarks = AckWatermarks.open(disk, directory, 1)) {
      for (int index = 1; index <= 5; index++) {
        int currentIndex = index;
        watermarks.flush(_ -> watermarks(GROUPS, currentIndex));
      }
    }

    try (AckWatermarks watermarks = AckWatermarks.open(disk, directory, 1)) {
      assertThat(watermarks.all()).isEqualTo(watermarks(GROUPS, 5));
    }
  }

  @Test
  void fileGrowsWithGroupCountAndIsReadableAtEverySize() throws Exception {
    Disk disk = new SystemDisk();
    for (int groupCount = 1; groupCount <= 3 * GROUPS; groupCount *= 3) {
      for (int index = 1; index <= 4; index++) {
        AckWatermarkFile file = AckWatermarkFile.open(disk, directory).file();
        file.writeWithoutSync(watermarks(groupCount, index));
        file.write(watermarks(groupCount, index + 10));
        file.close();

        assertThat(readWatermarks(disk, directory)).isEqualTo(watermarks(groupCount, index + 10));
      }
    }
  }

  @Test
  void tornWriteOfLargeSlotPreservesLastFsyncedWatermarks() throws Exception {
    Random random = new Random(seed);
    Disk disk = new SystemDisk();
    Path path = directory.resolve("acked");
    AckWatermarkFile file = AckWatermarkFile.open(disk, directory).file();
    file.write(watermarks(GROUPS, 1));
    int fsyncedIndex = 1;
    for (int index = 2; index < 12; index++) {
      byte[] before = Files.readAllBytes(path);
      int previousFsyncedIndex = fsyncedIndex;
      if (random.nextBoolean()) {
        fsyncedIndex = index;
        file.write(watermarks(GROUPS, index));
      } else {
        file.writeWithoutSync(watermarks(GROUPS, index));
      }
      byte[] after = Files.readAllBytes(path);
      byte[] torn = after.clone();
      int firstChangedByte = 0;
      while (before[firstChangedByte] == after[firstChangedByte]) {
        firstChangedByte++;
      }
      int tearPosition = firstChangedByte + 1 + random.nextInt(100_000);
      System.arraycopy(before, tearPosition, torn, tearPosition, before.length - tearPosition);
      Path copy = Files.createDirectories(directory.resolve("torn"));
      Files.write(copy.resolve("acked"), torn);

      assertThat(readWatermarks(disk, copy))
          .as("seed %d index %d", seed, index)
          .isIn(watermarks(GROUPS, previousFsyncedIndex), watermarks(GROUPS, index - 1));
    }
    file.close();
  }

  @Test
  void writeThatGrowsSlotsSurvivesPowerFailure() throws Exception {
    SimulatedDisk disk = new SimulatedDisk();
    disk.createDirectories(directory);
    for (Path path = directory; path != null; path = path.getParent()) {
      disk.forceDirectory(path);
    }
    AckWatermarkFile file = AckWatermarkFile.open(disk, directory).file();
    file.write(watermarks(1, 1));
    file.write(watermarks(GROUPS, 2));
    SimulatedDisk grownDisk = disk.fork();
    file.writeWithoutSync(watermarks(GROUPS, 3));

    Map<UUID, AckWatermark> fsynced = watermarks(GROUPS, 2);
    Map<UUID, AckWatermark> unsynced = watermarks(GROUPS, 3);
    for (int attempt = 0; attempt < TestScale.of(8, 20); attempt++) {
      SimulatedDisk crashedAfterGrowth = grownDisk.fork();
      crashedAfterGrowth.powerCycle(new Random(seed + attempt));
      assertThat(readWatermarks(crashedAfterGrowth, directory))
          .as("seed %d", seed + attempt)
          .isEqualTo(fsynced);
      SimulatedDisk crashedAfterUnsyncedWrite = disk.fork();
      crashedAfterUnsyncedWrite.powerCycle(new Random(seed + attempt));
      assertThat(readWatermarks(crashedAfterUnsyncedWrite, directory))
          .as("seed %d", seed + attempt)
          .isIn(fsynced, unsynced);
    }
  }
}
