/** The data directories of a node: their layout, their identity files and their free space. */
@NullMarked
package io.ottla.cluster.directory;

import org.jspecify.annotations.NullMarked;
