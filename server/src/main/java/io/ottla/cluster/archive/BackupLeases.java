package io.ottla.cluster.archive;

import io.ottla.storage.bucket.BucketException;
import io.ottla.storage.bucket.ObjectInfo;
import java.io.IOException;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/** Reads and writes the {@link BackupLease}s of a backup. Thread-safe. */
public record BackupLeases(ClusterArchive archive) {
  /** Renewals leave that many within two months, if the store refuses to delete them. */
  private static final int MAX_LEASES = 100_000;

  /**
   * Returns all leases, possibly with some that a renewal has just replaced. It lists them twice,
   * because one listing can miss both the old and the new key of a renewal.
   */
  public List<BackupLease> list() throws IOException {
    Set<BackupLease> leases = new LinkedHashSet<>(listOnce());
    leases.addAll(listOnce());
    return List.copyOf(leases);
  }

  private List<BackupLease> listOnce() throws IOException {
    String directory = archive.directory() + "/";
    List<ObjectInfo> objects = archive.store().list(directory + BackupLease.PREFIX, "", MAX_LEASES);
    if (objects.size() == MAX_LEASES) {
      throw new BucketException(directory + BackupLease.PREFIX + " has too many objects");
    }
    return objects.stream()
        .flatMap(object -> BackupLease.parse(object.key().substring(directory.length())).stream())
        .toList();
  }

  /** Returns the latest lease of the cluster that wrote the backup last. */
  public static Optional<BackupLease> ofLastWriter(List<BackupLease> leases) {
    return leases.stream()
        .filter(lease -> !lease.isFenced())
        .max(
            Comparator.comparingLong(BackupLease::generation)
                .thenComparingLong(BackupLease::expiresAtMs));
  }

  /**
   * Returns the writers that can have created the newest restore point: those of the leases with
   * the highest generation. Empty if no writer has a lease.
   */
  public List<UUID> lastWriters() throws IOException {
    List<BackupLease> leases = list();
    long generation = ofLastWriter(leases).map(BackupLease::generation).orElse(0L);
    return leases.stream()
        .filter(lease -> lease.generation() == generation)
        .flatMap(lease -> lease.writer().stream())
        .toList();
  }

  /** Creates a lease, unless it exists. */
  public void create(BackupLease lease) throws IOException {
    var _ = archive.store().create(archive.directory() + "/" + lease.key(), new byte[0]);
  }

  /** Deletes those of the leases that exist. */
  public void delete(List<BackupLease> leases) throws IOException {
    for (BackupLease lease : leases) {
      archive.delete(lease.key());
    }
  }
}
