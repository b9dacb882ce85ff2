package io.ottla.replication.api;

import java.time.Instant;
import java.util.Optional;

/**
 * How far a replica has followed its leaders. Immutable.
 *
 * @param term the replica's current term
 * @param index the index of its last entry, or -1 if it has none
 * @param writtenAt when a leader wrote the last proposal in its journal, by that leader's clock;
 *     empty if the journal has none
 * @param sinceLeaderContactMs the time since it last heard from a leader or was one; empty if it
 *     has not since it started
 */
public record JournalEnd(
    long term, long index, Optional<Instant> writtenAt, Optional<Long> sinceLeaderContactMs) {}
