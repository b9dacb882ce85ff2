package io.ottla.replication.api;

import io.ottla.platform.time.ClockReading;
import java.nio.ByteBuffer;

/**
 * A committed journal entry, as passed to {@link ReplicatedState#apply}. Identical on every
 * replica.
 *
 * @param index the journal index; strictly increasing, with gaps for Ratis-internal entries
 * @param term the Raft term of the leader that created the entry
 * @param appendTimeMs the leader's guarded time, for ages. It does not decrease along a journal
 * @param wallTimeMs the leader's wall-clock time in epoch milliseconds, for due times and
 *     timestamps. It may step in either direction. A state machine has no other sources of time
 * @param payload the proposed bytes; read-only and valid only during the call
 */
public record Entry(long index, long term, long appendTimeMs, long wallTimeMs, ByteBuffer payload) {
  /** Returns both times of this entry. */
  public ClockReading time() {
    return new ClockReading(appendTimeMs, wallTimeMs);
  }
}
