/**
 * Validates a replica's journal (its Raft log) before the replica may vote, and repairs corruption
 * in place. Also contains the ack watermarks, which record how far each replica has acknowledged
 * entries.
 *
 * <p>This is the only package that may rely on Ratis internals: its file formats, and the threads
 * and call order of its journal. {@code docs/internals/ratis.md} lists each assumption with its
 * test.
 *
 * <p>It is called by {@code replication}. Validation and repair run on the thread that starts a
 * broker; watermarks may be used from any thread.
 */
@NullMarked
package io.ottla.replication.journal;

import org.jspecify.annotations.NullMarked;
