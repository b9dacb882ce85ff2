/**
 * RPC between the nodes of a deployment. Each node listens on one port ({@link
 * io.ottla.replication.rpc.PeerServer}), which any number of services share. A call consists of one
 * request {@link io.ottla.replication.rpc.Frame} and one response frame. This package never retries
 * a call.
 */
@NullMarked
package io.ottla.replication.rpc;

import org.jspecify.annotations.NullMarked;
