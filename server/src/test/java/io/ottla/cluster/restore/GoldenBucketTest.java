package io.ottla.cluster.restore;

import static io.ottla.cluster.runtime.TestDeployment.value;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.cluster.directory.identity.FeatureLevel;
import io.ottla.cluster.directory.space.DiskReserve;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.state.limit.StateUsage;
import io.ottla.storage.bucket.MemoryStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Replays saved backups, one for each feature level. {@code ReplayEqualityTest} creates them. Never
 * replace that of a released level: users have such backups too.
 */
class GoldenBucketTest {
  @TempDir Path scratch;

  static IntStream levels() {
    return IntStream.rangeClosed(FeatureLevel.V1_0, FeatureLevel.LATEST);
  }

  @ParameterizedTest
  @MethodSource("levels")
  void replayGivesTheBytesOfTheBuildThatWroteTheBackup(int level) throws IOException {
    MemoryStore store = read(level);

    ReplayEquality.verify(store, scratch);
    value(
        BackupVerifier.verify(
            store, Optional.empty(), Optional.empty(), scratch, RestoreProgress.NONE));
  }

  @Test
  void stateThatExceedsTheMemoryIsRejected() throws IOException {
    var directory = new ScratchDirectory(new SystemDisk(), DiskReserve.automatic(), scratch);
    SelectedBackup backup =
        value(
            SelectedBackup.use(
                read(FeatureLevel.V1_0), Optional.empty(), Optional.empty(), selected -> selected));
    long neededBytes;
    try (var replay =
        new Replay(
            backup.point(), directory.resolve("replay"), 0, ReplayMemory.of(Long.MAX_VALUE, 1))) {
      replay.load(Set.of(1, 2, 3), RestoreProgress.NONE);
      neededBytes =
          replay.dataGroupNumbers().stream()
              .mapToLong(group -> StateUsage.bytesPerReplica(replay.dataGroup(group).usage()))
              .sum();
    }

    ReplayedCluster.open(backup, directory, neededBytes, RestoreProgress.NONE).close();
    assertThatThrownBy(
            () -> ReplayedCluster.open(backup, directory, neededBytes - 1, RestoreProgress.NONE))
        .hasMessageContaining("--memory");
    assertThat(scratch).isEmptyDirectory();
  }

  private static MemoryStore read(int level) throws IOException {
    MemoryStore store = new MemoryStore();
    String name = "/bucket-of-level-" + level + ".zip";
    try (var zip =
        new ZipInputStream(
            Objects.requireNonNull(GoldenBucketTest.class.getResourceAsStream(name), name))) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        store.overwrite(entry.getName(), zip.readAllBytes());
      }
    }
    return store;
  }
}
