package io.ottla.replication.api;

import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A replicated group as its users see it, with its leader and a way to append entries. Thread-safe.
 */
public interface ReplicationGroup {
  /**
   * The group's number in the cluster: 0 for the metadata group, k from 1 for the data group that
   * prefers broker k.
   */
  int number();

  /**
   * The leader that accepts entries now. Empty while there is no leader, or while a new leader
   * still applies entries of older terms. Never blocks.
   */
  Optional<Leadership> leadership();

  /**
   * Appends one entry through the leader of {@code term}.
   *
   * @param term the term of the {@link #leadership} under which the caller decided; the entry is
   *     refused if this is no longer the current term
   * @param payload at most {@link #MAX_PAYLOAD_BYTES}. Its bytes must never change again, even
   *     after the answer, because the journal keeps them in memory for followers that lag
   * @return a future that completes with one of {@link RoundOutcome}'s cases, never exceptionally,
   *     on a thread that must not be blocked
   */
  CompletableFuture<RoundOutcome> submit(long term, ByteBuffer payload);

  /**
   * Calls {@code listener} after every change of {@link #leadership}, on a thread that must not be
   * blocked.
   */
  void onLeadershipChange(Runnable listener);

  /** The largest payload that fits an entry. */
  int MAX_PAYLOAD_BYTES = 3_800_000;

  /**
   * The leader of a group in one term.
   *
   * @param brokerId the leader's broker
   * @param term the leader's term; terms never decrease
   */
  record Leadership(int brokerId, long term) {}

  /** The outcome of a submitted entry. */
  sealed interface RoundOutcome {
    /**
     * A majority has the entry on disk, and the leader or another replica has applied it.
     *
     * @param result what {@link ReplicatedState#apply} returned, in this process
     */
    record Applied(long index, Object result) implements RoundOutcome {}

    /** The entry was not committed and never will be. */
    record NotAppended(String reason) implements RoundOutcome {}

    /** The entry may have been committed, or may still be. */
    record Unknown(String reason) implements RoundOutcome {}
  }
}
