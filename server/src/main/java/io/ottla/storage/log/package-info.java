/**
 * One partition's bytes on disk: record batches, segments, indexes, retention and recovery. This
 * package knows nothing of replication, topics or HTTP. The {@code broker} package calls it. Each
 * partition has one writer, the group's apply thread, and any number of readers.
 */
@NullMarked
package io.ottla.storage.log;

import org.jspecify.annotations.NullMarked;
