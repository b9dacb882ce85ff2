package io.ottla.state.transaction;

import static io.ottla.state.transaction.TransactionResult.DONE;
import static io.ottla.state.transaction.TransactionResult.DUPLICATE;
import static io.ottla.state.transaction.TransactionResult.FENCED;
import static io.ottla.state.transaction.TransactionResult.NEEDS_PRODUCER_ID;
import static io.ottla.state.transaction.TransactionResult.NOT_OPEN;
import static io.ottla.state.transaction.TransactionResult.UNKNOWN_ID;

import io.ottla.security.authorization.Owner;
import io.ottla.state.limit.LimitExceeded;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.limit.UsageReport;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import io.ottla.state.transaction.TransactionCommand.ApplyStep;
import io.ottla.state.transaction.TransactionCommand.DeleteIds;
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
import java.util.function.Supplier;

/**
 * The transactional ids that a data group coordinates. Implements the state transitions of the
 * Kafka transaction coordinator (KIP-98, KIP-360, KIP-588, KIP-890). Modified by the apply thread;
 * any thread may read it.
 *
 * <p>Invariant: only {@link AddParticipants} can exceed a limit. It reserves the outbox space for
 * the transaction's outcome, and an id without an open transaction evicts other such ids.
 */
public final class TransactionTable {
  private static final short MAX_EPOCH = Short.MAX_VALUE - 1;

  /** An upper bound on the size of the outbox entry that ends a transaction in one participant. */
  private static final int OUTCOME_BYTES = 700;

  private final SortedMap<String, TransactionalId> ids = new TreeMap<>();
  private final Map<String, TransactionalId> idsWithOpenTransaction = new HashMap<>();
  private final FinishedIds finished = new FinishedIds();
  private final TransactionUsage usage;
  private final Supplier<StateLimits> limits;

  /**
   * Creates an empty table.
   *
   * @param limits supplies the group's current replicated limits
   */
  public TransactionTable(TransactionUsage usage, Supplier<StateLimits> limits) {
    this.usage = usage;
    this.limits = limits;
  }

  /** Returns the limit that applying the command would exceed, if any. Has no side effects. */
  public synchronized Optional<LimitExceeded> checkLimits(ApplyStep command) {
    TransactionalId id = ids.get(command.transactionalId());
    if (id == null
        || !(command.step() instanceof AddParticipants add)
        || !add.producer().equals(id.producer())
        || !(id.hasOpenTransaction() || add.mayBegin())) {
      return Optional.empty();
    }
    TransactionalId grown = id.withParticipants(add.groups(), 0);
    String owner = id.owner().id();
    long openGrowth = grown.heapBytes() - (id.hasOpenTransaction() ? id.heapBytes() : 0);
    long outboxGrowth = reservedBytes(grown) - reservedBytes(id);
    return usage
        .open()
        .check(limits.get(), owner, openGrowth)
        .or(() -> usage.outbox().check(limits.get(), owner, outboxGrowth));
  }

  private static long reservedBytes(TransactionalId id) {
    return id.hasOpenTransaction() ? (long) OUTCOME_BYTES * id.participantGroups().size() : 0;
  }

  /**
   * Applies a state transition that has passed {@link #checkLimits}. If it ends a transaction, the
   * caller must deliver the outcome to all participant groups.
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
                  init.owner(),
                  initialKey(newProducerId),
                  init.expectedProducer(),
                  init.timeoutMs(),
                  0,
                  TransactionPhase.EMPTY,
                  new TreeSet<>(),
                  nowMs));
    }
    return switch (command.step()) {
      case InitProducer(_, var expected, _)
          when expected.isPresent() && !expected.get().equals(id.producer()) ->
          expected.equals(id.previousProducer()) ? DUPLICATE : FENCED;
      case InitProducer(Owner owner, var expected, int timeoutMs) ->
          bumpEpoch(
              id.withPhase(TransactionPhase.EMPTY, nowMs).withOwner(owner),
              expected,
              timeoutMs,
              newProducerId);
      case AddParticipants add when !add.producer().equals(id.producer()) ->
          rejectionOf(id, add.producer());
      case AddParticipants add ->
          id.hasOpenTransaction() || add.mayBegin()
              ? put(id.withParticipants(add.groups(), nowMs))
              : NOT_OPEN;
      case EndTxn request -> endTransaction(id, request, newProducerId, nowMs);
      case ForceAbort abort
          when !id.hasOpenTransaction() || id.transactionNumber() != abort.transactionNumber() ->
          NOT_OPEN;
      case ForceAbort abort when abort.timedOut() ->
          bumpEpoch(
              id.withPhase(TransactionPhase.ABORTED, nowMs),
              Optional.of(id.producer()),
              id.timeoutMs(),
              newProducerId);
      case ForceAbort _ -> fenceProducer(id.withPhase(TransactionPhase.ABORTED, nowMs));
    };
  }

  /** Needs no new producer id, because no client receives an epoch above {@link #MAX_EPOCH}. */
  private TransactionResult fenceProducer(TransactionalId id) {
    short epoch = (short) Math.min(id.producer().epoch() + 1, Short.MAX_VALUE);
    var fenced = new ProducerKey(id.producer().producerId(), epoch);
    return put(id.withProducer(fenced, Optional.empty(), id.timeoutMs()));
  }

