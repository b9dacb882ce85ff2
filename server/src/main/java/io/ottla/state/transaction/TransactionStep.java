package io.ottla.state.transaction;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import java.util.Optional;
import java.util.SortedSet;

/**
 * A request of a producer, a timer or an operator about a transactional id. Its names are part of
 * the format. Immutable.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
public sealed interface TransactionStep {
  /**
   * Gives the id to a producer with a new epoch, and aborts what is open.
   *
   * @param had what the producer had before; empty for one that starts
   */
  @JsonTypeName("Enter")
  record Enter(
      @JsonProperty("had") Optional<ProducerKey> had, @JsonProperty("timeoutMs") int timeoutMs)
      implements TransactionStep {}

  /** Adds data groups to the open transaction, before anything is written to them. */
  @JsonTypeName("JoinGroups")
  record JoinGroups(
      @JsonProperty("producer") ProducerKey producer,
      @JsonProperty("groups") SortedSet<Integer> groups,
      @JsonProperty("mayBegin") boolean mayBegin)
      implements TransactionStep {}

  /** Commits or aborts. Clients of KIP-890 get a new epoch for each transaction. */
  @JsonTypeName("Finish")
  record Finish(
      @JsonProperty("producer") ProducerKey producer,
      @JsonProperty("commits") boolean commits,
      @JsonProperty("raisesEpoch") boolean raisesEpoch)
      implements TransactionStep {}

  /**
   * Aborts the transaction of this number, if it is open. Only after a time-out may its producer go
   * on (KIP-588).
   */
  @JsonTypeName("ForceAbort")
  record ForceAbort(
      @JsonProperty("number") long number, @JsonProperty("isTimeOut") boolean isTimeOut)
      implements TransactionStep {}
}
