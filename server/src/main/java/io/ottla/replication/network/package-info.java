/**
 * The network between the brokers of a cluster, and the rules for who may lead. Entries and votes
 * travel through Ratis' transport, which {@link io.ottla.replication.network.LinkRpcType} creates.
 * Everything else goes through a {@link io.ottla.replication.network.BrokerLink}.
 */
@NullMarked
package io.ottla.replication.network;

import org.jspecify.annotations.NullMarked;
