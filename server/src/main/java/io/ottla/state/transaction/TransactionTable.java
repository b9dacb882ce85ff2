package io.ottla.state.transaction;

import static io.ottla.state.transaction.TransactionResult.DONE;
import static io.ottla.state.transaction.TransactionResult.DUPLICATE;
import static io.ottla.state.transaction.TransactionResult.FENCED;
import static io.ottla.state.transaction.TransactionResult.NEEDS_PRODUCER_ID;
import static io.ottla.state.transaction.TransactionResult.NOT_OPEN;
import static io.ottla.state.transaction.TransactionResult.UNKNOWN_ID;

import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import io.ottla.state.transaction.TransactionCommand.ApplyStep;
import io.ottla.state.transaction.TransactionStep.AddParticipants;
import io.ottla.state.transaction.TransactionStep.EndTxn;
import io.ottla.state.transaction.TransactionStep.ForceAbort;
import io.ottla.state.transaction.TransactionStep.InitProducer;
import io.ottla.state.transaction.TransactionalId.TransactionPhase;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The transactional ids that a data group coordinates. Implements the state transitions of the
 * Kafka transaction coordinator (KIP-98, KIP-360, KIP-588, KIP-890). Modified by the apply thread;
 * any thread may read it.
 */
public final class TransactionTable {
  private static final short MAX_EPOCH = Short.MAX_VALUE - 1;
  private static final int HEAP_BYTES_PER_ID = 600;

  private final SortedMap<String, TransactionalId> ids = new TreeMap<>();
  private final Map<String, TransactionalId> idsWithOpenTransaction = new HashMap<>();

  /**
   * Applies a state transition. If it ends a transaction, the caller must deliver the outcome to
   * all participant groups.
   *
   * @param nowMs the append time of the journal entry being applied
   */
  public synchronized TransactionResult apply(ApplyStep command, long nowMs) {
    TransactionalId id = ids.get(command.transactionalId());
    OptionalLong newProducerId = command.newProducerId();
    if (id == null) {
      if (!(command.step() instanceof InitProducer init)) {
        return UNKNOWN_ID;
      }
      return newProducerId.isEmpty()
          ? NEEDS_PRODUCER_ID
          : put(
              new TransactionalId(
                  command.transactionalId(),
                  initialKey(newProducerId),
                  init.expectedProducer(),
                  init.timeoutMs(),
                  0,
                  TransactionPhase.EMPTY,
                  new TreeSet<>(),
                  nowMs));
    }
    return switch (command.step()) {
      case InitProducer(var expected, _)
          when expected.isPresent() && !expected.get().equals(id.producer()) ->
          expected.equals(id.previousProducer()) ? DUPLICATE : FENCED;
      case InitProducer(var expected, int timeoutMs) ->
          bumpEpoch(
              id.withPhase(TransactionPhase.EMPTY, nowMs), expected, timeoutMs, newProducerId);
      case AddParticipants add when !add.producer().equals(id.producer()) -> FENCED;
      case AddParticipants add ->
          id.hasOpenTransaction() || add.mayBegin()
              ? put(id.withParticipants(add.groups(), nowMs))
              : NOT_OPEN;
      case EndTxn request -> endTransaction(id, request, newProducerId, nowMs);
      case ForceAbort abort
          when !id.hasOpenTransaction() || id.transactionNumber() != abort.transactionNumber() ->
          NOT_OPEN;
      case ForceAbort abort ->
          bumpEpoch(
              id.withPhase(TransactionPhase.ABORTED, nowMs),
              Optional.of(id.producer()).filter(_ -> abort.timedOut()),
              id.timeoutMs(),
              newProducerId);
    };
  }

  private TransactionResult endTransaction(
      TransactionalId id, EndTxn request, OptionalLong newProducerId, long nowMs) {
    TransactionPhase targetPhase =
        request.commit() ? TransactionPhase.COMMITTED : TransactionPhase.ABORTED;
    Optional<ProducerKey> requester = Optional.of(request.producer());
    if (!request.producer().equals(id.producer())) {
      // A pre-KIP-890 client would not receive the new epoch in the response to an abort.
      boolean retriable = request.commit() || request.bumpEpoch();
      return retriable && requester.equals(id.previousProducer()) && id.phase() == targetPhase
          ? DUPLICATE
          : FENCED;
    }
    if (!id.hasOpenTransaction() && request.commit()) {
      return id.phase() == targetPhase && id.previousProducer().isEmpty() ? DUPLICATE : NOT_OPEN;
    }
    if (request.bumpEpoch()) {
      return bumpEpoch(id.withPhase(targetPhase, nowMs), requester, id.timeoutMs(), newProducerId);
    }
    return id.hasOpenTransaction() ? put(id.withPhase(targetPhase, nowMs)) : DUPLICATE;
  }

  private TransactionResult bumpEpoch(
      TransactionalId id,
      Optional<ProducerKey> previous,
      int timeoutMs,
      OptionalLong newProducerId) {
    ProducerKey current = id.producer();
    if (current.epoch() < MAX_EPOCH) {
      return put(
          id.withProducer(
              new ProducerKey(current.producerId(), (short) (current.epoch() + 1)),
              previous,
              timeoutMs));
    }
    return newProducerId.isEmpty()
        ? NEEDS_PRODUCER_ID
        : put(id.withProducer(initialKey(newProducerId), previous, timeoutMs));
  }

  private static ProducerKey initialKey(OptionalLong newProducerId) {
    return new ProducerKey(newProducerId.orElseThrow(), (short) 0);
  }

  private TransactionResult put(TransactionalId id) {
    ids.put(id.name(), id);
    idsWithOpenTransaction.compute(id.name(), (_, _) -> id.hasOpenTransaction() ? id : null);
    return DONE;
  }

  public synchronized Optional<TransactionalId> find(String name) {
    return Optional.ofNullable(ids.get(name));
  }

  public synchronized List<TransactionalId> all() {
    return List.copyOf(ids.values());
  }

  /** Returns the transactional ids that have an open transaction. */
  public synchronized List<TransactionalId> withOpenTransaction() {
    return List.copyOf(idsWithOpenTransaction.values());
  }

  /**
   * Removes the ids without an open transaction whose current phase began before {@code beforeMs}.
   */
  public synchronized void expireIdle(long beforeMs) {
    ids.values().removeIf(id -> !id.hasOpenTransaction() && id.phaseStartMs() < beforeMs);
  }

  /** Returns the estimated heap usage of this table. */
  public synchronized long heapBytes() {
    return (long) ids.size() * HEAP_BYTES_PER_ID;
  }

  public synchronized void restore(List<TransactionalId> snapshot) {
    snapshot.forEach(this::put);
  }
}
