/**
 * The client and server sides of replication between brokers on different nodes. A {@link
 * io.ottla.replication.remote.RemoteLink} calls the remote broker's {@link
 * io.ottla.replication.remote.RaftInbox} over the peer port.
 */
@NullMarked
package io.ottla.replication.remote;

import org.jspecify.annotations.NullMarked;
