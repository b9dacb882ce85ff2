package io.ottla.replication.api;

import java.nio.ByteBuffer;

/**
 * One committed entry of a group's journal, as {@link ReplicatedState#apply} sees it. It is the
 * same on every replica.
 *
 * @param index the entry's index in the journal; it grows from entry to entry, with gaps for the
 *     engine's own entries
 * @param term the Raft term of the leader that decided the entry
 * @param appendTimeMs the leader's time at its decision, in milliseconds since the epoch; the only
 *     time that apply may use
 * @param payload the submitted bytes; read-only, valid only during the call
 */
public record Entry(long index, long term, long appendTimeMs, ByteBuffer payload) {}
