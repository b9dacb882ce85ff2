/**
 * The network between the brokers of a cluster, and the rules for who may lead. Entries and votes
 * travel through Ratis' transport, which {@link io.ottla.replication.transport.LinkRpcType}
 * creates. Everything else goes through a {@link io.ottla.replication.transport.BrokerLink}.
 */
@NullMarked
package io.ottla.replication.transport;

import org.jspecify.annotations.NullMarked;
