package io.ottla.service.transaction;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderQuery.ReportTransactions;
import io.ottla.cluster.api.LeaderQuery.TransactionReport;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.platform.concurrent.RecurringTask;
import io.ottla.platform.result.ErrorCode;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.service.produce.AllocateProducerId;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.datagroup.DataGroupTransactions;
import io.ottla.state.datagroup.LeaderReplica;
import io.ottla.state.transaction.TransactionCommand;
import io.ottla.state.transaction.TransactionCommand.ApplyStep;
import io.ottla.state.transaction.TransactionStep.ForceAbort;
import io.ottla.state.transaction.TransactionalId;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Holds this process's transaction coordinators, one per data group, and runs their timer.
 * Thread-safe.
 */
public final class TransactionCoordinators implements AutoCloseable {
  private static final Duration TICK_INTERVAL = Duration.ofMillis(250);

  private final TopicResolver resolver;
  private final AllocateProducerId producerIds;
  private final TransactionCounts counts = new TransactionCounts();
  private final Map<CoordinatorKey, TransactionCoordinator> coordinators =
      new ConcurrentHashMap<>();
  private final VerifiedProducers verifiedProducers = new VerifiedProducers();
  private final RecurringTask timer;

  /** Separate from the timer, because it waits for the outbox entries that the timer sends. */
  private final RecurringTask orphanTask;

  /**
   * The {@link ServingCluster#historyId} with which each cluster was last checked for orphaned
   * transactions. Confined to the thread of {@code orphanTask}.
   */
  private final Map<ServingCluster, UUID> checkedHistories = new HashMap<>();

  private record CoordinatorKey(ServingCluster cluster, int group) {}

  public TransactionCoordinators(TopicResolver resolver, AllocateProducerId producerIds) {
    this.resolver = resolver;
    this.producerIds = producerIds;
    this.timer =
        new RecurringTask("transactions", TICK_INTERVAL, resolver.idleTracker(), this::tick);
    this.orphanTask =
        new RecurringTask(
            "orphaned-transactions", TICK_INTERVAL, resolver.idleTracker(), this::abortOrphans);
  }

  /** Starts the tasks that resend outbox entries and abort timed-out and orphaned transactions. */
  public void start() {
    timer.start(Thread.ofVirtual());
    orphanTask.start(Thread.ofVirtual());
  }

  public TransactionCounts counts() {
    return counts;
  }

  VerifiedProducers verifiedProducers() {
    return verifiedProducers;
  }

  TransactionCoordinator coordinatorFor(ServingCluster cluster, DataGroup group) {
    return coordinators.computeIfAbsent(
        new CoordinatorKey(cluster, group.number()),
        _ -> new TransactionCoordinator(cluster, group, producerIds, counts));
  }

  /**
   * Returns the coordinator for a name, such as a transactional id. Names map to data groups in the
   * same way as consumer group names, so the mapping is stable across splits.
   */
  TransactionCoordinator coordinatorFor(ServingCluster cluster, String name) {
    return coordinatorFor(cluster, GroupCoordinators.dataGroupOf(cluster, name));
  }

  /** Makes a local leader send its outbox now, instead of at the next tick. Does not block. */
  public void startDelivery(ServingCluster cluster, DataGroup group) {
    coordinatorFor(cluster, group).deliverOutbox(List.of(), System.nanoTime());
  }

  /**
   * Aborts the open Kafka transactions that have written to any of these topics, and fences their
   * producers. Blocks for the leaders, which may be on other nodes.
   */
  public static void abortWritersOf(ServingCluster cluster, Set<UUID> topicIds) {
    Set<Long> writers = new HashSet<>();
    for (DataGroup group : cluster.dataGroups()) {
      for (var entry : report(cluster, group).firstWrites().entrySet()) {
        if (entry.getValue().stream().anyMatch(write -> topicIds.contains(write.topicId()))) {
          writers.add(entry.getKey());
        }
      }
    }
    if (writers.isEmpty()) {
      return;
    }
    for (DataGroup group : cluster.dataGroups()) {
      for (TransactionalId id : report(cluster, group).coordinatedIds()) {
        if (writers.contains(id.producer().producerId())) {
          var abort = new ForceAbort(id.transactionNumber(), false);
          submit(cluster, group, new ApplyStep(id.name(), abort, OptionalLong.empty()));
        }
      }
    }
  }

  private static TransactionReport report(ServingCluster cluster, DataGroup group) {
    var query = new ReportTransactions(/* needsReadBarrier= */ true);
    return LeaderRetry.call(cluster, () -> group.queryLeader(query));
  }

  /** Blocks until a coordinator on any node has applied a command, which must be idempotent. */
  public static void submit(ServingCluster cluster, DataGroup group, TransactionCommand command) {
    LeaderRetry.run(
        cluster,
        () -> {
          CommandResult result = group.submit(command);
          if (!(result instanceof CommandResult.Done)
              && !(result instanceof CommandResult.TransactionOutcome)) {
            throw DataGroup.commandFailed(
                    ErrorCode.NO_LEADER, "data group " + group.number() + " is unavailable", result)
                .exception();
          }
        });
  }

  private void tick() {
    coordinators.keySet().removeIf(key -> !resolver.clusters().contains(key.cluster()));
    for (ServingCluster cluster : resolver.clusters()) {
      for (DataGroup group : cluster.dataGroups()) {
        DataGroupTransactions state =
            group.localLeader().map(LeaderReplica::transactions).orElse(null);
        if (state != null
            && state.isUsed()
            && coordinatorFor(cluster, group)
                .tick(state, group.leader().map(Leadership::term).orElse(0L))) {
          resolver.idleTracker().markActive();
        }
      }
    }
  }

  /** Checks each cluster once after a recovery, which any start of a single server may follow. */
  private void abortOrphans() {
    checkedHistories.keySet().retainAll(resolver.clusters());
    for (ServingCluster cluster : resolver.clusters()) {
      UUID historyId = cluster.historyId();
      boolean mayHaveOrphans = !cluster.isMultiNode() || !historyId.equals(cluster.id());
      if (mayHaveOrphans
          && !historyId.equals(checkedHistories.get(cluster))
          && new OrphanedTransactions(cluster).abortAll()) {
        checkedHistories.put(cluster, historyId);
      }
    }
  }

  @Override
  public void close() {
    orphanTask.close();
    timer.close();
  }
}
