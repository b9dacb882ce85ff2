package io.ottla.broker.transact;

import io.ottla.broker.coordinate.GroupCoordinators;
import io.ottla.broker.produce.AllocateProducerId;
import io.ottla.broker.serve.DataGroup;
import io.ottla.broker.serve.ServingCluster;
import io.ottla.broker.serve.TopicDirectory;
import io.ottla.broker.store.LedReplica;
import io.ottla.broker.store.StoreTransactions;
import io.ottla.loop.RecurringTask;
import io.ottla.replication.group.ReplicationGroup.Leadership;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The homes of transactions in this process, one for each data group, and their timer. Thread-safe.
 */
public final class TransactionHomes implements AutoCloseable {
  private static final Duration TICK = Duration.ofMillis(250);

  private final TopicDirectory directory;
  private final AllocateProducerId producerIds;
  private final TransactionCounts counts = new TransactionCounts();
  private final Map<HomeKey, TransactionHome> homes = new ConcurrentHashMap<>();
  private final RecurringTask timer;

  /** The clusters that were searched for orphans since they were opened. Only the timer uses it. */
  private final Set<ServingCluster> searched = new HashSet<>();

  private record HomeKey(ServingCluster cluster, int group) {}

  public TransactionHomes(TopicDirectory directory, AllocateProducerId producerIds) {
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

  TransactionHome of(ServingCluster cluster, DataGroup group) {
    return homes.computeIfAbsent(
        new HomeKey(cluster, group.number()),
        _ -> new TransactionHome(cluster, group, producerIds, counts));
  }

  /**
   * Returns the home of a name. It is that of a consumer group with this name, so no split changes
   * it.
   */
  TransactionHome of(ServingCluster cluster, String name) {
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
        StoreTransactions state = group.ledHere().map(LedReplica::transactions).orElse(null);
        if (state != null
            && state.isUsed()
            && of(cluster, group).tick(state, group.leader().map(Leadership::term).orElse(0L))) {
          directory.activity().note();
        }
      }
    }
  }

  @Override
  public void close() {
    timer.close();
  }
}
