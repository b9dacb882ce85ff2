package io.ottla.service.admin.backup;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderQuery.ReportTransactions;
import io.ottla.cluster.api.LeaderQuery.TransactionReport;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.restore.ReplayedCluster;
import io.ottla.cluster.runtime.Cluster;
import io.ottla.platform.result.ErrorCode;
import io.ottla.service.admin.backup.RestorePlan.TopicCopy;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.transaction.EventLoss;
import io.ottla.state.transaction.TransactionCommand;
import io.ottla.state.transaction.TransactionCommand.ApplyStep;
import io.ottla.state.transaction.TransactionCommand.RecordLosses;
import io.ottla.state.transaction.TransactionStep.ForceAbort;
import io.ottla.state.transaction.TransactionalId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Tells the transaction coordinators what a restore of topics does not bring back. They keep their
 * state, while event ids and sequences are restored or discarded with their partitions. Not
 * thread-safe.
 *
 * <p>Invariant: once a restored topic is visible, no transaction is acknowledged whose events it
 * lacks.
 */
record TransactionLosses(Cluster cluster, ReplayedCluster backup, RestorePlan plan) {
  /** Blocks until all coordinators know the losses. Must precede the publication of the topics. */
  void announce() {
    abortOpenTransactions();
    List<String> names = plan.topics().stream().map(copy -> copy.target().name()).toList();
    for (DataGroup group : cluster.dataGroups()) {
      List<EventLoss> losses =
          plan.topics().stream().flatMap(copy -> lossesOf(copy, group.number()).stream()).toList();
      if (!losses.isEmpty()) {
        submit(group, new RecordLosses(names, losses));
      }
    }
  }

  private List<EventLoss> lossesOf(TopicCopy copy, int coordinator) {
    String sourceName = copy.source().name();
    String name = copy.target().name();
    List<EventLoss> losses = new ArrayList<>();
    if (name.equals(sourceName) && isOwnHistory()) {
      losses.addAll(backup.commitHistory(groupInBackup(coordinator)).lossesAfterRestoreOf(name));
      if (backup.summary().lost().stream().anyMatch(range -> range.topic().equals(name))) {
        losses.add(EventLoss.possibleIn(name));
      }
      return losses;
    }
    if (cluster.view().deletedTopic(name).isPresent()) {
      losses.add(EventLoss.possibleIn(name));
    }
    if (isDeleted(copy) && cluster.view().deletedTopic(sourceName).isPresent()) {
      losses.add(EventLoss.possibleIn(sourceName));
    }
    return losses;
  }

  private boolean isDeleted(TopicCopy copy) {
    return cluster.view().topic(copy.source().id()).isEmpty();
  }

  /** Returns whether the commit numbers in the backup are those of this cluster. */
  private boolean isOwnHistory() {
    ClusterIdentity source = backup.view().identity().orElseThrow();
    return source.backupId().equals(cluster.identity().backupId())
        && cluster.identity().descendsFrom(source);
  }

  /** A group that a later split has created continues the commit numbers of its parent. */
  private int groupInBackup(int group) {
    int countInBackup = backup.view().identity().orElseThrow().dataGroupCount();
    return 1 + (group - 1) % countInBackup;
  }

  /** Aborts the Kafka transactions that wrote to a deleted topic, whose copy lacks those writes. */
  private void abortOpenTransactions() {
    Set<UUID> deletedIds =
        plan.topics().stream()
            .filter(this::isDeleted)
            .map(copy -> copy.source().id())
            .collect(Collectors.toSet());
    Set<Long> writers = new HashSet<>();
    for (DataGroup group : cluster.dataGroups()) {
      for (var entry : report(group).firstWrites().entrySet()) {
        if (entry.getValue().stream().anyMatch(write -> deletedIds.contains(write.topicId()))) {
          writers.add(entry.getKey());
        }
      }
    }
    for (DataGroup group : writers.isEmpty() ? List.<DataGroup>of() : cluster.dataGroups()) {
      for (TransactionalId id : report(group).coordinatedIds()) {
        if (writers.contains(id.producer().producerId())) {
          var abort = new ForceAbort(id.transactionNumber(), false);
          submit(group, new ApplyStep(id.name(), abort, OptionalLong.empty()));
        }
      }
    }
  }

  private TransactionReport report(DataGroup group) {
    var query = new ReportTransactions(/* needsReadBarrier= */ true);
    return LeaderRetry.call(cluster, () -> group.queryLeader(query));
  }

  private void submit(DataGroup group, TransactionCommand command) {
    LeaderRetry.run(cluster, () -> trySubmit(group, command));
  }

  private static void trySubmit(DataGroup group, TransactionCommand command) {
    CommandResult result = group.submit(command);
    if (!(result instanceof CommandResult.Done)
        && !(result instanceof CommandResult.TransactionOutcome)) {
      throw DataGroup.commandFailed(
              ErrorCode.NO_LEADER, "data group " + group.number() + " is unavailable", result)
          .exception();
    }
  }
}
