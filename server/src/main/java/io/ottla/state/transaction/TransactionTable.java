package io.ottla.state.transaction;

import static io.ottla.state.transaction.TransactionResult.DONE;
import static io.ottla.state.transaction.TransactionResult.FENCED;
import static io.ottla.state.transaction.TransactionResult.NEEDS_ID;
import static io.ottla.state.transaction.TransactionResult.NOT_OPEN;
import static io.ottla.state.transaction.TransactionResult.REPEATED;
import static io.ottla.state.transaction.TransactionResult.UNKNOWN_ID;

import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import io.ottla.state.transaction.TransactionCommand.TakeStep;
import io.ottla.state.transaction.TransactionStep.Enter;
import io.ottla.state.transaction.TransactionStep.Finish;
import io.ottla.state.transaction.TransactionStep.ForceAbort;
import io.ottla.state.transaction.TransactionStep.JoinGroups;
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
 * The transactional ids whose home a data group is, with the rules of Kafka's transaction
 * coordinator (KIP-98, 360, 588, 890). The apply thread changes it; any thread may read it.
 */
public final class TransactionTable {
  private static final short LAST_EPOCH = Short.MAX_VALUE - 1;
  private static final int ID_BYTES = 600;

  private final SortedMap<String, TransactionalId> ids = new TreeMap<>();
  private final Map<String, TransactionalId> open = new HashMap<>();

  /**
   * Takes a step. If it ends a transaction, the caller must promise that end to the transaction's
   * groups.
   */
  public synchronized TransactionResult apply(TakeStep change, long nowMs) {
    TransactionalId id = ids.get(change.name());
    OptionalLong spareId = change.spareId();
    if (id == null) {
      if (!(change.step() instanceof Enter enter)) {
        return UNKNOWN_ID;
      }
      return spareId.isEmpty()
          ? NEEDS_ID
          : put(
              new TransactionalId(
                  change.name(),
                  first(spareId),
                  enter.had(),
                  enter.timeoutMs(),
                  0,
                  TransactionPhase.EMPTY,
                  new TreeSet<>(),
                  nowMs));
    }
    return switch (change.step()) {
      case Enter(var had, _) when had.isPresent() && !had.get().equals(id.producer()) ->
          had.equals(id.former()) ? REPEATED : FENCED;
      case Enter(var had, int timeoutMs) ->
          raiseEpoch(id.in(TransactionPhase.EMPTY, nowMs), had, timeoutMs, spareId);
      case JoinGroups join when !join.producer().equals(id.producer()) -> FENCED;
      case JoinGroups join ->
          id.hasOpen() || join.mayBegin() ? put(id.joinedBy(join.groups(), nowMs)) : NOT_OPEN;
      case Finish finish -> finish(id, finish, spareId, nowMs);
      case ForceAbort abort when !id.hasOpen() || id.number() != abort.number() -> NOT_OPEN;
      case ForceAbort abort ->
          raiseEpoch(
              id.in(TransactionPhase.ABORTED, nowMs),
              Optional.of(id.producer()).filter(_ -> abort.isTimeOut()),
              id.timeoutMs(),
              spareId);
    };
  }

  private TransactionResult finish(
      TransactionalId id, Finish finish, OptionalLong spareId, long nowMs) {
    TransactionPhase wanted =
        finish.commits() ? TransactionPhase.COMMITTED : TransactionPhase.ABORTED;
    Optional<ProducerKey> caller = Optional.of(finish.producer());
    if (!finish.producer().equals(id.producer())) {
      // An older client would not learn the new epoch from the answer to an abort.
      boolean mayRepeat = finish.commits() || finish.raisesEpoch();
      return mayRepeat && caller.equals(id.former()) && id.phase() == wanted ? REPEATED : FENCED;
    }
    if (!id.hasOpen() && finish.commits()) {
      return id.phase() == wanted && id.former().isEmpty() ? REPEATED : NOT_OPEN;
    }
    if (finish.raisesEpoch()) {
      return raiseEpoch(id.in(wanted, nowMs), caller, id.timeoutMs(), spareId);
    }
    return id.hasOpen() ? put(id.in(wanted, nowMs)) : REPEATED;
  }

  private TransactionResult raiseEpoch(
      TransactionalId id, Optional<ProducerKey> former, int timeoutMs, OptionalLong spareId) {
    ProducerKey now = id.producer();
    if (now.epoch() < LAST_EPOCH) {
      return put(
          id.givenTo(
              new ProducerKey(now.producerId(), (short) (now.epoch() + 1)), former, timeoutMs));
    }
    return spareId.isEmpty() ? NEEDS_ID : put(id.givenTo(first(spareId), former, timeoutMs));
  }

  private static ProducerKey first(OptionalLong spareId) {
    return new ProducerKey(spareId.orElseThrow(), (short) 0);
  }

  private TransactionResult put(TransactionalId id) {
    ids.put(id.name(), id);
    open.compute(id.name(), (_, _) -> id.hasOpen() ? id : null);
    return DONE;
  }

  public synchronized Optional<TransactionalId> find(String name) {
    return Optional.ofNullable(ids.get(name));
  }

  public synchronized List<TransactionalId> all() {
    return List.copyOf(ids.values());
  }

  public synchronized List<TransactionalId> withOpen() {
    return List.copyOf(open.values());
  }

  public synchronized void forgetIdle(long beforeMs) {
    ids.values().removeIf(id -> !id.hasOpen() && id.sinceMs() < beforeMs);
  }

  public synchronized long heapBytes() {
    return (long) ids.size() * ID_BYTES;
  }

  public synchronized void restore(List<TransactionalId> saved) {
    saved.forEach(this::put);
  }
}
