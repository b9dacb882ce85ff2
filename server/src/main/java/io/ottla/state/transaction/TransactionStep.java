package io.ottla.state.transaction;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.security.authorization.Owner;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import java.util.Optional;
import java.util.SortedSet;

/**
 * A state transition of a transactional id, requested by a producer, a timer or an operator. The
 * JSON names are part of the persisted format. Immutable.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
public sealed interface TransactionStep {
  /**
   * Assigns the transactional id to a producer with a new epoch, and aborts any open transaction.
   *
   * @param expectedProducer the producer id and epoch that the client currently holds, or empty for
   *     a newly started producer
   */
  @JsonTypeName("init_producer")
  record InitProducer(
      @JsonProperty("owner") Owner owner,
      @JsonProperty("expected_producer") Optional<ProducerKey> expectedProducer,
      @JsonProperty("timeout_ms") int timeoutMs)
      implements TransactionStep {}

  /**
   * Adds data groups to the open transaction. Must precede any write to them.
   *
   * @param mayBegin whether to begin a transaction if none is open
   */
  @JsonTypeName("add_participants")
  record AddParticipants(
      @JsonProperty("producer") ProducerKey producer,
      @JsonProperty("groups") SortedSet<Integer> groups,
      @JsonProperty("may_begin") boolean mayBegin)
      implements TransactionStep {}

  /**
   * Commits or aborts the open transaction.
   *
   * @param bumpEpoch whether to bump the producer epoch, as KIP-890 clients expect after each
   *     transaction
   */
  @JsonTypeName("end_txn")
  record EndTxn(
      @JsonProperty("producer") ProducerKey producer,
      @JsonProperty("commit") boolean commit,
      @JsonProperty("bump_epoch") boolean bumpEpoch)
      implements TransactionStep {}

  /**
   * Aborts the transaction with the given number, if it is still open. The producer may recover
   * only if the transaction timed out (KIP-588); otherwise it is fenced, and the step never needs a
   * new producer id.
   */
  @JsonTypeName("force_abort")
  record ForceAbort(
      @JsonProperty("transaction_number") long transactionNumber,
      @JsonProperty("timed_out") boolean timedOut)
      implements TransactionStep {}
}
