/**
 * Access to groups whose leader is on another node: leader tracking, forwarding of proposals and
 * reads, and metadata propagation. See decision 53.
 *
 * <p>The receiving node parses and compresses events, and its accumulator batches them into
 * proposals. If the leader is remote, the proposal is forwarded and merged into the leader's next
 * proposal, so batching happens at both ends. A forwarded proposal carries its term and is sent
 * once. It has definitely failed only if no byte was sent or the leader reports so. A lost response
 * makes the outcome unknown.
 *
 * <p>For reads, one RPC refreshes the offsets of a group's partitions and confirms the leader's
 * leadership. It acts as a read barrier for all requests that arrived before it started. While
 * readers wait for events, a long poll delivers changes. Batches are read from a local replica if
 * it has them. Code that holds a coordinator's lock makes no RPCs, and uses only state that is
 * already confirmed.
 *
 * <p>An item in the local view of the metadata is used immediately, but an item is reported as
 * missing only after a read barrier. A request that changes or deletes a topic or queue completes
 * once the other nodes have applied it, or after three seconds.
 */
@NullMarked
package io.ottla.cluster.node.forwarding;

import org.jspecify.annotations.NullMarked;
