package io.ottla.platform.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class SimulatedDiskTest {
  private static final Path DIRECTORY = Path.of("/d");
  private static final Path FILE = DIRECTORY.resolve("f");

  @Test
  void fsyncedFileSurvivesPowerFailure() throws IOException {
    for (int seed = 0; seed < 50; seed++) {
      SimulatedDisk disk = newDisk();
      disk.writeDurably(FILE, bytes("kept"));

      disk.powerCycle(new Random(seed));

      assertThat(disk.readAll(FILE)).isEqualTo(bytes("kept"));
    }
  }

  @Test
  void fileInDurablyCreatedDirectorySurvivesPowerFailure() throws IOException {
    for (int seed = 0; seed < 50; seed++) {
      SimulatedDisk disk = new SimulatedDisk();
      Path nested = DIRECTORY.resolve("srv").resolve("data");
      disk.createDirectoriesDurably(nested);
      disk.writeDurably(nested.resolve("f"), bytes("kept"));

      disk.powerCycle(new Random(seed));

      assertThat(disk.readAll(nested.resolve("f"))).isEqualTo(bytes("kept"));
    }
  }

  @Test
  void unsyncedWritesMaySurviveBeLostOrBeTorn() throws IOException {
    Set<String> outcomes = new TreeSet<>();
    for (int seed = 0; seed < 300; seed++) {
      SimulatedDisk disk = newDisk();
      disk.writeDurably(FILE, bytes("ab"));
      try (DiskFile file = disk.open(FILE, Disk.OpenMode.READ_WRITE)) {
        file.write(ByteBuffer.wrap(bytes("cd")), 2);
        file.write(ByteBuffer.wrap(bytes("ef")), 4);
      }

      disk.powerCycle(new Random(seed));

      outcomes.add(new String(disk.readAll(FILE), StandardCharsets.UTF_8).replace('\0', '0'));
    }
    assertThat(outcomes).contains("ab", "abc", "abcd", "abcde", "abcdef", "ab00ef", "ab00e");
  }

  @Test
  void unsyncedRenameMayBeUndone() throws IOException {
    Set<String> outcomes = new TreeSet<>();
    for (int seed = 0; seed < 50; seed++) {
      SimulatedDisk disk = newDisk();
      disk.writeDurably(FILE, bytes("old"));
      disk.writeDurably(DIRECTORY.resolve("g"), bytes("new"));
      disk.rename(DIRECTORY.resolve("g"), FILE);

      disk.powerCycle(new Random(seed));

      outcomes.add(new String(disk.readAll(FILE), StandardCharsets.UTF_8) + disk.list(DIRECTORY));
    }
    assertThat(outcomes).containsExactly("new[/d/f]", "old[/d/f, /d/g]");
  }

  @Test
  void operationsFailBetweenPowerFailureAndRestart() throws IOException {
    SimulatedDisk disk = newDisk();
    disk.writeDurably(FILE, bytes("kept"));
    DiskFile file = disk.open(FILE, Disk.OpenMode.READ_WRITE);
    disk.failPowerAfter(1);

    file.write(ByteBuffer.wrap(bytes("X")), 0);

    assertThatThrownBy(file::force).isInstanceOf(SimulatedDisk.PowerFailureException.class);
    assertThatThrownBy(() -> disk.list(DIRECTORY))
        .isInstanceOf(SimulatedDisk.PowerFailureException.class);
    disk.powerCycle(new Random(1));
    assertThatThrownBy(file::sizeBytes).isInstanceOf(IOException.class);
    assertThat(disk.readAll(FILE)).hasSize(4);
  }

  private static SimulatedDisk newDisk() throws IOException {
    SimulatedDisk disk = new SimulatedDisk();
    disk.createDirectories(DIRECTORY);
    disk.forceDirectory(Path.of("/"));
    return disk;
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
