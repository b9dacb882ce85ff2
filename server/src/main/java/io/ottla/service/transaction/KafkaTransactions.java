package io.ottla.service.transaction;

import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.result.Done;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authorization.Permissions;
import io.ottla.state.metadata.Names;
import io.ottla.state.partition.CommandResult.TransactionOutcome;
import io.ottla.state.partition.DataGroupTransactions;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import io.ottla.state.transaction.OpenTransactions.OpenTransaction;
import io.ottla.state.transaction.TransactionResult;
import io.ottla.state.transaction.TransactionStep.AddParticipants;
import io.ottla.state.transaction.TransactionStep.EndTxn;
import io.ottla.state.transaction.TransactionStep.ForceAbort;
import io.ottla.state.transaction.TransactionStep.InitProducer;
import io.ottla.state.transaction.TransactionalId;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * The transactions of Kafka's producers, for one caller. Applying decides each step, so nothing
 * here needs a lock or a term. Thread-safe.
 */
public record KafkaTransactions(Permissions caller, TransactionCoordinators homes) {
  /** The longest time-out of a transaction, which is Flink's default. */
  public static final int LONGEST_TIMEOUT_MS = 3_600_000;

  private static final Duration PATIENCE = Duration.ofSeconds(5);

  /**
   * Gives the id to a producer. Answers once the transaction before has ended in all groups, or
   * after five seconds.
   */
  public ServiceResult<TransactionOutcome> enter(
      ServingCluster cluster, String name, InitProducer enter) {
    return home(cluster, name).then(coordinator -> initProducer(coordinator, name, enter));
  }

  private static ServiceResult<TransactionOutcome> initProducer(
      TransactionCoordinator coordinator, String name, InitProducer enter) {
    ServiceResult<TransactionOutcome> result =
        coordinator
            .state()
            .then(state -> checkCapacity(coordinator, state, name))
            .then(_ -> coordinator.step(name, enter));
    if (result instanceof ServiceResult.Ok<TransactionOutcome>(TransactionOutcome applied)) {
      var _ = isKept(coordinator, applied);
    }
    return result;
  }

  private static ServiceResult<Done> checkCapacity(
      TransactionCoordinator coordinator, DataGroupTransactions state, String name) {
    if (state.hasMemory() || coordinator.find(name).isPresent()) {
      return ServiceResult.ok(Done.DONE);
    }
    return ServiceResult.rejected(
        ErrorCode.OVERLOADED, "there is no memory for one more transactional id");
  }

  public ServiceResult<TransactionOutcome> join(
      ServingCluster cluster, String name, AddParticipants join) {
    return home(cluster, name).then(home -> home.step(name, join));
  }

  /** Commits or aborts. The verdict is {@code BUSY} until all groups show the outcome. */
  public ServiceResult<TransactionOutcome> finish(
      ServingCluster cluster, String name, EndTxn finish) {
    return home(cluster, name).then(coordinator -> endTransaction(coordinator, name, finish));
  }

  private static ServiceResult<TransactionOutcome> endTransaction(
      TransactionCoordinator coordinator, String name, EndTxn finish) {
    return coordinator
        .step(name, finish)
        .map(
            result ->
                isKept(coordinator, result)
                    ? result
                    : new TransactionOutcome(TransactionResult.BUSY));
  }

  private static boolean isKept(TransactionCoordinator home, TransactionOutcome ruled) {
    boolean hasEnded =
        ruled.result() == TransactionResult.DONE || ruled.result() == TransactionResult.DUPLICATE;
    return !hasEnded
        || home.keep(
            ruled.id().orElseThrow().participantGroups(), System.nanoTime() + PATIENCE.toNanos());
  }

  /** The leave to write under the number of a transaction, if the verdict is {@code DONE}. */
  public record WriteLeave(TransactionResult verdict, long number) {}

  /**
   * Returns the number under which a producer may write to a data group, which joins first if it
   * has to. An outdated number does no harm, as the group's fence refuses it.
   *
   * @param mayBegin whether a write begins a transaction (KIP-890)
   */
  public ServiceResult<WriteLeave> write(
      ServingCluster cluster, String name, ProducerKey producer, int group, boolean mayBegin) {
    return home(cluster, name)
        .then(coordinator -> joinIfNeeded(cluster, coordinator, name, producer, group, mayBegin));
  }

  private static ServiceResult<WriteLeave> joinIfNeeded(
      ServingCluster cluster,
      TransactionCoordinator coordinator,
      String name,
      ProducerKey producer,
      int group,
      boolean mayBegin) {
    Optional<OpenTransaction> open =
        cluster
            .dataGroup(group)
            .localLeader()
            .flatMap(
                leader -> leader.transactions().openTransactions().find(producer.producerId()));
    if (open.isPresent() && open.get().producer().equals(producer)) {
      return ServiceResult.ok(
          new WriteLeave(TransactionResult.DONE, open.get().transactionNumber()));
    }
    Optional<TransactionalId> id = coordinator.find(name);
    if (id.isPresent() && id.get().allowsWrite(producer, group)) {
      return ServiceResult.ok(new WriteLeave(TransactionResult.DONE, id.get().transactionNumber()));
    }
    return coordinator
        .step(name, new AddParticipants(producer, new TreeSet<>(Set.of(group)), mayBegin))
        .map(
            result ->
                new WriteLeave(
                    result.result(),
                    result.id().map(TransactionalId::transactionNumber).orElse(0L)));
  }

  /** Aborts an open transaction for an operator, and fences its producer. */
  public ServiceResult<Done> abort(ServingCluster cluster, String name) {
    TransactionCoordinator home = homes.of(cluster, name);
    return LeaderRetry.call(cluster, () -> forceAbort(home, name))
        .then(result -> awaitAbort(home, name, result));
  }

  private static ServiceResult<TransactionOutcome> forceAbort(
      TransactionCoordinator coordinator, String name) {
    return coordinator
        .state()
        .map(state -> state.table().find(name))
        .then(
            id ->
                id.isPresent()
                    ? coordinator.step(name, new ForceAbort(id.get().transactionNumber(), false))
                    : ServiceResult.ok(new TransactionOutcome(TransactionResult.NOT_OPEN)));
  }

  private static ServiceResult<Done> awaitAbort(
      TransactionCoordinator coordinator, String name, TransactionOutcome result) {
    var _ = isKept(coordinator, result);
    if (result.result() != TransactionResult.DONE) {
      return ServiceResult.rejected(
          ErrorCode.TRANSACTION_NOT_FOUND,
          ServiceError.abbreviate(name) + " has no open transaction");
    }
    return ServiceResult.ok(Done.DONE);
  }

  private ServiceResult<TransactionCoordinator> home(ServingCluster cluster, String name) {
    if (!caller.allowsTransactionalId(cluster.name(), name)) {
      return ServiceResult.rejected(
          ErrorCode.FORBIDDEN, "your rights do not include this transactional id");
    }
    if (!Names.isLabel(name)) {
      return ServiceResult.rejected(
          ErrorCode.INVALID_REQUEST, "a transactional id has 1 to 249 printable characters");
    }
    return cluster
        .enableTransactions()
        .<ServiceResult<TransactionCoordinator>>map(ServiceResult::rejected)
        .orElseGet(() -> ServiceResult.ok(homes.of(cluster, name)));
  }
}
