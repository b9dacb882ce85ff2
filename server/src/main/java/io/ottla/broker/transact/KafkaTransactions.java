package io.ottla.broker.transact;

import io.ottla.access.right.Rights;
import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.Done;
import io.ottla.broker.answer.Refusal;
import io.ottla.broker.answer.RefusalCode;
import io.ottla.broker.coordinate.LeaderWait;
import io.ottla.broker.sequence.ProducerClaim.ProducerKey;
import io.ottla.broker.serve.ServingCluster;
import io.ottla.broker.store.Outcome.Ruled;
import io.ottla.broker.transaction.OpenTransactions.OpenTransaction;
import io.ottla.broker.transaction.TransactionStep.Enter;
import io.ottla.broker.transaction.TransactionStep.Finish;
import io.ottla.broker.transaction.TransactionStep.ForceAbort;
import io.ottla.broker.transaction.TransactionStep.JoinGroups;
import io.ottla.broker.transaction.TransactionVerdict;
import io.ottla.broker.transaction.TransactionalId;
import io.ottla.metadata.Names;
import java.time.Duration;
import java.util.Set;
import java.util.TreeSet;

/**
 * The transactions of Kafka's producers, for one caller. Applying decides each step, so nothing
 * here needs a lock or a term. Thread-safe.
 */
public record KafkaTransactions(Rights caller, TransactionHomes homes) {
  /** The longest time-out of a transaction, which is Flink's default. */
  public static final int LONGEST_TIMEOUT_MS = 3_600_000;

  private static final Duration PATIENCE = Duration.ofSeconds(5);

  /**
   * Gives the id to a producer. Answers once the transaction before has ended in all groups, or
   * after five seconds.
   */
  public Answer<Ruled> enter(ServingCluster cluster, String name, Enter enter) {
    return home(cluster, name)
        .then(
            home ->
                home.state()
                    .then(
                        state ->
                            state.hasMemory() || home.find(name).isPresent()
                                ? home.step(name, enter)
                                : Answer.refused(
                                    RefusalCode.OVERLOADED,
                                    "there is no memory for one more transactional id"))
                    .then(
                        ruled -> {
                          var _ = isKept(home, ruled);
                          return Answer.ok(ruled);
                        }));
  }

  public Answer<Ruled> join(ServingCluster cluster, String name, JoinGroups join) {
    return home(cluster, name).then(home -> home.step(name, join));
  }

  /** Commits or aborts. The verdict is {@code BUSY} until all groups show the outcome. */
  public Answer<Ruled> finish(ServingCluster cluster, String name, Finish finish) {
    return home(cluster, name)
        .then(
            home ->
                home.step(name, finish)
                    .then(
                        ruled ->
                            Answer.ok(
                                isKept(home, ruled) ? ruled : new Ruled(TransactionVerdict.BUSY))));
  }

  private static boolean isKept(TransactionHome home, Ruled ruled) {
    boolean hasEnded =
        ruled.verdict() == TransactionVerdict.DONE
            || ruled.verdict() == TransactionVerdict.REPEATED;
    return !hasEnded
        || home.keep(ruled.id().orElseThrow().groups(), System.nanoTime() + PATIENCE.toNanos());
  }

  /** The leave to write under the number of a transaction, if the verdict is {@code DONE}. */
  public record WriteLeave(TransactionVerdict verdict, long number) {}

  /**
   * Returns the number under which a producer may write to a data group, which joins first if it
   * has to. An outdated number does no harm, as the group's fence refuses it.
   *
   * @param mayBegin whether a write begins a transaction (KIP-890)
   */
  public Answer<WriteLeave> write(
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
                    .map(number -> Answer.ok(new WriteLeave(TransactionVerdict.DONE, number)))
                    .orElseGet(
                        () ->
                            home.step(
                                    name,
                                    new JoinGroups(
                                        producer, new TreeSet<>(Set.of(group)), mayBegin))
                                .then(
                                    ruled ->
                                        Answer.ok(
                                            new WriteLeave(
                                                ruled.verdict(),
                                                ruled
                                                    .id()
                                                    .map(TransactionalId::number)
                                                    .orElse(0L))))));
  }

  /** Aborts an open transaction for an operator, and fences its producer. */
  public Answer<Done> abort(ServingCluster cluster, String name) {
    TransactionHome home = homes.of(cluster, name);
    Answer<Ruled> none = Answer.ok(new Ruled(TransactionVerdict.NOT_OPEN));
    return LeaderWait.in(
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
              return ruled.verdict() == TransactionVerdict.DONE
                  ? Answer.ok(Done.DONE)
                  : Answer.refused(
                      RefusalCode.TRANSACTION_NOT_FOUND,
                      Refusal.repeated(name) + " has no open transaction");
            });
  }

  private Answer<TransactionHome> home(ServingCluster cluster, String name) {
    if (!caller.allowTransactionalId(cluster.name(), name)) {
      return Answer.refused(
          RefusalCode.FORBIDDEN, "your rights do not include this transactional id");
    }
    if (!Names.isLabel(name)) {
      return Answer.refused(
          RefusalCode.INVALID_REQUEST, "a transactional id has 1 to 249 printable characters");
    }
    return cluster
        .allowTransactions()
        .<Answer<TransactionHome>>map(Answer::refused)
        .orElseGet(() -> Answer.ok(homes.of(cluster, name)));
  }
}
