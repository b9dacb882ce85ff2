/**
 * The files of the key index, which maps the hash of a key or an event id to the offsets that may
 * have it. They are derived from a log, and may be deleted at any time. {@code
 * cluster.maintenance.index} writes them on one thread, and any thread may search them.
 */
@NullMarked
package io.ottla.storage.index;

import org.jspecify.annotations.NullMarked;
