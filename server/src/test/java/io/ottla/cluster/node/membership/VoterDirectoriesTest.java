package io.ottla.cluster.node.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.platform.disk.SimulatedDisk.PowerFailureException;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Attacks the invariant of {@link VoterDirectories} with power failures and lost disks. */
class VoterDirectoriesTest {
  private static final Path DATA = Path.of("/");
  private static final long MOVE_ID = 7;
  private static final List<String> FILES = List.of("journal", "vote");

  private final long seed = Seeds.current();
  private final Random random = new Random(seed);
  private SimulatedDisk sourceDisk = new SimulatedDisk();
  private SimulatedDisk targetDisk = new SimulatedDisk();

  @Test
  void voterStartsWithItsLatestFilesOrWithNone() throws IOException {
    for (int round = 0; round < 300 * Integer.getInteger("ottla.rounds", 1); round++) {
      sourceDisk = new SimulatedDisk();
      targetDisk = new SimulatedDisk();
      byte term = 1;
      vote(sourceDisk, source().path(0), term);
      boolean hasLostDisk = false;

      for (int attempt = 0; attempt < 8; attempt++) {
        if (tryTakeOver() && (!hasLostDisk || target().hasFiles(MOVE_ID))) {
          for (String file : FILES) {
            Path path = target().path(MOVE_ID).resolve(file);
            assertThat(targetDisk.exists(path)).as("%s, seed %d", path, seed).isTrue();
            assertThat(targetDisk.readAll(path)).as("seed %d", seed).containsExactly(term);
          }
          vote(targetDisk, target().path(MOVE_ID), ++term);
        }
        if (random.nextInt(6) == 0) {
          targetDisk = new SimulatedDisk();
          hasLostDisk = true;
        }
      }
    }
  }

  @Test
  void sourceReclaimsItsDirectoryOnlyIfTheTargetCannotHaveStarted() throws IOException {
    for (int round = 0; round < 100; round++) {
      sourceDisk = new SimulatedDisk();
      targetDisk = new SimulatedDisk();
      vote(sourceDisk, source().path(0), (byte) 1);
      boolean mayHaveStarted = tryTakeOver();

      source().reclaim(0, MOVE_ID + 1);

      if (mayHaveStarted || !target().hasFiles(MOVE_ID)) {
        assertThat(source().hasFiles(MOVE_ID + 1)).as("seed %d", seed).isEqualTo(!mayHaveStarted);
      }
    }
  }

  @Test
  void deletesOnlyTheDirectoriesOfObsoleteAssignments() throws IOException {
    for (String name :
        List.of(".nodes.released", ".nodes-3", ".nodes-5.partial", ".nodes-7", ".nodes.json")) {
      targetDisk.createDirectories(DATA.resolve(name));
    }

    target().deleteIf(index -> index != MOVE_ID);

    assertThat(targetDisk.list(DATA))
        .containsExactlyInAnyOrder(DATA.resolve(".nodes-7"), DATA.resolve(".nodes.json"));
  }

  /** Runs one attempt, during or after which both nodes lose power. */
  private boolean tryTakeOver() throws IOException {
    sourceDisk.failPowerAfter(random.nextInt(5));
    targetDisk.failPowerAfter(random.nextInt(40));
    try {
      target().takeOver(MOVE_ID, new DirectSource());
      return true;
    } catch (PowerFailureException e) {
      return false;
    } finally {
      sourceDisk.powerCycle(random);
      targetDisk.powerCycle(random);
    }
  }

  private static void vote(SimulatedDisk disk, Path directory, byte term) throws IOException {
    disk.createDirectoriesDurably(directory);
    for (String file : FILES) {
      disk.writeDurably(directory.resolve(file), new byte[] {term});
    }
  }

  private VoterDirectories source() {
    return new VoterDirectories(sourceDisk, DATA);
  }

  private VoterDirectories target() {
    return new VoterDirectories(targetDisk, DATA);
  }

  private final class DirectSource implements VoterDirectories.Source {
    @Override
    public void copyTo(Path directory) throws IOException {
      targetDisk.createDirectories(directory);
      for (Path file : sourceDisk.list(source().path(0))) {
        targetDisk.writeDurably(directory.resolve(file.getFileName()), sourceDisk.readAll(file));
      }
    }

    @Override
    public void release() throws IOException {
      source().release(0);
    }
  }
}
