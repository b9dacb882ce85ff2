package io.ottla.state.transaction;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import java.util.Optional;
import java.util.SortedSet;

/**
 * A request of a producer, a timer or an operator about a transactional id. Its names are part of
 * the format. Immutable.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME)
public sealed interface TransactionStep {
  /**
   * Gives the id to a producer with a new epoch, and aborts what is open.
   *
   * @param had what the producer had before; empty for one that starts
   */
  record Enter(Optional<ProducerKey> had, int timeoutMs) implements TransactionStep {}

  /** Adds data groups to the open transaction, before anything is written to them. */
  record JoinGroups(ProducerKey producer, SortedSet<Integer> groups, boolean mayBegin)
      implements TransactionStep {}

  /** Commits or aborts. Clients of KIP-890 get a new epoch for each transaction. */
  record Finish(ProducerKey producer, boolean commits, boolean raisesEpoch)
      implements TransactionStep {}

  /**
   * Aborts the transaction of this number, if it is open. Only after a time-out may its producer go
   * on (KIP-588).
   */
  record ForceAbort(long number, boolean isTimeOut) implements TransactionStep {}
}
