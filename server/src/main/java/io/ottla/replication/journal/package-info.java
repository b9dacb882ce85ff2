/**
 * Validates a replica's journal (its Raft log) before the replica may vote, and repairs corruption
 * in place. Also contains the ack watermarks, which record how far each replica has acknowledged
 * entries.
 *
 * <p>This package accesses Ratis files but never the Ratis server. It is called by {@code
 * replication}. Validation and repair run on the thread that starts a broker; watermarks may be
 * used from any thread.
 */
@NullMarked
package io.ottla.replication.journal;

import org.jspecify.annotations.NullMarked;
