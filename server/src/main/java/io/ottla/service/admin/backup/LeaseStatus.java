package io.ottla.service.admin.backup;

import io.ottla.cluster.archive.BackupLease;
import io.ottla.cluster.archive.BackupLeases;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * The lease of a cluster that may need the offloaded segments in a backup. Immutable.
 *
 * @param holder the name by which it is retired. A clone has the id of its original
 * @param isLocal whether this deployment has a cluster with that id, which writes the backup
 * @param expiresAt when the lease expires or expired, by its own clock
 */
public record LeaseStatus(UUID holder, State state, boolean isLocal, Instant expiresAt) {
  /** What the lease says about the holder. */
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
   * Returns one entry for each holder, and two if the last writer has a fenced clone.
   *
   * @param localIds the ids of this deployment's clusters
   */
  static List<LeaseStatus> of(List<BackupLease> leases, Set<UUID> localIds, long nowMs) {
    Optional<UUID> lastWriter =
        BackupLeases.ofLastWriter(leases)
            .filter(last -> last.isValidAt(nowMs) || localIds.contains(last.holder()))
            .map(BackupLease::holder);
    Map<Key, LeaseStatus> statuses = new LinkedHashMap<>();
    for (BackupLease lease :
        leases.stream().sorted(Comparator.comparingLong(BackupLease::expiresAtMs)).toList()) {
      boolean isLastWriter = lastWriter.filter(lease::isOfWriter).isPresent();
      State running = lease.isFenced() ? State.FENCED : State.ACTIVE;
      statuses.put(
          new Key(lease.holder(), isLastWriter),
          new LeaseStatus(
              lease.holder(),
              lease.isValidAt(nowMs) ? running : State.EXPIRED,
              isLastWriter && localIds.contains(lease.holder()),
              Instant.ofEpochMilli(lease.expiresAtMs())));
    }
    return List.copyOf(statuses.values());
  }
}
