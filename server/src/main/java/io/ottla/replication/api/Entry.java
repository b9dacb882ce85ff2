package io.ottla.replication.api;

import java.nio.ByteBuffer;

/**
 * A committed journal entry, as passed to {@link ReplicatedState#apply}. Identical on every
 * replica.
 *
 * @param index the journal index; strictly increasing, with gaps for Ratis-internal entries
 * @param term the Raft term of the leader that created the entry
 * @param appendTimeMs the timestamp assigned by the leader, in epoch milliseconds; the only time
 *     source that the state machine may use
 * @param payload the proposed bytes; read-only and valid only during the call
 */
public record Entry(long index, long term, long appendTimeMs, ByteBuffer payload) {}
