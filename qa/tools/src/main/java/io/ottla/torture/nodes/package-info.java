/**
 * Fault injection for multi-node deployments: simulated machines with separate networks, the node
 * processes on them, and the faults between them.
 */
@NullMarked
package io.ottla.torture.nodes;

import org.jspecify.annotations.NullMarked;
