/**
 * Membership of a multi-node deployment: bootstrap, the exchange of node status, and the controller
 * quorum, which elects the controller and replicates the cluster list and broker assignments.
 *
 * <p>A node that replaces another takes part only after all others have fenced the old one. That
 * might otherwise still run, and elect a leader together with a node that has no record of the
 * replacement. A failed voter waits for disk space, and is restarted with a backoff of up to 30
 * seconds, unless an fsync has failed.
 */
@NullMarked
package io.ottla.cluster.node.membership;

import org.jspecify.annotations.NullMarked;
