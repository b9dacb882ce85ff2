/**
 * The deployment: the clusters and brokers of this process, from their start to their end. Each
 * cluster starts and ends its brokers on one thread, its life cycle.
 */
@NullMarked
package io.ottla.cluster.runtime;

import org.jspecify.annotations.NullMarked;
