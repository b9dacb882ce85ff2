package io.ottla.replication.transport;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.time.GuardedClock;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.replication.copy.CopyContext;
import java.nio.file.Path;
import java.time.InstantSource;

/**
 * The replication configuration of one broker. Immutable.
 *
 * @param brokerId unique within the cluster
 * @param directory the broker directory, in which this layer owns {@code raft/}, {@code
 *     checkpoints/} and {@code rebuild/}
 * @param network the network of the broker's cluster
 * @param disk used for checkpoints and rebuilds; Ratis writes the journal directly
 * @param clock the source of the times of entries. It catches up with those that are applied
 * @param settings limits and timeouts
 * @param isExistingMember whether this broker has been a member before. If so, a missing journal
 *     indicates data loss and triggers a rebuild instead of starting an empty replica
 * @param copies the disk reserve and the counters for rebuilds
 * @param enforcesErasure whether the erasure deadline takes precedence over lagging followers. It
 *     must not for journals that are never rolled, because their entries expire even if no follower
 *     lags
 */
public record RaftBrokerConfig(
    int brokerId,
    Path directory,
    ClusterNetwork network,
    Disk disk,
    GuardedClock clock,
    ReplicationSettings settings,
    boolean isExistingMember,
    CopyContext copies,
    boolean enforcesErasure) {
  /**
   * Creates the configuration of a broker whose rebuilds need no disk reserve, because its state is
   * small and contains no records to erase or expire.
   */
  public RaftBrokerConfig(
      int brokerId,
      Path directory,
      ClusterNetwork network,
      Disk disk,
      InstantSource clock,
      ReplicationSettings settings,
      boolean isExistingMember) {
    this(
        brokerId,
        directory,
        network,
        disk,
        GuardedClock.withoutHistory(clock),
        settings,
        isExistingMember,
        CopyContext.withoutReserve(),
        /* enforcesErasure= */ false);
  }

  /** Returns the log field that identifies this member: {@code broker=N} or {@code voter=N}. */
  public String logField() {
    String kind = network.groups().stream().findFirst().map(GroupSpec::memberKind).orElse("broker");
    return kind + "=" + brokerId;
  }
}
