package io.ottla.cluster.runtime.cluster;

import io.ottla.cluster.api.PeerQueries;
import io.ottla.cluster.api.SafeMode;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.directory.space.DiskReserve;
import io.ottla.cluster.maintenance.MaintenanceTasks;
import io.ottla.cluster.maintenance.ScrubFile;
import io.ottla.cluster.maintenance.ScrubThrottler;
import io.ottla.cluster.maintenance.index.KeyIndexer;
import io.ottla.cluster.runtime.broker.BrokerSettings;
import io.ottla.cluster.serving.listener.ServerAddress;
import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.disk.Disk;
import io.ottla.security.authentication.AuthenticationMode;
import io.ottla.security.authorization.NameReservations;
import io.ottla.state.metadata.RestoreLog;
import io.ottla.storage.segment.SegmentCache;
import java.util.function.BiFunction;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/**
 * The dependencies and settings that a cluster receives from its deployment.
 *
 * @param idleTracker tracks the activity of this cluster only
 * @param controlPlaneTracker shared by all clusters
 * @param modeFactory creates the cluster's {@link ClusterMode}; called from the cluster's
 *     constructor, before the cluster is fully initialized
 */
public record ClusterContext(
    Disk disk,
    ClusterClock clock,
    BrokerSettings settings,
    StateBudget stateBudget,
    SegmentCache segmentCache,
    DiskReserve reserve,
    ServerAddress address,
    MachineIdentity machine,
    IdleTracker idleTracker,
    IdleTracker controlPlaneTracker,
    boolean isMultiNode,
    PeerQueries peers,
    Supplier<RestoreLog> restores,
    IntSupplier featureLevel,
    NameReservations nameReservations,
    SafeMode safeMode,
    AuthenticationMode authentication,
    BiFunction<ServingCluster, ClusterComponents, ClusterMode> modeFactory) {

  MaintenanceTasks.MaintenanceConfig maintenanceConfig(
      Cluster cluster, ScrubThrottler scrubThrottler) {
    return new MaintenanceTasks.MaintenanceConfig(
        settings.retentionInterval(),
        settings.compactionInterval(),
        settings.tombstoneRetention(),
        settings.replication(),
        scrubThrottler,
        new ScrubFile(disk, clock.directory().resolve("scrub")),
        new KeyIndexer.Location(disk, clock.directory().resolve("key-index"), reserve),
        () -> !cluster.spaceMonitor().brokersWithExcess().isEmpty(),
        ClusterTiering.archive(cluster, this));
  }
}
