package io.ottla.cluster.runtime;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.directory.space.DiskReserve;
import io.ottla.cluster.listener.ServerAddress;
import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.disk.Disk;
import java.util.function.BiFunction;

/**
 * The parts that a cluster is given: its disk, clock, settings, memory bounds and address.
 *
 * @param newMode creates the mode of a cluster that is still under construction
 */
record ClusterContext(
    Disk disk,
    ClusterClock clock,
    BrokerSettings settings,
    ClientMemory clientMemory,
    DiskReserve reserve,
    ServerAddress address,
    IdleTracker idleTracker,
    BiFunction<ServingCluster, ClusterComponents, ClusterMode> newMode) {}
