/**
 * Communication between the brokers of a cluster, and the rules for leader eligibility. Entries and
 * votes use the Ratis transport created by {@link io.ottla.replication.transport.LinkRpcType}. All
 * other calls go through a {@link io.ottla.replication.transport.BrokerLink}.
 */
@NullMarked
package io.ottla.replication.transport;

import org.jspecify.annotations.NullMarked;
