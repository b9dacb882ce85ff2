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

/** Reads and writes the {@link OwnerLease}s of a backup. Thread-safe. */
public record OwnerLeases(ClusterArchive archive) {
  /** Renewals leave that many within two months, if the store refuses to delete them. */
  private static final int MAX_LEASES = 100_000;

  /**
   * Returns all leases, possibly with some that a renewal has just replaced. It lists them twice,
   * because one listing can miss both the old and the new key of a renewal.
   */
  public List<OwnerLease> list() throws IOException {
    Set<OwnerLease> leases = new LinkedHashSet<>(listOnce());
    leases.addAll(listOnce());
    return List.copyOf(leases);
  }

  private List<OwnerLease> listOnce() throws IOException {
    String directory = archive.directory() + "/";
    List<ObjectInfo> objects = archive.store().list(directory + OwnerLease.PREFIX, "", MAX_LEASES);
    if (objects.size() == MAX_LEASES) {
      throw new BucketException(directory + OwnerLease.PREFIX + " has too many objects");
    }
    return objects.stream()
        .flatMap(object -> OwnerLease.parse(object.key().substring(directory.length())).stream())
        .toList();
  }

  /** Returns the latest lease of the cluster that wrote the backup last. */
  public static Optional<OwnerLease> ofLastWriter(List<OwnerLease> leases) {
    return leases.stream()
        .filter(lease -> !lease.isFenced())
        .max(
            Comparator.comparingLong(OwnerLease::generation)
                .thenComparingLong(OwnerLease::expiresAtMs));
  }

  /**
   * Returns the writers that can have created the newest restore point: those of the leases with the
   * highest generation. Empty if no writer has a lease.
   */
  public List<UUID> lastWriters() throws IOException {
    List<OwnerLease> leases = list();
    long generation = ofLastWriter(leases).map(OwnerLease::generation).orElse(0L);
    return leases.stream()
        .filter(lease -> lease.generation() == generation)
        .flatMap(lease -> lease.writer().stream())
        .toList();
  }

  /** Creates a lease, unless it exists. */
  public void create(OwnerLease lease) throws IOException {
    var _ = archive.store().create(archive.directory() + "/" + lease.key(), new byte[0]);
  }

  /** Deletes those of the leases that exist. */
  public void delete(List<OwnerLease> leases) throws IOException {
    for (OwnerLease lease : leases) {
      archive.delete(lease.key());
    }
  }
}
