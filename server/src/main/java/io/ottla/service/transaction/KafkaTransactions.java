package io.ottla.service.transaction;

import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.result.Consent;
import io.ottla.platform.result.Consequence;
import io.ottla.platform.result.Consequence.Kind;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.Preflight;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.audit.AuditedOperation;
import io.ottla.security.audit.OperationType;
import io.ottla.security.authorization.Action;
import io.ottla.security.authorization.Owner;
import io.ottla.security.authorization.Permissions;
import io.ottla.state.datagroup.CommandResult.TransactionOutcome;
import io.ottla.state.metadata.Names;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import io.ottla.state.transaction.OpenTransactions;
import io.ottla.state.transaction.OpenTransactions.OpenTransaction;
import io.ottla.state.transaction.TransactionCommand.DeleteIds;
import io.ottla.state.transaction.TransactionCommand.RequestConfirmation;
import io.ottla.state.transaction.TransactionResult;
import io.ottla.state.transaction.TransactionStep.AddParticipants;
import io.ottla.state.transaction.TransactionStep.EndTxn;
import io.ottla.state.transaction.TransactionStep.ForceAbort;
import io.ottla.state.transaction.TransactionStep.InitProducer;
import io.ottla.state.transaction.TransactionalId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Handles the transaction requests of Kafka producers on behalf of one principal. The state machine
 * validates each step when it applies it, so this class needs neither locks nor term checks.
 * Thread-safe.
 */
public record KafkaTransactions(Permissions permissions, TransactionCoordinators coordinators) {
  /** The maximum transaction timeout: one hour, which is Flink's default. */
  public static final int MAX_TIMEOUT_MS = 3_600_000;

  private static final Duration DELIVERY_TIMEOUT = Duration.ofSeconds(5);

  /**
   * Assigns the transactional id to a producer with a new epoch (InitProducerId). Then blocks for
   * up to five seconds until the id's previous transaction has ended in all participant groups.
   */
  public TransactionOutcome initProducer(
      ServingCluster cluster, String transactionalId, InitProducer step) {
    TransactionCoordinator coordinator = authorizedCoordinator(cluster, transactionalId);
    Optional<Owner> knownOwner = coordinator.findOwner(transactionalId);
    if (knownOwner.isEmpty()) {
      Names.requireAddressable("transactional.id", transactionalId);
    }
    // An id keeps its owner, or an operator who fences a producer would lock its application out.
    Owner owner = knownOwner.orElse(step.owner());
    TransactionOutcome outcome =
        coordinator.submitStep(
            transactionalId, new InitProducer(owner, step.expectedProducer(), step.timeoutMs()));
    var _ = awaitDelivery(coordinator, outcome);
    return outcome;
  }

  /** Adds data groups as participants of the producer's transaction. */
  public TransactionOutcome addParticipants(
      ServingCluster cluster, String transactionalId, AddParticipants step) {
    return authorizedCoordinator(cluster, transactionalId).submitStep(transactionalId, step);
  }

  /**
   * Commits or aborts the transaction (EndTxn). The result is {@code BUSY} if the participant
   * groups have not all applied the outcome within five seconds.
   */
  public TransactionOutcome endTransaction(
      ServingCluster cluster, String transactionalId, EndTxn step) {
    TransactionCoordinator coordinator = authorizedCoordinator(cluster, transactionalId);
    TransactionOutcome outcome = coordinator.submitStep(transactionalId, step);
    return awaitDelivery(coordinator, outcome)
        ? outcome
        : new TransactionOutcome(TransactionResult.BUSY);
  }

  /**
   * If the step succeeded, waits for the participant groups to apply their outbox entries. Returns
   * false only if that wait fails.
   */
  private static boolean awaitDelivery(
      TransactionCoordinator coordinator, TransactionOutcome outcome) {
    boolean hasEnded =
        outcome.result() == TransactionResult.DONE
            || outcome.result() == TransactionResult.DUPLICATE;
    return !hasEnded
        || coordinator.deliverOutbox(
            outcome.id().orElseThrow().participantGroups(),
            System.nanoTime() + DELIVERY_TIMEOUT.toNanos());
  }

