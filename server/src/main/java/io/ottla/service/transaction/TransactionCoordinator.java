package io.ottla.service.transaction;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.authorization.Owner;
import io.ottla.service.coordinator.CoordinatorErrors;
import io.ottla.service.produce.AllocateProducerId;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.datagroup.CommandResult.TransactionOutcome;
import io.ottla.state.datagroup.DataCommand.OfTransaction;
import io.ottla.state.datagroup.DataGroupTransactions;
import io.ottla.state.metadata.Rollback;
import io.ottla.state.transaction.TransactionCommand;
import io.ottla.state.transaction.TransactionCommand.ApplyStep;
import io.ottla.state.transaction.TransactionCommand.DeleteIds;
import io.ottla.state.transaction.TransactionCommand.RecordRollbacks;
import io.ottla.state.transaction.TransactionOutbox;
import io.ottla.state.transaction.TransactionResult;
import io.ottla.state.transaction.TransactionStep;
import io.ottla.state.transaction.TransactionStep.ForceAbort;
import io.ottla.state.transaction.TransactionalId;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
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
 * The leader-side logic for the transactions that one data group coordinates: submits commands,
 * delivers the outbox and enforces timeouts. Thread-safe, except that only the timer may call
 * {@link #tick}.
 */
final class TransactionCoordinator {
  private static final Logger LOG = LoggerFactory.getLogger(TransactionCoordinator.class);
  private static final Duration ID_EXPIRATION = Duration.ofDays(7);
  private static final Duration EXPIRATION_INTERVAL = Duration.ofHours(1);

  private final ServingCluster cluster;
  private final DataGroup group;
  private final AllocateProducerId producerIds;
  private final TransactionCounts counts;
  private final Map<Integer, OutboxSender> senders = new ConcurrentHashMap<>();
  private final Set<String> abortingIds = ConcurrentHashMap.newKeySet();

  /**
   * The {@link System#nanoTime} at which this leader first observed each open transaction. Timeouts
   * are measured from here, so they exclude time without a coordinator and are independent of the
   * wall clock.
   */
  private Map<TransactionKey, Long> firstSeenNanos = Map.of();

  /** The rollbacks that the group is known to have recorded. */
  private volatile List<Rollback> recordedRollbacks = List.of();

  private long lastExpirationNanos = System.nanoTime();

  private record TransactionKey(long term, String transactionalId, long number) {}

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

  /**
   * Returns the local leader's transaction state. Blocks on the first call after a recovery.
   *
   * @throws ServiceException if there is no local leader, with the leader's node if it is known
   */
  DataGroupTransactions state() {
    var leader = group.localLeader();
    if (leader.isEmpty()) {
      ServiceError error = CoordinatorErrors.noLeader("the transaction's data group");
      throw CoordinatorErrors.withForwardingTarget(error, group, OptionalLong.empty()).exception();
    }
    recordRollbacks();
    return leader.get().transactions();
  }

  /** Precedes each decision, so that none relies on what an unclean recovery has lost. */
  private void recordRollbacks() {
    List<Rollback> rollbacks = cluster.rollbacks();
    if (rollbacks.equals(recordedRollbacks)) {
      return;
    }
    try {
      group.execute(List.of(OfTransaction.of(new RecordRollbacks(rollbacks))));
    } catch (ServiceException e) {
      throw e.error().notAppended().exception();
    }
    recordedRollbacks = rollbacks;
  }

  Optional<TransactionalId> find(String transactionalId) {
    return group
        .localLeader()
        .flatMap(leader -> leader.transactions().table().find(transactionalId));
  }

  /**
   * Returns the owner of a transactional id, or empty if the id does not exist. A remote leader
   * reports the id with the result of every step, so it is sent one that cannot have an effect.
   */
  Optional<Owner> findOwner(String transactionalId) {
    var noOp = new ApplyStep(transactionalId, new ForceAbort(-1, false), OptionalLong.empty());
    return group
        .localLeader()
        .map(leader -> leader.transactions().table().find(transactionalId))
        .orElseGet(() -> submit(noOp).id())
        .map(TransactionalId::owner);
  }

  /** Submits a command to the group's leader, local or remote, and blocks for the result. */
  TransactionOutcome submit(TransactionCommand command) {
    return switch (group.submit(command)) {
      case TransactionOutcome outcome -> outcome;
      case CommandResult.OverLimit(var exceeded) ->
          throw cluster.reject(exceeded).retrySoon().exception();
      case CommandResult.NotAppended rejected
          when rejected.reason() == CommandResult.Reason.OVERLOADED ->
          throw ServiceError.of(ErrorCode.OVERLOADED, rejected.detail()).retrySoon().exception();
      case CommandResult.NotAppended rejected ->
          throw CoordinatorErrors.withForwardingTarget(
                  DataGroup.commandFailed(
                      ErrorCode.NO_LEADER, "the transaction's data group is unavailable", rejected),
                  group,
                  OptionalLong.empty())
              .exception();
      case CommandResult failure ->
          throw DataGroup.commandFailed(
                  ErrorCode.NOT_COMMITTED, "the outcome of the transaction is unknown", failure)
              .possiblyAppended()
              .exception();
    };
  }

  /** Submits a transaction step. If it requires a new producer id, allocates one and resubmits. */
  TransactionOutcome submitStep(String transactionalId, TransactionStep step) {
    boolean wasOpen = find(transactionalId).filter(TransactionalId::hasOpenTransaction).isPresent();
    recordRollbacks();
    TransactionOutcome outcome = submit(new ApplyStep(transactionalId, step, OptionalLong.empty()));
    if (outcome.result() == TransactionResult.NEEDS_PRODUCER_ID) {
      long producerId = producerIds.allocate(cluster.name());
      outcome = submit(new ApplyStep(transactionalId, step, OptionalLong.of(producerId)));
    }
    if (wasOpen && outcome.result() == TransactionResult.DONE) {
      counts.recordKafkaOutcome(step);
    }
    return outcome;
  }

  /**
   * Starts delivery of all pending outbox entries, and waits for the given participants to apply
   * theirs. Also waits for the child groups to which this group is forwarding parts after a split.
   *
   * @param deadlineNanos the deadline on the {@link System#nanoTime} scale
   * @return false on timeout or interrupt, or if the leader is not local
   */
  boolean deliverOutbox(Collection<Integer> participants, long deadlineNanos) {
    TransactionOutbox outbox =
        group.localLeader().map(leader -> leader.transactions().outbox()).orElse(null);
    if (outbox == null) {
      return false;
    }
    Map<Integer, Future<Boolean>> deliveries = new HashMap<>();
    outbox
        .lastPendingSequences()
        .forEach((participant, sequence) ->
            deliveries.put(participant, senderFor(participant).send(sequence)));
    Set<Integer> awaited = new HashSet<>(participants);
    if (outbox.hasPendingForwards()) {
      awaited.addAll(outbox.destinationsOf(TransactionOutbox.OutboxEntry::forwarded));
    }
    deliveries.keySet().retainAll(awaited);
    try {
      for (Future<Boolean> delivery : deliveries.values()) {
        if (!delivery.get(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS)) {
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

  private OutboxSender senderFor(int participant) {
    return senders.computeIfAbsent(participant, _ -> new OutboxSender(cluster, group, participant));
  }

  /**
   * Resends pending outbox entries, aborts timed-out transactions, expires idle transactional ids,
   * and records rollbacks, so that they reach the backup. Does not block.
   *
   * @return true if a transaction is open, the outbox is not empty, or a rollback is not recorded
   */
  boolean tick(DataGroupTransactions state, long term) {
    state
        .outbox()
        .lastPendingSequences()
        .forEach((participant, sequence) -> {
          senderFor(participant).trimDelivered(state.outbox());
          var _ = senderFor(participant).send(sequence);
        });
    long nowNanos = System.nanoTime();
    Map<TransactionKey, Long> stillOpen = new HashMap<>();
    for (TransactionalId id : state.table().withOpenTransaction()) {
      long sinceNanos =
          stillOpen.computeIfAbsent(
              new TransactionKey(term, id.name(), id.transactionNumber()),
              key -> firstSeenNanos.getOrDefault(key, nowNanos));
      if (nowNanos - sinceNanos >= TimeUnit.MILLISECONDS.toNanos(id.timeoutMs())
          && abortingIds.add(id.name())) {
        Thread.startVirtualThread(() -> abortTimedOut(id));
      }
    }
    firstSeenNanos = stillOpen;
    long cutoffMs = cluster.clock().millis() - ID_EXPIRATION.toMillis();
    if (nowNanos - lastExpirationNanos > EXPIRATION_INTERVAL.toNanos()
        && cluster.clock().ageMs(cutoffMs) >= ID_EXPIRATION.toMillis()) {
      lastExpirationNanos = nowNanos;
      var _ =
          group.accumulator().submit(List.of(OfTransaction.of(new DeleteIds("", true, cutoffMs))));
    }
    List<Rollback> rollbacks = cluster.rollbacks();
    boolean lacksRollback = !state.receipts().history().hasRollbacks(rollbacks);
    if (lacksRollback) {
      var _ = group.accumulator().submit(List.of(OfTransaction.of(new RecordRollbacks(rollbacks))));
    }
    return !stillOpen.isEmpty() || state.outbox().pendingBytes() > 0 || lacksRollback;
  }

  /** Aborts a transaction unless it has ended. If that fails, the next tick retries it. */
  void abortTimedOut(TransactionalId id) {
    try {
      var abort = new ForceAbort(id.transactionNumber(), true);
      if (submitStep(id.name(), abort).result() == TransactionResult.DONE) {
        LOG.info(
            "transaction timed out: cluster={} id={} timeoutMs={}",
            cluster.name(),
            id.name(),
            id.timeoutMs());
      }
    } catch (ServiceException e) {
      LOG.debug("transaction not aborted yet: id={} reason={}", id.name(), e.error().detail());
    } finally {
      abortingIds.remove(id.name());
    }
    deliverOutbox(List.of(), System.nanoTime());
  }
}
