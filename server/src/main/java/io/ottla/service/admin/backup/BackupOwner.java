package io.ottla.service.admin.backup;

import io.ottla.cluster.archive.OwnerLease;
import io.ottla.cluster.archive.OwnerLeases;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * A cluster that writes a backup, or that wrote it and may still need its objects. Immutable.
 *
 * @param id the name by which it is retired. A clone has the id of its original
 * @param isLocal whether this deployment has a cluster with that id, which writes the backup
 * @param leaseUntil when its lease expires or expired, by its own clock
 */
public record BackupOwner(UUID id, State state, boolean isLocal, Instant leaseUntil) {
  /** What the lease says about the owner. */
  public enum State {
    /** It runs, and does not know of another writer. */
    ACTIVE,
    /** It runs, and only reads the backup. */
    FENCED,
    /** It has stopped, or cannot reach the bucket. */
    EXPIRED
  }

  private record Key(UUID id, boolean isLastWriter) {}

  /**
   * Returns one entry for each owner, and two if the last writer has a fenced clone.
   *
   * @param localIds the ids of this deployment's clusters
   */
  static List<BackupOwner> of(List<OwnerLease> leases, Set<UUID> localIds, long nowMs) {
    Optional<UUID> lastWriter =
        OwnerLeases.ofLastWriter(leases)
            .filter(last -> last.isValidAt(nowMs) || localIds.contains(last.owner()))
            .map(OwnerLease::owner);
    Map<Key, BackupOwner> owners = new LinkedHashMap<>();
    for (OwnerLease lease :
        leases.stream().sorted(Comparator.comparingLong(OwnerLease::expiresAtMs)).toList()) {
      boolean isLastWriter = lastWriter.filter(lease::isOfWriter).isPresent();
      State running = lease.isFenced() ? State.FENCED : State.ACTIVE;
      owners.put(
          new Key(lease.owner(), isLastWriter),
          new BackupOwner(
              lease.owner(),
              lease.isValidAt(nowMs) ? running : State.EXPIRED,
              isLastWriter && localIds.contains(lease.owner()),
              Instant.ofEpochMilli(lease.expiresAtMs())));
    }
    return List.copyOf(owners.values());
  }
}