  /**
   * Permission to write as part of a transaction.
   *
   * @param result {@code DONE} if the write is permitted, otherwise the reason it is not
   * @param transactionNumber the transaction number to attach to the write
   */
  public record WritePermit(TransactionResult result, long transactionNumber) {}

  /**
   * Returns the transaction number under which a producer may write to a data group, first adding
   * the group as a participant if necessary. A stale number is safe, because the group rejects such
   * writes with a retriable error.
   *
   * @param mayBegin whether a write implicitly begins a transaction (KIP-890)
   */
  public WritePermit acquireWritePermit(
      ServingCluster cluster,
      String transactionalId,
      ProducerKey producer,
      int group,
      boolean mayBegin) {
    // The group knows only producer ids, whereas the permission is for the transactional id.
    VerifiedProducers verified = coordinators.verifiedProducers();
    Optional<OpenTransaction> current =
        openTransactions(cluster, group)
            .flatMap(all -> all.find(producer.producerId()))
            .filter(found -> found.producer().equals(producer))
            .filter(_ -> verified.contains(cluster.id(), producer.producerId(), transactionalId));
    TransactionCoordinator coordinator =
        authorizedCoordinator(cluster, transactionalId, current.map(OpenTransaction::owner));
    WritePermit permit =
        current.isPresent()
            ? new WritePermit(TransactionResult.DONE, current.get().transactionNumber())
            : requestPermit(coordinator, transactionalId, producer, group, mayBegin);
    if (current.isEmpty() && permit.result() == TransactionResult.DONE) {
      verified.add(cluster.id(), producer.producerId(), transactionalId);
    }
    long number = permit.transactionNumber();
    boolean mayHaveEvictedFence =
        permit.result() == TransactionResult.DONE
            && openTransactions(cluster, group)
                .filter(open -> open.needsConfirmation(producer.producerId(), number))
                .isPresent();
    if (!mayHaveEvictedFence) {
      return permit;
    }
    // Until its coordinator confirms the transaction, the group rejects the write as retriable.
    try {
      var confirmation = new RequestConfirmation(transactionalId, number, group);
      return new WritePermit(coordinator.submit(confirmation).result(), number);
    } finally {
      coordinator.deliverOutbox(Set.of(group), System.nanoTime() + DELIVERY_TIMEOUT.toNanos());
    }
  }

  private static Optional<OpenTransactions> openTransactions(ServingCluster cluster, int group) {
    return cluster
        .dataGroup(group)
        .localLeader()
        .map(leader -> leader.transactions().openTransactions());
  }

  private WritePermit requestPermit(
      TransactionCoordinator coordinator,
      String transactionalId,
      ProducerKey producer,
      int group,
      boolean mayBegin) {
    Optional<TransactionalId> id = coordinator.find(transactionalId);
    if (id.isPresent() && id.get().allowsWrite(producer, group)) {
      return new WritePermit(TransactionResult.DONE, id.get().transactionNumber());
    }
    TransactionOutcome outcome =
        coordinator.submitStep(
            transactionalId, new AddParticipants(producer, new TreeSet<>(Set.of(group)), mayBegin));
    return new WritePermit(
        outcome.result(), outcome.id().map(TransactionalId::transactionNumber).orElse(0L));
  }

  /**
   * Aborts an open transaction at an operator's request and fences its producer. Fails with {@code
   * TRANSACTION_NOT_FOUND} if the id has no open transaction.
   */
  public void abort(ServingCluster cluster, String transactionalId, Consent consent) {
    var audit =
        AuditedOperation.begin(OperationType.TRANSACTION_ABORT, transactionalId).in(cluster.name());
    TransactionCoordinator coordinator = coordinators.coordinatorFor(cluster, transactionalId);
    String message =
        "This would discard the events and offsets of the open transaction, and fence its"
            + " producer.";
    var preflight =
        new Preflight(cluster.name(), "abort the transaction of " + transactionalId)
            .with(Consequence.of(Kind.DATA_DELETED, message));
    audit.run(() ->
        LeaderRetry.run(
            cluster,
            () -> forceAbort(coordinator, transactionalId, () -> preflight.require(consent))));
  }

