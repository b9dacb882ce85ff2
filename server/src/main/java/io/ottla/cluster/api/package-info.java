/**
 * The view of a cluster that use cases have: its metadata, its data groups, and the readers that
 * wait for a partition to grow. The package {@code cluster.runtime} implements these interfaces;
 * tests implement them, too.
 */
@NullMarked
package io.ottla.cluster.api;

import org.jspecify.annotations.NullMarked;
