package io.ottla.cluster.runtime;

import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.directory.space.DiskReserve;
import io.ottla.cluster.directory.space.DiskSpaceMonitor;
import io.ottla.cluster.node.placement.NodeCapacity;
import io.ottla.cluster.runtime.broker.BrokerSettings;
import io.ottla.cluster.runtime.cluster.IdleCache;
import io.ottla.cluster.runtime.cluster.StateBudget;
import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskSpace;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.function.ToLongFunction;

/**
 * Measures the disk space and memory that this node has for brokers and for its quorum voter. Owned
 * by the {@link ClusterReconciler}.
 */
final class CapacityMeter {
  private final Disk disk;
  private final DiskReserve reserve;
  private final List<Path> dataDirectories;
  private final BrokerSettings settings;
  private final StateBudget stateBudget;
  private final IdleCache<Integer> maxBrokersForState;

  CapacityMeter(
      Disk disk,
      DiskReserve reserve,
      List<Path> dataDirectories,
      BrokerSettings settings,
      StateBudget stateBudget,
      IdleTracker idleTracker) {
    this.disk = disk;
    this.reserve = reserve;
    this.dataDirectories = dataDirectories;
    this.settings = settings;
    this.stateBudget = stateBudget;
    this.maxBrokersForState =
        new IdleCache<>(idleTracker::isIdle, Duration.ZERO, IdleTracker.MAX_SLEEP);
  }

  /**
   * Measures this node's capacity for brokers. Each broker of a cell has the journals of three data
   * groups.
   *
   * @param reclaimableBytes returns the used space in a data directory that counts as free
   */
  NodeCapacity measure(String zone, ToLongFunction<Path> reclaimableBytes) {
    DiskSpace fullest = DiskSpace.UNBOUNDED;
    for (Path directory : dataDirectories) {
      try {
        DiskSpace space =
            disk.space(directory).afterFreeing(reclaimableBytes.applyAsLong(directory));
        fullest = space.usableBytes() < fullest.usableBytes() ? space : fullest;
      } catch (IOException e) {
        return NodeCapacity.UNKNOWN;
      }
    }
    int cellSize = ClusterLayout.CELL_BROKERS;
    int maxBrokers =
        Math.min(
            settings.memory().maxBrokers() / cellSize,
            settings.maxGroupReplicas() / ClusterLayout.replicaCount(cellSize));
    return new NodeCapacity(
        zone,
        fullest.capacityBytes(),
        fullest.usableBytes(),
        reserve.reserveBytes(fullest),
        maxBrokers,
        maxBrokersForState.get(() -> stateBudget.maxBrokersForState(maxBrokers)));
  }

  /** Returns a monitor of the first data directory, which holds this node's quorum voter. */
  DiskSpaceMonitor newVoterSpaceMonitor() {
    return new DiskSpaceMonitor(
        disk, reserve, List.of(dataDirectories.getFirst()), InstantSource.system());
  }
}
