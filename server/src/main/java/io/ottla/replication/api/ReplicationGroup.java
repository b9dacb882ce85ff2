package io.ottla.replication.api;

import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** A Raft group, through which callers find the leader and propose entries. Thread-safe. */
public interface ReplicationGroup {
  /**
   * Returns the group's number within the cluster: 0 for the metadata group, or k (from 1) for the
   * data group whose preferred leader is broker k.
   */
  int number();

  /**
   * Returns the leader that currently accepts proposals. Empty if there is no leader, or a new
   * leader is still applying entries from earlier terms. Never blocks.
   */
  Optional<Leadership> leadership();

  /**
   * Proposes an entry to the leader of {@code term}. Blocks while a {@link WriteBarrier} is held.
   *
   * @param term the {@link #leadership} term in which the caller built the entry; the proposal is
   *     rejected if the term has changed
   * @param payload at most {@link #MAX_PAYLOAD_BYTES}. Must never be modified, even after the
   *     future completes, because the journal retains it in memory for lagging followers
   * @return a future that never completes exceptionally. Its callbacks must not block
   */
  CompletableFuture<ProposalOutcome> submit(long term, ByteBuffer payload);

  /**
   * Like {@link #submit}, for a caller that waits for the outcome anyway. This call may block until
   * the outcome is known, which saves handing the proposal to another thread. It then returns
   * within a second after the leader was replaced or the group was closed.
   */
  default CompletableFuture<ProposalOutcome> submitBlocking(long term, ByteBuffer payload) {
    return submit(term, payload);
  }

  /**
   * Registers a listener that is called after every change of {@link #leadership}. The listener
   * must not block.
   */
  void onLeadershipChange(Runnable listener);

  /** Maximum payload size of an entry. */
  int MAX_PAYLOAD_BYTES = 3_800_000;

  /**
   * The leader of a group in one term.
   *
   * @param brokerId the id of the leader's broker
   * @param term the Raft term, which never decreases
   */
  record Leadership(int brokerId, long term) {}

  /** The outcome of a proposal. */
  sealed interface ProposalOutcome {
    /**
     * The entry is durable on a majority, and the leader or another replica has applied it.
     *
     * @param result the value returned by {@link ReplicatedState#apply}
     */
    record Applied(long index, Object result) implements ProposalOutcome {}

    /** The entry was not committed and never will be. */
    record NotAppended(String reason) implements ProposalOutcome {}

    /** The entry may have been committed, or may be committed later. */
    record Unknown(String reason) implements ProposalOutcome {}
  }
}
