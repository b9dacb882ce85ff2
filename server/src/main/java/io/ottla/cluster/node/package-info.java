/**
 * Manages the nodes of a multi-node deployment: their membership, the placement and reassignment of
 * brokers, and forwarding to leaders on other nodes. Used by {@code cluster.runtime} and {@code
 * server}, and for administration, monitoring and proxying. Calls between nodes block, so they must
 * not run on an apply thread.
 *
 * <h2>Steps of a split</h2>
 *
 * <ol>
 *   <li>The controller's {@code BeginSplit} assigns the children to nodes, if all brokers are in
 *       sync and the nodes have enough memory.
 *   <li>The metadata leader's {@code SplitCells} distributes each group's partitions among the
 *       group and its children.
 *   <li>Each parent's {@code SplitGroup} closes the active segments of the moving partitions, stops
 *       serving them, and captures their state.
 *   <li>Each node takes checkpoints until none predates step 3, and then writes the children's
 *       directories.
 *   <li>Each node submits {@code MarkBootstrapped}, and only then starts its children. From then
 *       on, a child whose directory is missing is rebuilt.
 *   <li>The controller submits {@code FinishSplit} when all children are bootstrapped. After a
 *       minute, two in-sync children per cell suffice.
 *   <li>Each parent's {@code DropSplitCheckpoints} removes its links to the files.
 * </ol>
 *
 * <p>After a crash, the node or the next leader repeats the step. Step 3 alone determines a child's
 * content. Earlier appends are in the split checkpoint; later ones are rejected by the parent and
 * go to the child. The checkpoint includes producer sequences, event ids, queues and delays. A
 * child's terms start above its parent's, so leader epochs never decrease. Step 4 waits for new
 * checkpoints because a restart from an older one would truncate a file that parent and child
 * share.
 */
@NullMarked
package io.ottla.cluster.node;

import org.jspecify.annotations.NullMarked;
