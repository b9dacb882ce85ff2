/**
 * Membership of a multi-node deployment: bootstrap, the exchange of node status, and the controller
 * quorum, which elects the controller and replicates the cluster list and broker assignments.
 */
@NullMarked
package io.ottla.cluster.node.membership;

import org.jspecify.annotations.NullMarked;
