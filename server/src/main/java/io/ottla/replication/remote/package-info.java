/**
 * The links to brokers of the same cluster on other machines, and what answers there. A {@link
 * io.ottla.replication.remote.RemoteLink} calls the {@link io.ottla.replication.remote.RaftInbox}
 * of its broker over the peer port.
 */
@NullMarked
package io.ottla.replication.remote;

import org.jspecify.annotations.NullMarked;
