package io.ottla.cluster.backup.restore;

import static io.ottla.cluster.runtime.TestDeployment.error;
import static io.ottla.platform.result.Rejections.errorOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.cluster.directory.space.DiskReserve;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.state.limit.StateUsage;
import io.ottla.storage.bucket.DirectoryStore;
import io.ottla.storage.bucket.MemoryStore;
import io.ottla.storage.bucket.ObjectInfo;
import io.ottla.testkit.stability.Releases;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Replays the backup of each release, which {@code ReplayEqualityTest} has written. */
class GoldenBucketTest {
  @TempDir Path scratch;

  static List<Path> releases() throws IOException {
    return Releases.ofCheckout().goldenData();
  }

  @ParameterizedTest
  @MethodSource("releases")
  void replayGivesTheBytesOfTheBuildThatWroteTheBackup(Path zip) throws IOException {
    MemoryStore store = read(zip);

    ReplayEquality.verify(store, scratch);
    BackupVerifier.verify(store, Optional.empty(), Optional.empty(), scratch, RestoreProgress.NONE);
  }

  @Test
  void stateThatExceedsTheMemoryIsRejected() throws IOException {
    var directory = new ScratchDirectory(new SystemDisk(), DiskReserve.automatic(), scratch);
    SelectedBackup backup =
        SelectedBackup.use(
            read(releases().getFirst()), Optional.empty(), Optional.empty(), selected -> selected);
    long neededBytes;
    try (var replay =
        new Replay(
            backup.chain(), directory.resolve("replay"), 0, ReplayMemory.of(Long.MAX_VALUE, 1))) {
      replay.load(Set.of(1, 2, 3), _ -> RestoreScope.ALL, RestoreProgress.NONE);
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

  @Test
  void backupOfADevelopmentBuildIsRejectedAndStaysUnchanged() throws IOException {
    MemoryStore store = SavedBuckets.read("/bucket-without-version.zip");
    Map<String, ByteBuffer> before = contentsOf(store);

    ServiceError error =
        errorOf(() ->
            BackupVerifier.verify(
                store, Optional.empty(), Optional.empty(), scratch, RestoreProgress.NONE));

    assertThat(error.code()).isEqualTo(ErrorCode.RESTORE_FAILED);
    assertThat(error.detail()).startsWith("backup object").contains("written by an older build");
    assertThat(contentsOf(store)).isEqualTo(before);
    assertThat(scratch).isEmptyDirectory();
  }

  @Test
  void archiveFileIsNotTakenForABackup() throws IOException {
    Path file = Files.writeString(scratch.resolve("backup.tar"), "archive");

    try (var store = new DirectoryStore(file)) {
      assertThat(
              errorOf(() ->
                      SelectedBackup.use(
                          store, Optional.empty(), Optional.empty(), selected -> selected))
                  .detail())
          .contains("backup.tar");
    }
    assertThat(file).hasContent("archive");
  }

  private static Map<String, ByteBuffer> contentsOf(MemoryStore store) throws IOException {
    Map<String, ByteBuffer> contents = new HashMap<>();
    for (ObjectInfo object : store.list("")) {
      try (InputStream in = store.open(object.key())) {
        contents.put(object.key(), ByteBuffer.wrap(in.readAllBytes()));
      }
    }
    return contents;
  }

  private static MemoryStore read(Path zip) throws IOException {
    return SavedBuckets.read(Files.newInputStream(zip), "bucket/");
  }
}
