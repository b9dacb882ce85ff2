package io.ottla.service.admin.backup;

import io.ottla.cluster.backup.archive.BackupLease;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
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

  /**
   * Returns the latest lease of each holder, and also that of a local cluster's fenced clone.
   *
   * @param localIds the ids of this deployment's clusters that are not fenced
   */
  static List<LeaseStatus> of(List<BackupLease> leases, Set<UUID> localIds, long nowMs) {
    record Key(UUID holder, boolean isLocal) {}
    Map<Key, LeaseStatus> latest = new LinkedHashMap<>();
    for (BackupLease lease :
        leases.stream().sorted(Comparator.comparingLong(BackupLease::expiresAtMs)).toList()) {
      boolean isLocal = localIds.stream().anyMatch(lease::isOfWriter);
      State running = lease.isFenced() ? State.FENCED : State.ACTIVE;
      State state = lease.isValidAt(nowMs) ? running : State.EXPIRED;
      Instant expiresAt = Instant.ofEpochMilli(lease.expiresAtMs());
      latest.put(
          new Key(lease.holder(), isLocal),
          new LeaseStatus(lease.holder(), state, isLocal, expiresAt));
    }
    return List.copyOf(latest.values());
  }
}
