package io.ottla.service.transaction;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicDirectory;
import io.ottla.platform.concurrent.RecurringTask;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.service.produce.AllocateProducerId;
import io.ottla.state.partition.DataGroupTransactions;
import io.ottla.state.partition.LeaderReplica;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The homes of transactions in this process, one for each data group, and their timer. Thread-safe.
 */
public final class TransactionCoordinators implements AutoCloseable {
  private static final Duration TICK = Duration.ofMillis(250);

  private final TopicDirectory directory;
  private final AllocateProducerId producerIds;
  private final TransactionCounts counts = new TransactionCounts();
  private final Map<HomeKey, TransactionCoordinator> homes = new ConcurrentHashMap<>();
  private final RecurringTask timer;

  /** The clusters that were searched for orphans since they were opened. Only the timer uses it. */
  private final Set<ServingCluster> searched = new HashSet<>();

  private record HomeKey(ServingCluster cluster, int group) {}

  public TransactionCoordinators(TopicDirectory directory, AllocateProducerId producerIds) {
    this.directory = directory;
    this.producerIds = producerIds;
    this.timer = new RecurringTask("transactions", TICK, directory.activity(), this::tick);
  }

  public void start() {
    timer.start(Thread.ofVirtual());
  }

  public TransactionCounts counts() {
    return counts;
  }

  TransactionCoordinator of(ServingCluster cluster, DataGroup group) {
    return homes.computeIfAbsent(
        new HomeKey(cluster, group.number()),
        _ -> new TransactionCoordinator(cluster, group, producerIds, counts));
  }

  /**
   * Returns the home of a name. It is that of a consumer group with this name, so no split changes
   * it.
   */
  TransactionCoordinator of(ServingCluster cluster, String name) {
    return of(cluster, GroupCoordinators.dataGroupOf(cluster, name));
  }

  private void tick() {
    homes.keySet().removeIf(key -> !directory.clusters().contains(key.cluster()));
    searched.retainAll(directory.clusters());
    for (ServingCluster cluster : directory.clusters()) {
      if (!searched.contains(cluster) && new OrphanedTransactions(cluster, this).abortAll()) {
        searched.add(cluster);
      }
      for (DataGroup group : cluster.dataGroups()) {
        DataGroupTransactions state =
            group.localLeader().map(LeaderReplica::transactions).orElse(null);
        if (state != null
            && state.isUsed()
            && of(cluster, group).tick(state, group.leader().map(Leadership::term).orElse(0L))) {
          directory.activity().markActive();
        }
      }
    }
  }

  @Override
  public void close() {
    timer.close();
  }
}
