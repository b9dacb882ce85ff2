package io.ottla.replication.rebuild;

import io.ottla.platform.disk.DiskSpace;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.transport.RaftBrokerConfig;
import java.io.IOException;

/**
 * Detects that a replica may fill its disk by catching up from the leader's journal. Replay writes
 * every missed record twice, even if a later entry deletes it, whereas a rebuild writes only what
 * still exists. Not thread-safe.
 */
final class ReplaySpaceGuard {
  private final RaftBrokerConfig config;
  private final GroupSpec spec;

  /** The space above the reserve below which replay is given up. */
  private final long minAvailableBytes;

  private long lastAppliedIndex;

  private ReplaySpaceGuard(
      RaftBrokerConfig config, GroupSpec spec, long minAvailableBytes, long appliedIndex) {
    this.config = config;
    this.spec = spec;
    this.minAvailableBytes = minAvailableBytes;
    this.lastAppliedIndex = appliedIndex;
  }

  /**
   * Returns a guard that allows replay to use half of the space above the reserve. On a disk that
   * is already near its reserve, replay is never given up, because only replay may use the reserve.
   */
  static ReplaySpaceGuard start(RaftBrokerConfig config, GroupSpec spec, long appliedIndex) {
    DiskSpace space = measure(config);
    long availableBytes = config.copies().availableBytes(space);
    long reserveBytes = config.copies().reserveBytes(space);
    boolean isEnabled =
        !space.equals(DiskSpace.UNBOUNDED) && reserveBytes > 0 && availableBytes > reserveBytes / 4;
    return new ReplaySpaceGuard(
        config, spec, isEnabled ? availableBytes / 2 : Long.MIN_VALUE, appliedIndex);
  }

  /**
   * Returns whether the replica is replaying, has used up its space, and is not needed for a
   * majority.
   */
  boolean shouldRebuild(long appliedIndex) {
    boolean isReplaying = appliedIndex > lastAppliedIndex;
    lastAppliedIndex = appliedIndex;
    return isReplaying
        && config.copies().availableBytes(measure(config)) < minAvailableBytes
        && hasMajorityWithoutReplica();
  }

  /** Counts only members that are ahead, so that two lagging replicas do not both stop. */
  private boolean hasMajorityWithoutReplica() {
    long upToDateCount =
        spec.memberBrokerIds().stream()
            .filter(member -> member != config.brokerId())
            .flatMap(member -> config.network().broker(member).stream())
            .map(broker -> broker.status(spec.number()))
            .filter(status -> status.upToDate() && status.appliedIndex() > lastAppliedIndex)
            .count();
    return upToDateCount > spec.memberBrokerIds().size() / 2;
  }

  private static DiskSpace measure(RaftBrokerConfig config) {
    try {
      return config.disk().space(config.directory());
    } catch (IOException e) {
      return DiskSpace.UNBOUNDED; // Replay continues, and reports a failed disk itself.
    }
  }
}
