package io.ottla.cluster.backup.restore;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.backup.archive.ClusterArchive;
import io.ottla.cluster.backup.archive.GroupCut;
import io.ottla.cluster.backup.archive.RestoreChain;
import io.ottla.cluster.backup.archive.RestorePoint;
import io.ottla.cluster.backup.archive.Snapshot;
import io.ottla.cluster.directory.space.DiskReserve;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.storage.bucket.ObjectStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Set;

/** Compares a replay of the WAL with the snapshots that the server took at the same indexes. */
public final class ReplayEquality {
  private ReplayEquality() {}

  /**
   * Checks each group's newest snapshot, which must be at the cut of the last restore point before
   * it.
   */
  public static void verify(ObjectStore store, Path scratch) throws IOException {
    ClusterArchive archive = ClusterArchive.list(store).getFirst();
    RestorePoint newest = archive.newest().orElseThrow();
    for (GroupCut cut : newest.groups()) {
      int group = cut.group();
      RestorePoint before = newest;
      while (before.groups().get(group).snapshot().equals(cut.snapshot())) {
        before = archive.restorePoint(before.parent());
      }
      GroupCut replayed = before.groups().get(group);
      assertThat(replayed.index())
          .as("the cut of group %s", group)
          .isEqualTo(cut.snapshot().index())
          .isGreaterThan(replayed.snapshot().index());

      var directory =
          new ScratchDirectory(
              new SystemDisk(), DiskReserve.automatic(), scratch.resolve("replay"));
      try (var replay =
          new Replay(
              RestoreChain.load(archive, before),
              directory,
              0,
              ReplayMemory.of(Long.MAX_VALUE, 1))) {
        replay.load(Set.of(group), _ -> RestoreScope.ALL, RestoreProgress.NONE);
        byte[] state =
            group == 0 ? replay.metadata().capture().state() : replay.closeDataGroup(group).state();

        Snapshot snapshot = archive.snapshot(cut);
        assertThat(state)
            .as("the state of group %s", group)
            .isEqualTo(archive.checkpoint(snapshot).stateBytes());
        verifyFiles(archive, snapshot, directory.path().resolve("group-" + group));
      }
    }
  }

  private static void verifyFiles(ClusterArchive archive, Snapshot snapshot, Path directory)
      throws IOException {
    for (Snapshot.StoredPartition partition : snapshot.partitions()) {
      for (Snapshot.StoredFile file : partition.files()) {
        assertThat(directory.resolve(partition.directory()).resolve(file.name()))
            .hasBinaryContent(Arrays.copyOf(archive.read(file.object()), (int) file.sizeBytes()));
      }
    }
  }
}
