package io.ottla.state.transaction;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The state of a {@code transactional.id} on its transaction coordinator. Immutable.
 *
 * @param previousProducer the producer id and epoch that the same client held before the last
 *     transition; used to recognize a retry of that transition
 * @param transactionNumber the number of the open or most recent transaction. Increases
 *     monotonically, and is 0 before the first transaction
 * @param participantGroups the data groups that participate in that transaction
 * @param phaseStartMs the append time of the journal entry that began the current phase
 */
public record TransactionalId(
    @JsonProperty("name") String name,
    @JsonProperty("producer") ProducerKey producer,
    @JsonProperty("former") Optional<ProducerKey> previousProducer,
    @JsonProperty("timeoutMs") int timeoutMs,
    @JsonProperty("number") long transactionNumber,
    @JsonProperty("phase") TransactionPhase phase,
    @JsonProperty("groups") SortedSet<Integer> participantGroups,
    @JsonProperty("sinceMs") long phaseStartMs) {
  public enum TransactionPhase {
    @JsonProperty("EMPTY")
    EMPTY,
    @JsonProperty("OPEN")
    OPEN,
    @JsonProperty("COMMITTED")
    COMMITTED,
    @JsonProperty("ABORTED")
    ABORTED
  }

  public boolean hasOpenTransaction() {
    return phase == TransactionPhase.OPEN;
  }

  /** Returns whether the given producer has an open transaction that includes the data group. */
  public boolean allowsWrite(ProducerKey writer, int group) {
    return hasOpenTransaction() && producer.equals(writer) && participantGroups.contains(group);
  }

  TransactionalId withPhase(TransactionPhase newPhase, long nowMs) {
    return new TransactionalId(
        name,
        producer,
        previousProducer,
        timeoutMs,
        transactionNumber,
        newPhase,
        participantGroups,
        nowMs);
  }

  TransactionalId withProducer(
      ProducerKey newProducer, Optional<ProducerKey> previous, int newTimeoutMs) {
    return new TransactionalId(
        name,
        newProducer,
        previous,
        newTimeoutMs,
        transactionNumber,
        phase,
        participantGroups,
        phaseStartMs);
  }

  /**
   * Returns a copy with additional participants, beginning a transaction if none is open. A new
   * transaction number is at least {@code nowMs}, so that numbers are not reused after a recovery
   * to an older state.
   */
  TransactionalId withParticipants(Set<Integer> addedGroups, long nowMs) {
    SortedSet<Integer> participants = new TreeSet<>(addedGroups);
    participants.addAll(hasOpenTransaction() ? participantGroups : Set.of());
    return new TransactionalId(
        name,
        producer,
        Optional.empty(),
        timeoutMs,
        hasOpenTransaction() ? transactionNumber : Math.max(transactionNumber + 1, nowMs),
        TransactionPhase.OPEN,
        participants,
        hasOpenTransaction() ? phaseStartMs : nowMs);
  }
}
