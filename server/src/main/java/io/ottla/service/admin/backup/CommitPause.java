package io.ottla.service.admin.backup;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderQuery.ReportTransactions;
import io.ottla.cluster.api.LeaderQuery.TransactionReport;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.runtime.Cluster;
import io.ottla.platform.result.Done;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.coordinator.CoordinatorErrors;
import io.ottla.state.partition.CommandResult;
import io.ottla.state.partition.DataCommand.OfTransaction;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.transaction.TransactionCommand.PauseCommits;
import io.ottla.storage.log.LogTransactions.TransactionRange;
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
  ServiceResult<Done> begin() {
    return reports(_ -> true).then(this::pauseAndDrain);
  }

  private ServiceResult<Done> pauseAndDrain(List<TransactionReport> reports) {
    if (reports.stream().noneMatch(TransactionReport::isUsed)) {
      return ServiceResult.ok(Done.DONE);
    }
    for (DataGroup group : cluster.dataGroups()) {
      paused.add(group);
      if (!group.submit(new PauseCommits(LONGEST.toMillis())).equals(CommandResult.DONE)) {
        return notNow();
      }
    }
    return reports(report -> report.outboxBytes() == 0).map(_ -> Done.DONE);
  }

  /**
   * Returns the open transactions of each partition, after the cut is made. Refuses if some commit
   * may have passed meanwhile.
   */
  ServiceResult<Map<PartitionId, List<TransactionRange>>> undecided() {
    return reports(_ -> true).then(this::openRanges);
  }

  private ServiceResult<Map<PartitionId, List<TransactionRange>>> openRanges(
      List<TransactionReport> reports) {
    Map<PartitionId, List<TransactionRange>> open = new HashMap<>();
    for (TransactionReport report : reports) {
      for (var producer : report.firstWrites().entrySet()) {
        for (var write : producer.getValue()) {
          var partition = new PartitionId(write.topicId(), write.partition());
          var range =
              new TransactionRange(producer.getKey(), write.offset(), TransactionRange.OPEN);
          open.computeIfAbsent(partition, _ -> new ArrayList<>()).add(range);
        }
      }
    }
    boolean hasHeld =
        paused.size() == reports.size() && System.nanoTime() - startNanos < LONGEST.toNanos() / 2;
    return hasHeld || reports.stream().noneMatch(TransactionReport::isUsed)
        ? ServiceResult.ok(open)
        : notNow();
  }

  private ServiceResult<List<TransactionReport>> reports(Predicate<TransactionReport> isAwaited) {
    List<TransactionReport> reports = new ArrayList<>();
    return LeaderRetry.call(
        cluster,
        () -> {
          while (cluster.transactionsEnabled() && reports.size() < cluster.dataGroups().size()) {
            Optional<TransactionReport> report =
                cluster.dataGroup(reports.size() + 1).queryLeader(new ReportTransactions(true));
            if (report.filter(isAwaited).isEmpty()) {
              return report.isEmpty()
                  ? ServiceResult.rejected(
                      CoordinatorErrors.noLeader("data group " + (reports.size() + 1)))
                  : notNow();
            }
            reports.add(report.get());
          }
          return ServiceResult.ok(reports);
        });
  }

  private static <T> ServiceResult<T> notNow() {
    return ServiceResult.rejected(
        ServiceError.of(
                ErrorCode.NO_LEADER, "the cluster's transactions did not come to rest in time")
            .retrySoon());
  }

  @Override
  public void close() {
    for (DataGroup group : paused) {
      var _ = group.accumulator().submit(List.of(OfTransaction.of(new PauseCommits(0))));
    }
  }
}
