package io.ottla.cluster.backup.restore;

import io.ottla.cluster.backup.archive.GroupCut;
import io.ottla.cluster.backup.archive.ObjectRef;
import io.ottla.cluster.backup.archive.RestoreChain;
import io.ottla.cluster.backup.archive.Snapshot;
import io.ottla.cluster.directory.space.DiskReserve;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskSpace;
import io.ottla.platform.result.ServiceError;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Adds up what a restore will write to each of this node's data directories, so that one that
 * cannot fit is rejected before it fills a disk. The sizes are estimates, so each write still
 * checks the reserve. Not thread-safe.
 */
public final class RestoreSpace {
  private static final long MIB = 1 << 20;

  private final Disk disk;
  private final DiskReserve reserve;
  private final Map<Path, Long> neededBytes = new HashMap<>();

  public RestoreSpace(Disk disk, DiskReserve reserve) {
    this.disk = disk;
    this.reserve = reserve;
  }

  /** Returns the size of one replica of a group at its snapshot. */
  static long replicaBytes(RestoreChain chain, int group, boolean includesOffloaded)
      throws IOException {
    GroupCut cut = chain.restorePoint().groups().get(group);
    Snapshot snapshot = chain.archive().snapshot(cut);
    long localBytes =
        snapshot.partitions().stream()
            .flatMap(partition -> partition.files().stream())
            .mapToLong(Snapshot.StoredFile::sizeBytes)
            .sum();
    long offloadedBytes = snapshot.offloaded().stream().mapToLong(ObjectRef::sizeBytes).sum();
    return localBytes + (includesOffloaded ? offloadedBytes : 0);
  }

  /** Adds to what is needed in a directory, which must exist. */
  public void add(Path directory, long sizeBytes) {
    neededBytes.merge(directory, sizeBytes, Long::sum);
  }

  /** Describes a directory that is too small, if there is one. */
  public Optional<String> findShortage() throws IOException {
    for (Map.Entry<Path, Long> needed : neededBytes.entrySet()) {
      DiskSpace space = disk.space(needed.getKey());
      long freeBytes = Math.max(0, space.usableBytes() - reserve.reserveBytes(space));
      if (needed.getValue() > freeBytes) {
        return Optional.of(
            "the restore needs about %s MiB in %s, but only %s MiB are free above the reserve"
                .formatted(Math.ceilDiv(needed.getValue(), MIB), needed.getKey(), freeBytes / MIB));
      }
    }
    return Optional.empty();
  }

  /** Throws {@code DISK_FULL} if a directory is too small. */
  void require() throws IOException {
    Optional<String> shortage = findShortage();
    if (shortage.isPresent()) {
      throw ServiceError.diskFull(shortage.get()).exception();
    }
  }
}
