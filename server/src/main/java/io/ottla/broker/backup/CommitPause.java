package io.ottla.broker.backup;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.Done;
import io.ottla.broker.answer.Refusal;
import io.ottla.broker.answer.RefusalCode;
import io.ottla.broker.coordinate.GroupRefusals;
import io.ottla.broker.coordinate.LeaderWait;
import io.ottla.broker.host.Cluster;
import io.ottla.broker.serve.DataGroup;
import io.ottla.broker.serve.LeaderQuestion.ReportTransactions;
import io.ottla.broker.serve.LeaderQuestion.TransactionReport;
import io.ottla.broker.store.DataCommand.OfTransaction;
import io.ottla.broker.store.Outcome;
import io.ottla.broker.store.PartitionId;
import io.ottla.broker.transaction.TransactionChange.PauseCommits;
import io.ottla.log.LogTransactions.TransactionRange;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Holds the commits of a cluster's transactions back while a backup makes its cut. So the backup
 * has each transaction wholly or not at all. Used by one thread.
 */
final class CommitPause implements AutoCloseable {
  /** After this time the groups go on by themselves, in case the backup's node has died. */
  private static final Duration LONGEST = Duration.ofSeconds(20);

  private final Cluster cluster;
  private final long startNanos = System.nanoTime();
  private final List<DataGroup> paused = new ArrayList<>();

  CommitPause(Cluster cluster) {
    this.cluster = cluster;
  }

  /**
   * Pauses all groups, and waits until all their promises are kept. Writes nothing in a cluster
   * that never had a transaction.
   */
  Answer<Done> begin() {
    return reports(_ -> true)
        .then(
            reports -> {
              if (reports.stream().noneMatch(TransactionReport::isUsed)) {
                return Answer.ok(Done.DONE);
              }
              for (DataGroup group : cluster.dataGroups()) {
                paused.add(group);
                if (!group.submit(new PauseCommits(LONGEST.toMillis())).equals(Outcome.DONE)) {
                  return notNow();
                }
              }
              return reports(report -> report.owedBytes() == 0).then(_ -> Answer.ok(Done.DONE));
            });
  }

  /**
   * Returns the open transactions of each partition, after the cut is made. Refuses if some commit
   * may have passed meanwhile.
   */
  Answer<Map<PartitionId, List<TransactionRange>>> undecided() {
    return reports(_ -> true)
        .then(
            reports -> {
              Map<PartitionId, List<TransactionRange>> open = new HashMap<>();
              for (TransactionReport report : reports) {
                report
                    .writes()
                    .forEach(
                        (producerId, writes) ->
                            writes.forEach(
                                write ->
                                    open.computeIfAbsent(
                                            new PartitionId(write.topicId(), write.partition()),
                                            _ -> new ArrayList<>())
                                        .add(
                                            new TransactionRange(
                                                producerId,
                                                write.offset(),
                                                TransactionRange.OPEN))));
              }
              boolean hasHeld =
                  paused.size() == reports.size()
                      && System.nanoTime() - startNanos < LONGEST.toNanos() / 2;
              return hasHeld || reports.stream().noneMatch(TransactionReport::isUsed)
                  ? Answer.ok(open)
                  : notNow();
            });
  }

  private Answer<List<TransactionReport>> reports(Predicate<TransactionReport> isAwaited) {
    List<TransactionReport> reports = new ArrayList<>();
    return LeaderWait.in(
        cluster,
        () -> {
          while (cluster.allowsTransactions() && reports.size() < cluster.dataGroups().size()) {
            Optional<TransactionReport> report =
                cluster.dataGroup(reports.size() + 1).ask(new ReportTransactions(true));
            if (report.filter(isAwaited).isEmpty()) {
              return report.isEmpty()
                  ? Answer.refused(GroupRefusals.noLeader("data group " + (reports.size() + 1)))
                  : notNow();
            }
            reports.add(report.get());
          }
          return Answer.ok(reports);
        });
  }

  private static <T> Answer<T> notNow() {
    return Answer.refused(
        Refusal.of(RefusalCode.NO_LEADER, "the cluster's transactions did not come to rest in time")
            .retrySoon());
  }

  @Override
  public void close() {
    for (DataGroup group : paused) {
      var _ = group.accumulator().submit(List.of(OfTransaction.of(new PauseCommits(0))));
    }
  }
}
