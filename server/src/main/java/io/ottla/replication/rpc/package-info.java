/**
 * Calls between the nodes of a deployment. Each node listens on one port ({@link
 * io.ottla.replication.rpc.PeerServer}), where any number of services answer. A caller sends one
 * {@link io.ottla.replication.rpc.Frame} and gets one back. This package never repeats a call.
 */
@NullMarked
package io.ottla.replication.rpc;

import org.jspecify.annotations.NullMarked;
