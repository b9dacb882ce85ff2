package io.ottla.service.transaction;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.coordinator.CoordinatorErrors;
import io.ottla.service.produce.AllocateProducerId;
import io.ottla.state.partition.CommandResult;
import io.ottla.state.partition.CommandResult.TransactionOutcome;
import io.ottla.state.partition.DataCommand.OfTransaction;
import io.ottla.state.partition.DataGroupTransactions;
import io.ottla.state.transaction.TransactionCommand;
import io.ottla.state.transaction.TransactionCommand.ApplyStep;
import io.ottla.state.transaction.TransactionCommand.ExpireIdle;
import io.ottla.state.transaction.TransactionOutbox;
import io.ottla.state.transaction.TransactionResult;
import io.ottla.state.transaction.TransactionStep;
import io.ottla.state.transaction.TransactionStep.ForceAbort;
import io.ottla.state.transaction.TransactionalId;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The duties of a data group's leader for the transactions that the group decides. Thread-safe;
 * only the timer calls {@link #tick}.
 */
final class TransactionCoordinator {
  private static final Logger LOG = LoggerFactory.getLogger(TransactionCoordinator.class);
  private static final Duration IDLE = Duration.ofDays(7);
  private static final Duration FORGET_EVERY = Duration.ofHours(1);

  private final ServingCluster cluster;
  private final DataGroup group;
  private final AllocateProducerId producerIds;
  private final TransactionCounts counts;
  private final Map<Integer, OutboxSender> keepers = new ConcurrentHashMap<>();
  private final Set<String> aborting = ConcurrentHashMap.newKeySet();

  /**
   * The time at which this leader first saw each open transaction. Time without a coordinator never
   * counts, and neither does the wall clock.
   */
  private Map<Sighting, Long> seenNanos = Map.of();

  private long forgotNanos = System.nanoTime();

  private record Sighting(long term, String name, long number) {}

  TransactionCoordinator(
      ServingCluster cluster,
      DataGroup group,
      AllocateProducerId producerIds,
      TransactionCounts counts) {
    this.cluster = cluster;
    this.group = group;
    this.producerIds = producerIds;
    this.counts = counts;
  }

  DataGroup group() {
    return group;
  }

  /** Returns the leader's state, or a refusal that names the node which has it. */
  ServiceResult<DataGroupTransactions> state() {
    return group
        .localLeader()
        .map(led -> ServiceResult.ok(led.transactions()))
        .orElseGet(this::noLeader);
  }

  private <T> ServiceResult<T> noLeader() {
    return ServiceResult.rejected(
        CoordinatorErrors.ofOtherNode(
            CoordinatorErrors.noLeader("the transaction's data group"),
            group,
            OptionalLong.empty()));
  }

  Optional<TransactionalId> find(String name) {
    return group.localLeader().flatMap(led -> led.transactions().table().find(name));
  }

  /** Submits a promise or a step, at whichever node leads. */
  ServiceResult<TransactionOutcome> decide(TransactionCommand change) {
    return switch (group.submit(change)) {
      case TransactionOutcome ruled -> ServiceResult.ok(ruled);
      case CommandResult.NotAppended refused
          when refused.reason() == CommandResult.Reason.OVERLOADED ->
          ServiceResult.rejected(
              ServiceError.of(ErrorCode.OVERLOADED, refused.detail()).retrySoon());
      case CommandResult.NotAppended _ -> noLeader();
      default ->
          ServiceResult.rejected(
              ServiceError.of(ErrorCode.NOT_COMMITTED, "the transaction may or may not be decided")
                  .retrySoon()
                  .possiblyAppended());
    };
  }

  /** Takes a step, with a new producer id if it needs one. */
  ServiceResult<TransactionOutcome> step(String name, TransactionStep step) {
    boolean wasOpen = find(name).filter(TransactionalId::hasOpenTransaction).isPresent();
    ServiceResult<TransactionOutcome> answer =
        decide(new ApplyStep(name, step, OptionalLong.empty()));
    if (answer instanceof ServiceResult.Ok<TransactionOutcome>(TransactionOutcome first)
        && first.result() == TransactionResult.NEEDS_PRODUCER_ID) {
      answer =
          producerIds
              .allocate(cluster.name())
              .then(id -> decide(new ApplyStep(name, step, OptionalLong.of(id))));
    }
    if (wasOpen
        && answer instanceof ServiceResult.Ok<TransactionOutcome>(TransactionOutcome ruled)
        && ruled.result() == TransactionResult.DONE) {
      counts.countEnd(step);
    }
    return answer;
  }

  /**
   * Sends all that is owed now. Returns whether these groups have applied theirs by the deadline.
   */
  boolean keep(Collection<Integer> groups, long deadlineNanos) {
    TransactionOutbox promises =
        group.localLeader().map(led -> led.transactions().outbox()).orElse(null);
    if (promises == null) {
      return false;
    }
    Map<Integer, Future<Boolean>> owed = new HashMap<>();
    promises
        .lastPendingSequences()
        .forEach((other, number) -> owed.put(other, keeper(other).send(number)));
    if (!promises.hasPendingForwards()) {
      owed.keySet().retainAll(groups);
    }
    try {
      for (Future<Boolean> isKept : owed.values()) {
        if (!isKept.get(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS)) {
          return false;
        }
      }
      return true;
    } catch (TimeoutException | ExecutionException e) {
      return false;

    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  private OutboxSender keeper(int other) {
    return keepers.computeIfAbsent(other, _ -> new OutboxSender(cluster, group, other));
  }

  /**
   * Does what no request does, and never blocks. Returns whether something is still owed or open.
   */
  boolean tick(DataGroupTransactions state, long term) {
    state
        .outbox()
        .lastPendingSequences()
        .forEach(
            (other, number) -> {
              keeper(other).strikeKept(state.outbox());
              var _ = keeper(other).send(number);
            });
    long nowNanos = System.nanoTime();
    Map<Sighting, Long> seen = new HashMap<>();
    for (TransactionalId id : state.table().withOpenTransaction()) {
      long sinceNanos =
          seen.computeIfAbsent(
              new Sighting(term, id.name(), id.transactionNumber()),
              one -> seenNanos.getOrDefault(one, nowNanos));
      if (nowNanos - sinceNanos >= TimeUnit.MILLISECONDS.toNanos(id.timeoutMs())
          && !aborting.contains(id.name())) {
        Thread.startVirtualThread(() -> timeOut(id));
      }
    }
    seenNanos = seen;
    long beforeMs = cluster.clock().millis() - IDLE.toMillis();
    if (nowNanos - forgotNanos > FORGET_EVERY.toNanos()
        && cluster.clock().ageMs(beforeMs) >= IDLE.toMillis()) {
      forgotNanos = nowNanos;
      var _ = group.accumulator().submit(List.of(OfTransaction.of(new ExpireIdle(beforeMs))));
    }
    return !seen.isEmpty() || state.outbox().pendingBytes() > 0;
  }

  private void timeOut(TransactionalId id) {
    aborting.add(id.name());
    try {
      LOG.info(
          "transaction times out: cluster={} id={} timeoutMs={}",
          cluster.name(),
          id.name(),
          id.timeoutMs());
      var _ =
          step(
              id.name(),
              new ForceAbort(
                  id.transactionNumber(), true)); // if this fails, the next tick tries again
      keep(List.of(), System.nanoTime());
    } finally {
      aborting.remove(id.name());
    }
  }
}
