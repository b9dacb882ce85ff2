package io.ottla.service.transaction;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.platform.concurrent.RecurringTask;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.service.produce.AllocateProducerId;
import io.ottla.state.datagroup.DataGroupTransactions;
import io.ottla.state.datagroup.LeaderReplica;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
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

  /**
   * The clusters that have been checked for orphaned transactions since they were opened. Confined
   * to the timer thread.
   */
  private final Set<ServingCluster> checkedForOrphans = new HashSet<>();

  private record CoordinatorKey(ServingCluster cluster, int group) {}

  public TransactionCoordinators(TopicResolver resolver, AllocateProducerId producerIds) {
    this.resolver = resolver;
    this.producerIds = producerIds;
    this.timer =
        new RecurringTask("transactions", TICK_INTERVAL, resolver.idleTracker(), this::tick);
  }

  /**
   * Starts the timer that resends outbox entries and aborts timed-out and orphaned transactions.
   */
  public void start() {
    timer.start(Thread.ofVirtual());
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

  private void tick() {
    coordinators.keySet().removeIf(key -> !resolver.clusters().contains(key.cluster()));
    checkedForOrphans.retainAll(resolver.clusters());
    for (ServingCluster cluster : resolver.clusters()) {
      if (!checkedForOrphans.contains(cluster)
          && new OrphanedTransactions(cluster, this).abortAll()) {
        checkedForOrphans.add(cluster);
      }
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

  @Override
  public void close() {
    timer.close();
  }
}
