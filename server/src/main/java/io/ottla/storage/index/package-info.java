/**
 * Index files, which map a hash to the offsets of a log that may have it. They are derived from the
 * log, and may be deleted at any time. {@code cluster.maintenance.index} writes those of the key
 * index on one thread, and any thread may search them. {@code storage.ids} owns those of id logs.
 */
@NullMarked
package io.ottla.storage.index;

import org.jspecify.annotations.NullMarked;
