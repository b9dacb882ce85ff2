package io.ottla.cluster.backup.restore;

import io.ottla.cluster.backup.archive.ClusterArchive;
import io.ottla.cluster.backup.archive.ObjectRef;
import io.ottla.cluster.directory.space.DiskReserve;
import io.ottla.platform.concurrent.ParallelIo;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.state.datagroup.PartitionReplica;
import io.ottla.storage.bucket.ObjectStore;
import io.ottla.storage.log.LogRepair;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Checks that a restore point can be restored. Needs no server, and only reads the store.
 * Stateless.
 */
public final class BackupVerifier {
  private static final int PARALLEL_DOWNLOADS = 8;

  private BackupVerifier() {}

  /**
   * Replays a restore point, and checks the hash of each object and the checksum of each local
   * batch. See {@link SelectedBackup#use} for {@code cluster} and {@code at}.
   *
   * @param scratchDirectory needs space for one replica of the segments that are not offloaded
   */
  public static RestorePointSummary verify(
      ObjectStore store,
      Optional<String> cluster,
      Optional<Instant> at,
      Path scratchDirectory,
      RestoreProgress progress) {
    var scratch = new ScratchDirectory(new SystemDisk(), DiskReserve.automatic(), scratchDirectory);
    long maxStateBytes = Runtime.getRuntime().maxMemory() / 2;
    return SelectedBackup.use(
        store,
        cluster,
        at,
        backup -> {
          Set<ObjectRef> offloaded = new LinkedHashSet<>();
          try (ReplayedCluster replayed =
              ReplayedCluster.open(backup, scratch, maxStateBytes, progress)) {
            Replay replay = replayed.replay();
            verifyBatches(replay, progress);
            for (int group : replay.dataGroupNumbers()) {
              replay
                  .closeDataGroup(group)
                  .offloadedSegments()
                  .forEach(segment -> offloaded.add(ObjectRef.of(segment)));
            }
          }
          verifyHashes(backup.chain().archive(), List.copyOf(offloaded), progress);
          return backup.summary();
        });
  }

  private static void verifyBatches(Replay replay, RestoreProgress progress) throws IOException {
    List<PartitionReplica> partitions =
        replay.dataGroupNumbers().stream()
            .flatMap(group -> replay.dataGroup(group).logs().stream())
            .toList();
    var checked =
        new ProgressCounter(
            progress,
            "checking batches",
            partitions.stream().mapToLong(PartitionReplica::sizeBytes).sum());
    for (PartitionReplica partition : partitions) {
      LogRepair.ScrubResult result = partition.repair().scrub(Optional.empty(), Long.MAX_VALUE);
      if (result.corruptCount() > 0) {
        throw new ServiceException(
            ErrorCode.DAMAGED_BACKUP,
            partition.describe() + " has batches that were corrupt when they were backed up");
      }
      checked.add(result.bytesRead());
    }
    checked.finish();
  }

  private static void verifyHashes(
      ClusterArchive archive, List<ObjectRef> objects, RestoreProgress progress)
      throws IOException {
    var checked =
        new ProgressCounter(
            progress,
            "checking offloaded segments",
            objects.stream().mapToLong(ObjectRef::sizeBytes).sum());
    ParallelIo.forEach(
        objects,
        PARALLEL_DOWNLOADS,
        object -> {
          archive.verify(object);
          checked.add(object.sizeBytes());
        });
  }
}
