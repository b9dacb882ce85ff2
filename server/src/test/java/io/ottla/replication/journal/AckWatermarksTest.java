package io.ottla.replication.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import java.util.UUID;
import org.apache.ratis.server.protocol.TermIndex;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AckWatermarksTest {
  private static final UUID GROUP = new UUID(1, 2);
  private static final int UNSYNCED_SLOT_POSITION = 128 * 1024;

  @TempDir Path directory;
  private final Disk disk = new SystemDisk();

  private static AckWatermark watermark(long term, long index) {
    return new AckWatermark(
        TermIndex.valueOf(term, index),
        TermIndex.valueOf(term, index - 1),
        term + 1,
        OptionalLong.of(index * 31),
        Map.of(1, TermIndex.valueOf(term, index), 2, TermIndex.INITIAL_VALUE));
  }

  private void write(long index) throws IOException {
    try (AckWatermarks watermarks = AckWatermarks.open(disk, directory, 1)) {
      watermarks.update(GROUP, _ -> watermark(3, index));
    }
  }

  @Test
  void watermarkSurvivesReopen() throws Exception {
    try (AckWatermarks watermarks = AckWatermarks.open(disk, directory, 1)) {
      assertThat(watermarks.all()).isEmpty();
      for (int index = 1; index <= 5; index++) {
        int currentIndex = index;
        watermarks.update(GROUP, _ -> watermark(3, currentIndex));
      }
    }

    try (AckWatermarks watermarks = AckWatermarks.open(disk, directory, 1)) {
      assertThat(directory.resolve("acked.damaged")).doesNotExist();
      assertThat(watermarks.forGroup(GROUP)).contains(watermark(3, 5));
      watermarks.recordRebuild(GROUP, TermIndex.valueOf(2, 9));
      assertThat(watermarks.forGroup(GROUP).orElseThrow().lastDurable())
          .isEqualTo(TermIndex.valueOf(2, 9));
    }
  }

  /** Startup uses the later of the two positions, so a stale one would trigger another rebuild. */
  @Test
  void rebuildResetsBothJournalEndAndOwnMemberEntry() throws Exception {
    TermIndex checkpoint = TermIndex.valueOf(2, 9);
    write(5);

    try (AckWatermarks watermarks = AckWatermarks.open(disk, directory, 1)) {
      watermarks.recordRebuild(GROUP, checkpoint);
    }

    AckWatermark watermark = AckWatermarks.read(disk, directory, GROUP).orElseThrow();
    assertThat(watermark.lastDurable()).isEqualTo(checkpoint);
    assertThat(watermark.lastDurableByMember())
        .isEqualTo(Map.of(1, checkpoint, 2, TermIndex.INITIAL_VALUE));
  }

  @Test
  void tornWritePreservesPreviousWatermark() throws Exception {
    long seed = Seeds.current();
    Random random = new Random(seed);
    Path file = directory.resolve("acked");
    write(1);
    for (int index = 2; index < 40; index++) {
      byte[] before = Files.readAllBytes(file);
      write(index);
      byte[] after = Files.readAllBytes(file);
      byte[] torn = after.clone();
      int firstChangedByte = 0;
      while (firstChangedByte < before.length
          && before[firstChangedByte] == after[firstChangedByte]) {
        firstChangedByte++;
      }
      for (int i = firstChangedByte + random.nextInt(60); i < torn.length; i++) {
        torn[i] = i < before.length ? before[i] : 0;
      }
      Files.write(file, torn);

      try (AckWatermarks watermarks = AckWatermarks.open(disk, directory, 1)) {
        assertThat(watermarks.forGroup(GROUP).orElseThrow().lastDurable().getIndex())
            .as("seed %d", seed)
            .isBetween(index - 1L, (long) index);
      }
      write(index);
    }
  }

  /**
   * All writes survive a process crash, but only fsynced writes are sure to survive a power
   * failure.
   */
  @Test
  void fsyncedWatermarkSurvivesCorruptionOfUnsyncedSlot() throws Exception {
    long seed = Seeds.current();
    Random random = new Random(seed);
    Path path = directory.resolve("acked");
    long writtenIndex = 0;
    long fsyncedIndex = 0;
    for (int restart = 0; restart < 200; restart++) {
      AckWatermarkFile.OpenResult opened = AckWatermarkFile.open(disk, directory);
      if (writtenIndex > 0) {
        long recoveredIndex = opened.watermarks().orElseThrow().get(GROUP).lastDurable().getIndex();
        assertThat(recoveredIndex).as("seed %d", seed).isBetween(fsyncedIndex, writtenIndex);
        writtenIndex = recoveredIndex;
      }
      for (int writes = random.nextInt(5); writes >= 0; writes--) {
        writtenIndex++;
        if (random.nextInt(3) > 0) {
          opened.file().writeWithoutSync(Map.of(GROUP, watermark(3, writtenIndex)));
        } else {
          opened.file().write(Map.of(GROUP, watermark(3, writtenIndex)));
          fsyncedIndex = writtenIndex;
        }
      }
      opened.file().close();
      byte[] bytes = Files.readAllBytes(path);
      if (fsyncedIndex > 0 && bytes.length > UNSYNCED_SLOT_POSITION && random.nextBoolean()) {
        int length = bytes.length - UNSYNCED_SLOT_POSITION;
        // Increment the byte, because flipping the same bit in two iterations would undo the
        // corruption.
        bytes[UNSYNCED_SLOT_POSITION + random.nextInt(length)]++;
        Files.write(path, bytes);
      }
    }
    assertThat(fsyncedIndex).isPositive();
  }

  @Test
  void unsyncedWatermarkIsFsyncedOnceItStopsChanging() throws Exception {
    try (AckWatermarks watermarks = AckWatermarks.open(disk, directory, 1)) {
      watermarks.startPeriodicWrites(
          Duration.ofMillis(5),
          IdleTracker.ALWAYS_ACTIVE,
          _ -> Map.of(GROUP, watermark(3, 7)),
          e -> {});

      Awaitility.await().until(() -> readFsyncedIndex() == 7);
    }
  }

  @Test
  void durableWriteFsyncsDirectoryEntryCreatedByUnsyncedWrite() throws Exception {
    SimulatedDisk simulatedDisk = diskWithDirectory();
    AckWatermarkFile file = AckWatermarkFile.open(simulatedDisk, directory).file();
    file.writeWithoutSync(Map.of(GROUP, watermark(3, 1)));
    file.write(Map.of(GROUP, watermark(3, 2)));

    assertSurvivesPowerFailures(simulatedDisk, watermark(3, 2));
  }

  @Test
  void watermarkOfKilledProcessIsFsyncedBeforeUse() throws Exception {
    SimulatedDisk simulatedDisk = diskWithDirectory();
    AckWatermarkFile file = AckWatermarkFile.open(simulatedDisk, directory).file();
    file.write(Map.of(GROUP, watermark(3, 1)));
    file.writeWithoutSync(Map.of(GROUP, watermark(3, 2)));
    file.close();

    try (AckWatermarks watermarks = AckWatermarks.open(simulatedDisk, directory, 1)) {
      assertThat(watermarks.forGroup(GROUP)).contains(watermark(3, 2));
      watermarks.update(GROUP, unchanged -> unchanged);
    }
    assertSurvivesPowerFailures(simulatedDisk, watermark(3, 2));
  }

  private SimulatedDisk diskWithDirectory() throws IOException {
    SimulatedDisk simulatedDisk = new SimulatedDisk();
    simulatedDisk.createDirectories(directory);
    for (Path path = directory; path != null; path = path.getParent()) {
      simulatedDisk.forceDirectory(path);
    }
    return simulatedDisk;
  }

  private void assertSurvivesPowerFailures(SimulatedDisk disk, AckWatermark expected)
      throws IOException {
    for (int seed = 0; seed < 50; seed++) {
      SimulatedDisk crashedDisk = disk.fork();
      crashedDisk.powerCycle(new Random(seed));
      assertThat(AckWatermarks.read(crashedDisk, directory, GROUP))
          .as("seed %d", seed)
          .contains(expected);
    }
  }

  /** Returns the end index stored in the fsynced slots, or 0 if they are empty. */
  private long readFsyncedIndex() throws IOException {
    Path path = directory.resolve("acked");
    if (!Files.exists(path)) {
      return 0;
    }
    byte[] bytes = Files.readAllBytes(path);
    Path copy = Files.createDirectories(directory.resolve("copy"));
    Files.write(
        copy.resolve("acked"),
        Arrays.copyOf(bytes, Math.min(bytes.length, UNSYNCED_SLOT_POSITION)));
    return AckWatermarks.read(disk, copy, GROUP)
        .map(watermark -> watermark.lastDurable().getIndex())
        .orElse(0L);
  }

  @Test
  void corruptFileIsQuarantinedAndTreatedAsEmpty() throws Exception {
    write(1);
    Path file = directory.resolve("acked");
    byte[] bytes = Files.readAllBytes(file);
    for (int i = 0; i < bytes.length; i++) {
      bytes[i] ^= 0x20;
    }
    Files.write(file, bytes);

    try (AckWatermarks watermarks = AckWatermarks.open(disk, directory, 1)) {
      assertThat(watermarks.all()).isEmpty();
    }

    assertThat(directory.resolve("acked.damaged")).hasBinaryContent(bytes);
  }
}
