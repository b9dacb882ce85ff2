/**
 * The links to brokers of the same cluster on other machines, and what answers there. A {@link
 * io.ottla.replication.distant.RemoteLink} calls the {@link io.ottla.replication.distant.RaftInbox}
 * of its broker over the peer port.
 */
@NullMarked
package io.ottla.replication.distant;

import org.jspecify.annotations.NullMarked;
