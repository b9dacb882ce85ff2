/**
 * The segments of a partition's log: the file of batches, its indexes, its leader epochs and its
 * known damage. Each segment has one writer and any number of readers. The log above this package
 * uses it.
 */
@NullMarked
package io.ottla.storage.segment;

import org.jspecify.annotations.NullMarked;
