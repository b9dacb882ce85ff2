package io.ottla.state.transaction;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The state of a {@code transactional.id} at its home. Immutable.
 *
 * @param former what the same client had before the last step. With it, the client may ask for that
 *     step's answer again
 * @param number the number of the open or the last transaction; it only grows, from 1
 * @param groups the data groups that have joined that transaction
 * @param sinceMs the entry time at which the phase began
 */
public record TransactionalId(
    @JsonProperty("name") String name,
    @JsonProperty("producer") ProducerKey producer,
    @JsonProperty("former") Optional<ProducerKey> former,
    @JsonProperty("timeoutMs") int timeoutMs,
    @JsonProperty("number") long number,
    @JsonProperty("phase") TransactionPhase phase,
    @JsonProperty("groups") SortedSet<Integer> groups,
    @JsonProperty("sinceMs") long sinceMs) {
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

  public boolean hasOpen() {
    return phase == TransactionPhase.OPEN;
  }

  /** Returns whether this producer may write to the data group now. */
  public boolean admits(ProducerKey writer, int group) {
    return hasOpen() && producer.equals(writer) && groups.contains(group);
  }

  TransactionalId in(TransactionPhase next, long nowMs) {
    return new TransactionalId(name, producer, former, timeoutMs, number, next, groups, nowMs);
  }

  TransactionalId givenTo(ProducerKey next, Optional<ProducerKey> before, int nextTimeoutMs) {
    return new TransactionalId(name, next, before, nextTimeoutMs, number, phase, groups, sinceMs);
  }

  /**
   * A new number is at least the time, so that none comes again after a recovery to an older state.
   */
  TransactionalId joinedBy(Set<Integer> more, long nowMs) {
    SortedSet<Integer> all = new TreeSet<>(more);
    all.addAll(hasOpen() ? groups : Set.of());
    return new TransactionalId(
        name,
        producer,
        Optional.empty(),
        timeoutMs,
        hasOpen() ? number : Math.max(number + 1, nowMs),
        TransactionPhase.OPEN,
        all,
        hasOpen() ? sinceMs : nowMs);
  }
}
