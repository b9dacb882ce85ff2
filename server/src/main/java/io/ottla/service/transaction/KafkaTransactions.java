package io.ottla.service.transaction;

import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.result.Done;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authorization.Permissions;
import io.ottla.state.metadata.Names;
import io.ottla.state.partition.CommandResult.Ruled;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import io.ottla.state.transaction.OpenTransactions.OpenTransaction;
import io.ottla.state.transaction.TransactionResult;
import io.ottla.state.transaction.TransactionStep.Enter;
import io.ottla.state.transaction.TransactionStep.Finish;
import io.ottla.state.transaction.TransactionStep.ForceAbort;
import io.ottla.state.transaction.TransactionStep.JoinGroups;
import io.ottla.state.transaction.TransactionalId;
import java.time.Duration;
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
  public ServiceResult<Ruled> enter(ServingCluster cluster, String name, Enter enter) {
    return home(cluster, name)
        .then(
            home ->
                home.state()
                    .then(
                        state ->
                            state.hasMemory() || home.find(name).isPresent()
                                ? home.step(name, enter)
                                : ServiceResult.refused(
                                    ErrorCode.OVERLOADED,
                                    "there is no memory for one more transactional id"))
                    .then(
                        ruled -> {
                          var _ = isKept(home, ruled);
                          return ServiceResult.ok(ruled);
                        }));
  }

  public ServiceResult<Ruled> join(ServingCluster cluster, String name, JoinGroups join) {
    return home(cluster, name).then(home -> home.step(name, join));
  }

  /** Commits or aborts. The verdict is {@code BUSY} until all groups show the outcome. */
  public ServiceResult<Ruled> finish(ServingCluster cluster, String name, Finish finish) {
    return home(cluster, name)
        .then(
            home ->
                home.step(name, finish)
                    .then(
                        ruled ->
                            ServiceResult.ok(
                                isKept(home, ruled) ? ruled : new Ruled(TransactionResult.BUSY))));
  }

  private static boolean isKept(TransactionCoordinator home, Ruled ruled) {
    boolean hasEnded =
        ruled.verdict() == TransactionResult.DONE || ruled.verdict() == TransactionResult.REPEATED;
    return !hasEnded
        || home.keep(ruled.id().orElseThrow().groups(), System.nanoTime() + PATIENCE.toNanos());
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
        .then(
            home ->
                cluster
                    .dataGroup(group)
                    .ledHere()
                    .flatMap(led -> led.transactions().open().of(producer.producerId()))
                    .filter(open -> open.producer().equals(producer))
                    .map(OpenTransaction::number)
                    .or(
                        () ->
                            home.find(name)
                                .filter(id -> id.admits(producer, group))
                                .map(TransactionalId::number))
                    .map(number -> ServiceResult.ok(new WriteLeave(TransactionResult.DONE, number)))
                    .orElseGet(
                        () ->
                            home.step(
                                    name,
                                    new JoinGroups(
                                        producer, new TreeSet<>(Set.of(group)), mayBegin))
                                .then(
                                    ruled ->
                                        ServiceResult.ok(
                                            new WriteLeave(
                                                ruled.verdict(),
                                                ruled
                                                    .id()
                                                    .map(TransactionalId::number)
                                                    .orElse(0L))))));
  }

  /** Aborts an open transaction for an operator, and fences its producer. */
  public ServiceResult<Done> abort(ServingCluster cluster, String name) {
    TransactionCoordinator home = homes.of(cluster, name);
    ServiceResult<Ruled> none = ServiceResult.ok(new Ruled(TransactionResult.NOT_OPEN));
    return LeaderRetry.in(
            cluster,
            () ->
                home.state()
                    .then(
                        state ->
                            state
                                .table()
                                .find(name)
                                .map(id -> home.step(name, new ForceAbort(id.number(), false)))
                                .orElse(none)))
        .then(
            ruled -> {
              var _ = isKept(home, ruled);
              return ruled.verdict() == TransactionResult.DONE
                  ? ServiceResult.ok(Done.DONE)
                  : ServiceResult.refused(
                      ErrorCode.TRANSACTION_NOT_FOUND,
                      ServiceError.repeated(name) + " has no open transaction");
            });
  }

  private ServiceResult<TransactionCoordinator> home(ServingCluster cluster, String name) {
    if (!caller.allowTransactionalId(cluster.name(), name)) {
      return ServiceResult.refused(
          ErrorCode.FORBIDDEN, "your rights do not include this transactional id");
    }
    if (!Names.isLabel(name)) {
      return ServiceResult.refused(
          ErrorCode.INVALID_REQUEST, "a transactional id has 1 to 249 printable characters");
    }
    return cluster
        .allowTransactions()
        .<ServiceResult<TransactionCoordinator>>map(ServiceResult::refused)
        .orElseGet(() -> ServiceResult.ok(homes.of(cluster, name)));
  }
}
