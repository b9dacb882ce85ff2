package io.ottla.cluster.directory.identity;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.time.GuardedClock;
import java.nio.file.Path;
import java.util.List;

/**
 * The disk, clock and data directories used by a cluster's brokers.
 *
 * @param isMultiNode whether the cluster spans several nodes, so that only some brokers are local
 */
public record BrokerStorage(
    Disk disk, GuardedClock clock, List<Path> dataDirectories, boolean isMultiNode) {
  /** Creates the storage of a single-node cluster. */
  public BrokerStorage(Disk disk, GuardedClock clock, List<Path> dataDirectories) {
    this(disk, clock, dataDirectories, false);
  }
}
