package io.ottla.broker.host;

import io.ottla.broker.node.Nodes;
import io.ottla.broker.port.ServerAddress;
import io.ottla.broker.space.DiskReserve;
import io.ottla.disk.Disk;
import io.ottla.loop.Activity;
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
    Activity activity,
    Optional<Nodes> nodes) {}
