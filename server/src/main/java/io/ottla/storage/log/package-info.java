/**
 * The log of one partition: its sequence of segments, with retention, compaction and recovery.
 * Independent of replication and topics; used by {@code state.partition}. A log has one writer, its
 * group's apply thread, and any number of readers.
 *
 * <p>After a compaction, batch offset ranges stay contiguous, and offset gaps occur only inside
 * batches. The check that each batch starts where the previous one ended therefore still applies. A
 * batch never spans two terms, so a term without remaining records is represented by an empty
 * batch.
 */
@NullMarked
package io.ottla.storage.log;

import org.jspecify.annotations.NullMarked;
