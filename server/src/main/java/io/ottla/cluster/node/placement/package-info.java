/**
 * The assignment of brokers to nodes, and the policy for placing and reassigning them. All code
 * here is pure: no I/O, no clock, no threads.
 */
@NullMarked
package io.ottla.cluster.node.placement;

import org.jspecify.annotations.NullMarked;
