/**
 * Builds and searches a node's index of keys and event ids. A cluster's maintenance tasks own one
 * {@link KeyIndexer}, which writes on its own virtual thread. Requests search the index on theirs.
 */
@NullMarked
package io.ottla.cluster.maintenance.index;

import org.jspecify.annotations.NullMarked;
