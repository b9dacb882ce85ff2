/**
 * Validates a replica's journal (its Raft log) before the replica may vote, and repairs corruption
 * in place. Also contains the ack watermarks, which record how far each replica has acknowledged
 * entries.
 *
 * <p>This is the only package that may rely on Ratis internals: its file formats, and the threads
 * and call order of its journal. {@code docs/internals/ratis.md} lists each assumption.
 *
 * <p>It is called by {@code replication}. Validation and repair run on the thread that starts a
 * broker; watermarks may be used from any thread.
 *
 * <p>The journal of a killed process is fsynced before its replica starts, because its entries
 * could otherwise be committed without ever being fsynced. A corrupt {@code raft-meta} file is
 * replaced by one with no vote and a term higher than all known terms. A missing journal counts as
 * lost: only a rebuild may leave an empty one, and the ack watermark records that.
 */
@NullMarked
package io.ottla.replication.journal;

import org.jspecify.annotations.NullMarked;