  private static void forceAbort(
      TransactionCoordinator coordinator, String transactionalId, Runnable preflight) {
    Optional<TransactionalId> id =
        coordinator
            .state()
            .table()
            .find(transactionalId)
            .filter(TransactionalId::hasOpenTransaction);
    id.ifPresent(_ -> preflight.run());
    TransactionOutcome outcome =
        id.isPresent()
            ? coordinator.submitStep(
                transactionalId, new ForceAbort(id.get().transactionNumber(), false))
            : new TransactionOutcome(TransactionResult.NOT_OPEN);
    var _ = awaitDelivery(coordinator, outcome);
    if (outcome.result() != TransactionResult.DONE) {
      throw new ServiceException(
          ErrorCode.TRANSACTION_NOT_FOUND,
          ServiceError.abbreviate(transactionalId)
              + " has no open transaction; DELETE /transactional-id deletes a finished id");
    }
  }

  /**
   * Deletes transactional ids that have no open transaction, at an operator's request. Fails with
   * {@code TRANSACTION_NOT_FOUND} if none matches. If a coordinator is unavailable, the request
   * fails after the others have deleted their ids.
   *
   * @param isPrefix whether to delete all ids that start with the name
   * @param minIdleMs how long an id must have been unused; 0 for any
   */
  public void deleteIds(ServingCluster cluster, String name, boolean isPrefix, long minIdleMs) {
    var audit =
        AuditedOperation.begin(OperationType.TRANSACTIONAL_ID_DELETE, name)
            .in(cluster.name())
            .with("prefix", isPrefix)
            .with("idle_ms", minIdleMs);
    audit.run(() -> deleteOnAllCoordinators(cluster, name, isPrefix, minIdleMs));
  }

  private void deleteOnAllCoordinators(
      ServingCluster cluster, String name, boolean isPrefix, long minIdleMs) {
    long beforeMs = minIdleMs == 0 ? Long.MAX_VALUE : cluster.clock().millis() - minIdleMs;
    var command = new DeleteIds(name, isPrefix, beforeMs);
    ServiceException failure = null;
    boolean anyDeleted = false;
    for (TransactionCoordinator coordinator : coordinatorsOf(cluster, command)) {
      try {
        TransactionOutcome outcome = LeaderRetry.call(cluster, () -> coordinator.submit(command));
        anyDeleted |= outcome.result() == TransactionResult.DONE;
      } catch (ServiceException e) {
        failure = e;
      }
    }
    if (failure != null) {
      throw failure;
    }
    if (!anyDeleted) {
      throw new ServiceException(
          ErrorCode.TRANSACTION_NOT_FOUND,
          "no finished transactional id matches; an open transaction must be aborted first");
    }
  }

  private List<TransactionCoordinator> coordinatorsOf(ServingCluster cluster, DeleteIds command) {
    if (!command.isPrefix()) {
      return List.of(coordinators.coordinatorFor(cluster, command.name()));
    }
    return IntStream.rangeClosed(1, cluster.coordinatorCount())
        .mapToObj(group -> coordinators.coordinatorFor(cluster, cluster.dataGroup(group)))
        .toList();
  }

  private TransactionCoordinator authorizedCoordinator(
      ServingCluster cluster, String transactionalId) {
    return authorizedCoordinator(cluster, transactionalId, Optional.empty());
  }

  /** Asks the coordinator for the id's owner only if that is unknown and decides. */
  private TransactionCoordinator authorizedCoordinator(
      ServingCluster cluster, String transactionalId, Optional<Owner> knownOwner) {
    if (!Names.isLabel(transactionalId)) {
      throw new ServiceException(
          ErrorCode.INVALID_REQUEST, "a transactional id must have 1 to 249 printable characters");
    }
    TransactionCoordinator coordinator = coordinators.coordinatorFor(cluster, transactionalId);
    Supplier<Optional<Owner>> owner =
        () ->
            knownOwner
                .or(() -> coordinator.findOwner(transactionalId))
                .or(() ->
                    cluster
                        .nameReservations()
                        .ownerOfTransactionalId(cluster.name(), transactionalId, permissions));
    if (!permissions.allowsTransactionalId(cluster.name(), transactionalId, owner)) {
      throw new ServiceException(
          ErrorCode.FORBIDDEN,
          "you do not have permission to use this transactional id; add the grant "
              + permissions.grantFor(Action.PRODUCE, Optional.empty(), transactionalId));
    }
    return coordinator;
  }
}
