package io.ottla.service.transaction;

import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.result.Done;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.audit.AuditedOperation;
import io.ottla.security.audit.OperationType;
import io.ottla.security.authorization.Permissions;
import io.ottla.state.datagroup.CommandResult.TransactionOutcome;
import io.ottla.state.metadata.Names;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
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
  public ServiceResult<TransactionOutcome> initProducer(
      ServingCluster cluster, String transactionalId, InitProducer step) {
    return authorizedCoordinator(cluster, transactionalId)
        .then(coordinator -> initProducer(coordinator, transactionalId, step));
  }

  private static ServiceResult<TransactionOutcome> initProducer(
      TransactionCoordinator coordinator, String transactionalId, InitProducer step) {
    ServiceResult<TransactionOutcome> result = coordinator.submitStep(transactionalId, step);
    if (result instanceof ServiceResult.Ok<TransactionOutcome>(TransactionOutcome applied)) {
      var _ = awaitDelivery(coordinator, applied);
    }
    return result;
  }

  /** Adds data groups as participants of the producer's transaction. */
  public ServiceResult<TransactionOutcome> addParticipants(
      ServingCluster cluster, String transactionalId, AddParticipants step) {
    return authorizedCoordinator(cluster, transactionalId)
        .then(coordinator -> coordinator.submitStep(transactionalId, step));
  }

  /**
   * Commits or aborts the transaction (EndTxn). The result is {@code BUSY} if the participant
   * groups have not all applied the outcome within five seconds.
   */
  public ServiceResult<TransactionOutcome> endTransaction(
      ServingCluster cluster, String transactionalId, EndTxn step) {
    return authorizedCoordinator(cluster, transactionalId)
        .then(coordinator -> endTransaction(coordinator, transactionalId, step));
  }

  private static ServiceResult<TransactionOutcome> endTransaction(
      TransactionCoordinator coordinator, String transactionalId, EndTxn step) {
    return coordinator
        .submitStep(transactionalId, step)
        .map(
            outcome ->
                awaitDelivery(coordinator, outcome)
                    ? outcome
                    : new TransactionOutcome(TransactionResult.BUSY));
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
   * the group as a participant if necessary. A stale number is safe, because the group fences such
   * writes.
   *
   * @param mayBegin whether a write implicitly begins a transaction (KIP-890)
   */
  public ServiceResult<WritePermit> acquireWritePermit(
      ServingCluster cluster,
      String transactionalId,
      ProducerKey producer,
      int group,
      boolean mayBegin) {
    return authorizedCoordinator(cluster, transactionalId)
        .then(
            coordinator ->
                addParticipantIfNeeded(
                    cluster, coordinator, transactionalId, producer, group, mayBegin))
        .then(permit -> confirmIfNeeded(cluster, transactionalId, producer, group, permit));
  }

  /**
   * Has the coordinator confirm the transaction to a participant that may have evicted its fence.
   * Until the confirmation arrives, the participant rejects the write with a retriable error.
   */
  private ServiceResult<WritePermit> confirmIfNeeded(
      ServingCluster cluster,
      String transactionalId,
      ProducerKey producer,
      int group,
      WritePermit permit) {
    long number = permit.transactionNumber();
    boolean isNeeded =
        permit.result() == TransactionResult.DONE
            && cluster
                .dataGroup(group)
                .localLeader()
                .map(leader -> leader.transactions().openTransactions())
                .filter(open -> open.needsConfirmation(producer.producerId(), number))
                .isPresent();
    if (!isNeeded) {
      return ServiceResult.ok(permit);
    }
    TransactionCoordinator coordinator = coordinators.coordinatorFor(cluster, transactionalId);
    ServiceResult<TransactionOutcome> result =
        coordinator.submit(new RequestConfirmation(transactionalId, number, group));
    coordinator.deliverOutbox(Set.of(group), System.nanoTime() + DELIVERY_TIMEOUT.toNanos());
    return result.map(outcome -> new WritePermit(outcome.result(), number));
  }

  private ServiceResult<WritePermit> addParticipantIfNeeded(
      ServingCluster cluster,
      TransactionCoordinator coordinator,
      String transactionalId,
      ProducerKey producer,
      int group,
      boolean mayBegin) {
    Optional<OpenTransaction> open =
        cluster
            .dataGroup(group)
            .localLeader()
            .flatMap(
                leader -> leader.transactions().openTransactions().find(producer.producerId()));
    // The group knows only producer ids, whereas the permission is for the transactional id.
    VerifiedProducers verified = coordinators.verifiedProducers();
    if (open.isPresent()
        && open.get().producer().equals(producer)
        && verified.contains(cluster.id(), producer.producerId(), transactionalId)) {
      return ServiceResult.ok(
          new WritePermit(TransactionResult.DONE, open.get().transactionNumber()));
    }
    ServiceResult<WritePermit> result =
        requestPermit(coordinator, transactionalId, producer, group, mayBegin);
    if (result instanceof ServiceResult.Ok<WritePermit>(WritePermit permit)
        && permit.result() == TransactionResult.DONE) {
      verified.add(cluster.id(), producer.producerId(), transactionalId);
    }
    return result;
  }

  private ServiceResult<WritePermit> requestPermit(
      TransactionCoordinator coordinator,
      String transactionalId,
      ProducerKey producer,
      int group,
      boolean mayBegin) {
    Optional<TransactionalId> id = coordinator.find(transactionalId);
    if (id.isPresent() && id.get().allowsWrite(producer, group)) {
      return ServiceResult.ok(
          new WritePermit(TransactionResult.DONE, id.get().transactionNumber()));
    }
    return coordinator
        .submitStep(
            transactionalId, new AddParticipants(producer, new TreeSet<>(Set.of(group)), mayBegin))
        .map(
            outcome ->
                new WritePermit(
                    outcome.result(),
                    outcome.id().map(TransactionalId::transactionNumber).orElse(0L)));
  }

  /**
   * Aborts an open transaction at an operator's request and fences its producer. Fails with {@code
   * TRANSACTION_NOT_FOUND} if the id has no open transaction.
   */
  public ServiceResult<Done> abort(ServingCluster cluster, String transactionalId) {
    var audit =
        AuditedOperation.begin(OperationType.TRANSACTION_ABORT, transactionalId).in(cluster.name());
    TransactionCoordinator coordinator = coordinators.coordinatorFor(cluster, transactionalId);
    return audit.end(
        LeaderRetry.call(cluster, () -> forceAbort(coordinator, transactionalId))
            .then(outcome -> awaitAbort(coordinator, transactionalId, outcome)));
  }

  private static ServiceResult<TransactionOutcome> forceAbort(
      TransactionCoordinator coordinator, String transactionalId) {
    return coordinator
        .state()
        .map(state -> state.table().find(transactionalId))
        .then(
            id ->
                id.isPresent()
                    ? coordinator.submitStep(
                        transactionalId, new ForceAbort(id.get().transactionNumber(), false))
                    : ServiceResult.ok(new TransactionOutcome(TransactionResult.NOT_OPEN)));
  }

  private static ServiceResult<Done> awaitAbort(
      TransactionCoordinator coordinator, String transactionalId, TransactionOutcome outcome) {
    var _ = awaitDelivery(coordinator, outcome);
    if (outcome.result() != TransactionResult.DONE) {
      return ServiceResult.rejected(
          ErrorCode.TRANSACTION_NOT_FOUND,
          ServiceError.abbreviate(transactionalId)
              + " has no open transaction; DELETE /transactional-id deletes a finished id");
    }
    return ServiceResult.ok(Done.DONE);
  }

  /**
   * Deletes transactional ids that have no open transaction, at an operator's request. Fails with
   * {@code TRANSACTION_NOT_FOUND} if none matches. If a coordinator is unavailable, the request
   * fails after the others have deleted their ids.
   *
   * @param isPrefix whether to delete all ids that start with the name
   * @param minIdleMs how long an id must have been unused; 0 for any
   */
  public ServiceResult<Done> deleteIds(
      ServingCluster cluster, String name, boolean isPrefix, long minIdleMs) {
    var audit =
        AuditedOperation.begin(OperationType.TRANSACTIONAL_ID_DELETE, name)
            .in(cluster.name())
            .with("prefix", isPrefix)
            .with("idle_ms", minIdleMs);
    return audit.end(deleteOnAllCoordinators(cluster, name, isPrefix, minIdleMs));
  }

  private ServiceResult<Done> deleteOnAllCoordinators(
      ServingCluster cluster, String name, boolean isPrefix, long minIdleMs) {
    long beforeMs = minIdleMs == 0 ? Long.MAX_VALUE : cluster.clock().millis() - minIdleMs;
    var command = new DeleteIds(name, isPrefix, beforeMs);
    Optional<ServiceError> failure = Optional.empty();
    boolean anyDeleted = false;
    for (TransactionCoordinator coordinator : coordinatorsOf(cluster, command)) {
      switch (LeaderRetry.call(cluster, () -> coordinator.submit(command))) {
        case ServiceResult.Ok<TransactionOutcome>(TransactionOutcome outcome) ->
            anyDeleted |= outcome.result() == TransactionResult.DONE;
        case ServiceResult.Rejected<TransactionOutcome>(ServiceError error) ->
            failure = Optional.of(error);
      }
    }
    if (failure.isPresent()) {
      return ServiceResult.rejected(failure.get());
    }
    return anyDeleted
        ? ServiceResult.ok(Done.DONE)
        : ServiceResult.rejected(
            ErrorCode.TRANSACTION_NOT_FOUND,
            "no finished transactional id matches; an open transaction must be aborted first");
  }

  private List<TransactionCoordinator> coordinatorsOf(ServingCluster cluster, DeleteIds command) {
    if (!command.isPrefix()) {
      return List.of(coordinators.coordinatorFor(cluster, command.name()));
    }
    return IntStream.rangeClosed(1, cluster.coordinatorCount())
        .mapToObj(group -> coordinators.coordinatorFor(cluster, cluster.dataGroup(group)))
        .toList();
  }

  private ServiceResult<TransactionCoordinator> authorizedCoordinator(
      ServingCluster cluster, String transactionalId) {
    if (!permissions.allowsTransactionalId(cluster.name(), transactionalId)) {
      return ServiceResult.rejected(
          ErrorCode.FORBIDDEN, "you do not have permission to use this transactional id");
    }
    if (!Names.isLabel(transactionalId)) {
      return ServiceResult.rejected(
          ErrorCode.INVALID_REQUEST, "a transactional id must have 1 to 249 printable characters");
    }
    return ServiceResult.ok(coordinators.coordinatorFor(cluster, transactionalId));
  }
}