  /** Returns the result for a producer that is not the current one. */
  private static TransactionResult rejectionOf(TransactionalId id, ProducerKey producer) {
    boolean isKnown =
        producer.producerId() == id.producer().producerId()
            || id.previousProducer().equals(Optional.of(producer));
    return isKnown ? FENCED : UNKNOWN_ID;
  }

  /** Invariant: the step succeeds only if the last transaction has the requested outcome. */
  private TransactionResult endTransaction(
      TransactionalId id, EndTxn request, OptionalLong newProducerId, long nowMs) {
    TransactionPhase targetPhase =
        request.commit() ? TransactionPhase.COMMITTED : TransactionPhase.ABORTED;
    TransactionResult resultIfEnded = id.phase() == targetPhase ? DUPLICATE : NOT_OPEN;
    Optional<ProducerKey> requester = Optional.of(request.producer());
    if (!request.producer().equals(id.producer())) {
      // Only a KIP-890 client receives the new epoch in the response.
      boolean isRetry =
          request.bumpEpoch()
              && requester.equals(id.previousProducer())
              && id.phase() != TransactionPhase.EMPTY;
      return isRetry ? resultIfEnded : rejectionOf(id, request.producer());
    }
    if (!id.hasOpenTransaction() && request.commit()) {
      return id.previousProducer().isEmpty() ? resultIfEnded : NOT_OPEN;
    }
    if (request.bumpEpoch()) {
      // A KIP-890 client cannot know whether its writes have begun a transaction, so it may abort.
      return bumpEpoch(id.withPhase(targetPhase, nowMs), requester, id.timeoutMs(), newProducerId);
    }
    return id.hasOpenTransaction() ? put(id.withPhase(targetPhase, nowMs)) : resultIfEnded;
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
    find(id.name()).ifPresent(this::remove);
    if (!id.hasOpenTransaction()) {
      evictDownTo(limits.get().of(StateKind.TRANSACTIONAL_IDS) - id.heapBytes());
    }
    add(id);
    return DONE;
  }

  /** Evicts ids without an open transaction until they use at most this many bytes. */
  public synchronized void evictDownTo(long maxBytes) {
    while (finished.usage().used() > Math.max(0, maxBytes)) {
      remove(finished.nextToEvict().orElseThrow());
    }
  }

  private void add(TransactionalId id) {
    ids.put(id.name(), id);
    if (id.hasOpenTransaction()) {
      idsWithOpenTransaction.put(id.name(), id);
      chargeOpen(id, 1);
    } else {
      finished.add(id);
    }
  }

  private void remove(TransactionalId id) {
    ids.remove(id.name());
    if (id.hasOpenTransaction()) {
      idsWithOpenTransaction.remove(id.name());
      chargeOpen(id, -1);
    } else {
      finished.remove(id);
    }
  }

  private void chargeOpen(TransactionalId id, int sign) {
    usage.open().add(id.owner().id(), sign * id.heapBytes());
    usage.outbox().add(id.owner().id(), sign * reservedBytes(id));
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
   * Forgets that the last transactions of the ids have committed, so that a repeated commit fails.
   * Their producers can begin new transactions.
   */
  public synchronized void forgetCommits() {
    for (TransactionalId id : all()) {
      if (id.phase() == TransactionPhase.COMMITTED) {
        remove(id);
        add(id.withPhase(TransactionPhase.EMPTY, id.phaseStartMs()));
      }
    }
  }

  /** Deletes the matching ids. Returns {@code UNKNOWN_ID} if there are none. */
  public synchronized TransactionResult delete(DeleteIds command) {
    List<TransactionalId> matching = ids.values().stream().filter(command::matches).toList();
    matching.forEach(this::remove);
    return matching.isEmpty() ? UNKNOWN_ID : DONE;
  }

  /** Adds the usage of the ids without an open transaction to a report. */
  public void reportUsage(UsageReport report) {
    finished.usage().reportTo(report);
  }

  public synchronized void restore(List<TransactionalId> snapshot) {
    snapshot.forEach(this::add);
  }
}
