package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.google.common.collect.ImmutableSortedMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * What a cluster knows about its own backup. It may continue a backup only if it knows the writer
 * of the newest restore point. Immutable.
 *
 * @param ids the writer of the newest restore point that the cluster has read, then those
 *     registered since
 * @param knownRestorePoint the bucket has a restore point with at least this number; 0 if none is
 *     known
 * @param holder empty until the cluster is about to offload its first segment
 */
public record BackupWriters(
    @JsonProperty("ids") List<UUID> ids,
    @JsonProperty("known_restore_point") long knownRestorePoint,
    @JsonProperty("lease_holder") Optional<LeaseHolder> holder) {
  /** The state of a cluster that has never had a bucket. */
  public static final BackupWriters NONE = new BackupWriters(List.of(), 0, Optional.empty());

  /**
   * The id in the cluster's leases, and where the cluster has used it. Immutable.
   *
   * @param locations by broker id, a hash of where that broker was last seen to run. Empty after a
   *     restore
   */
  public record LeaseHolder(
      @JsonProperty("id") UUID id, @JsonProperty("locations") Map<Integer, UUID> locations) {
    public LeaseHolder {
      locations = ImmutableSortedMap.copyOf(locations);
    }

    /**
     * Returns false if the brokers at these locations may be a copy. A copy needs a majority of the
     * brokers, whereas maintenance moves one node at a time.
     */
    public boolean isAt(Map<Integer, UUID> current) {
      long compared = current.keySet().stream().filter(locations::containsKey).count();
      long unchanged = current.entrySet().stream().filter(locations.entrySet()::contains).count();
      return locations.isEmpty() || (unchanged > 0 && 2 * unchanged >= compared);
    }

    /** Returns this holder with new locations for some of its brokers. */
    public LeaseHolder movedTo(Map<Integer, UUID> current) {
      Map<Integer, UUID> merged = new HashMap<>(locations);
      merged.putAll(current);
      return new LeaseHolder(id, merged);
    }
  }

  public BackupWriters {
    ids = List.copyOf(ids);
  }

  /** Returns the state of a cluster that a restore has created, which knows only one writer. */
  public static BackupWriters ofRestore(
      UUID writer, long knownRestorePoint, Optional<UUID> holderId) {
    return new BackupWriters(
        List.of(writer), knownRestorePoint, holderId.map(id -> new LeaseHolder(id, Map.of())));
  }

  public BackupWriters with(List<UUID> newIds, long newKnownRestorePoint) {
    return new BackupWriters(newIds, newKnownRestorePoint, holder);
  }

  public BackupWriters with(LeaseHolder newHolder) {
    return new BackupWriters(ids, knownRestorePoint, Optional.of(newHolder));
  }
}
