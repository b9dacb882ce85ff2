/**
 * The log of one partition: its sequence of segments, with retention, compaction and recovery.
 * Independent of replication and topics; used by {@code state.partition}. A log has one writer, its
 * group's apply thread, and any number of readers.
 */
@NullMarked
package io.ottla.storage.log;

import org.jspecify.annotations.NullMarked;
