/**
 * How a broker's directory gets to another node, with its votes: while its cluster works, or when a
 * single server becomes one of several nodes.
 */
@NullMarked
package io.ottla.cluster.reassignment;

import org.jspecify.annotations.NullMarked;
