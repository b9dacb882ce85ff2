package io.ottla.cluster.runtime.cluster;

import io.ottla.cluster.directory.identity.BrokerDirectories;
import io.ottla.cluster.directory.space.DiskSpaceMonitor;
import io.ottla.cluster.runtime.broker.Broker;
import io.ottla.cluster.runtime.broker.BrokerLifecycle;
import io.ottla.replication.copy.CopyContext;
import io.ottla.replication.transport.ClusterNetwork;
import io.ottla.state.metadata.ClusterIdentity.BrokerIdentity;
import java.util.function.Function;

/**
 * The components of a cluster that its {@link ClusterMode} operates on.
 *
 * @param brokerFactory creates a broker without starting it
 * @param onChange to be called after each change of the metadata or of a leader; does not block
 */
public record ClusterComponents(
    ClusterMembers members,
    ClusterNetwork network,
    BrokerDirectories directories,
    BrokerLifecycle lifecycle,
    DiskSpaceMonitor spaceMonitor,
    CopyContext copies,
    Function<BrokerIdentity, Broker> brokerFactory,
    Runnable onChange) {}
