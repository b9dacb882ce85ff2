package io.ottla.cluster.runtime;

import io.ottla.cluster.directory.space.DiskReserve;
import io.ottla.cluster.listener.ServerAddress;
import io.ottla.cluster.membership.Nodes;
import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.disk.Disk;
import java.util.Optional;

/**
 * The parts that a cluster is given: its disk, clock, settings, memory bounds and address.
 *
 * @param nodes the nodes over which the brokers are spread; empty if all are in this process
 */
record ClusterContext(
    Disk disk,
    ClusterClock clock,
    BrokerSettings settings,
    ClientMemory clientMemory,
    DiskReserve reserve,
    ServerAddress address,
    IdleTracker activity,
    Optional<Nodes> nodes) {}
