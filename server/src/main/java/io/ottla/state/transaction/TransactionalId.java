package io.ottla.state.transaction;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.security.authorization.Owner;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The state of a {@code transactional.id} on its transaction coordinator. Immutable.
 *
 * @param owner the owner that last initialized the id, to which its state is charged
 * @param previousProducer the producer id and epoch that the same client held before the last
 *     transition; used to recognize a retry of that transition
 * @param transactionNumber the number of the open or most recent transaction. Increases
 *     monotonically, and is 0 before the first transaction
 * @param participantGroups the data groups that participate in that transaction
 * @param phaseStartMs the append time of the journal entry that began the current phase
 */
public record TransactionalId(
    @JsonProperty("name") String name,
    @JsonProperty("owner") Owner owner,
    @JsonProperty("producer") ProducerKey producer,
    @JsonProperty("previous_producer") Optional<ProducerKey> previousProducer,
    @JsonProperty("timeout_ms") int timeoutMs,
    @JsonProperty("transaction_number") long transactionNumber,
    @JsonProperty("phase") TransactionPhase phase,
    @JsonProperty("participant_groups") SortedSet<Integer> participantGroups,
    @JsonProperty("phase_start_ms") long phaseStartMs) {
  /** The heap usage of the record and of its entries in the table and in the eviction order. */
  private static final int OVERHEAD_BYTES = 700;

  /** The name and the pattern of its series each take up to two bytes per character. */
  private static final int BYTES_PER_CHAR = 4;

  private static final int PARTICIPANT_BYTES = 40;

  public enum TransactionPhase {
    @JsonProperty("empty")
    EMPTY,
    @JsonProperty("open")
    OPEN,
    @JsonProperty("committed")
    COMMITTED,
    @JsonProperty("aborted")
    ABORTED
  }

  public boolean hasOpenTransaction() {
    return phase == TransactionPhase.OPEN;
  }

  /** Returns whether the given producer has an open transaction that includes the data group. */
  public boolean allowsWrite(ProducerKey writer, int group) {
    return hasOpenTransaction() && producer.equals(writer) && participantGroups.contains(group);
  }

  long heapBytes() {
    return OVERHEAD_BYTES
        + owner.id().length()
        + (long) BYTES_PER_CHAR * name.length()
        + (long) PARTICIPANT_BYTES * participantGroups.size();
  }

  TransactionalId withOwner(Owner newOwner) {
    return new TransactionalId(
        name,
        newOwner,
        producer,
        previousProducer,
        timeoutMs,
        transactionNumber,
        phase,
        participantGroups,
        phaseStartMs);
  }

  TransactionalId withPhase(TransactionPhase newPhase, long nowMs) {
    return new TransactionalId(
        name,
        owner,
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
        owner,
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
        owner,
        producer,
        Optional.empty(),
        timeoutMs,
        hasOpenTransaction() ? transactionNumber : Math.max(transactionNumber + 1, nowMs),
        TransactionPhase.OPEN,
        participants,
        hasOpenTransaction() ? phaseStartMs : nowMs);
  }
}
