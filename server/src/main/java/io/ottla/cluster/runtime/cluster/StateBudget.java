package io.ottla.cluster.runtime.cluster;

import io.ottla.cluster.api.FeatureLevel;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.platform.memory.MemoryBudget;
import io.ottla.platform.memory.ProcessMemory;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.limit.StateUsage;
import io.ottla.state.metadata.IncomingWebhook;
import io.ottla.state.metadata.MetadataUsage;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Divides this process's {@link MemoryBudget} among its clusters, replicas and kinds of state. The
 * result is only a proposal: requests are checked against the replicated {@link StateLimits}, which
 * are the lowest that any of a cluster's nodes proposes. Thread-safe.
 */
public final class StateBudget {
  /** The maximum size of one kind in one data group, because every checkpoint writes all of it. */
  private static final long MAX_KIND_BYTES = 128L << 20;

  /** The smallest outbox in which one owner's share holds the largest transaction. */
  private static final long MIN_OUTBOX_BYTES = 4352 * 1024;

  private static final int OUTBOX_PERCENT = 7;
  private static final int SEGMENTS_PERCENT = 10;
  private static final int PARTITIONS_PER_QUEUE = 3;

  /** Queues borrow in steps, so that the limits rarely change. */
  private static final int LOAN_STEPS = 4;

  /** The sum of the percentages of the kinds from which queues borrow. */
  private static final int LENDING_PERCENT = 81;

  private final MemoryBudget budget;
  private final Set<Cluster> clusters = ConcurrentHashMap.newKeySet();

  /**
   * What a process hosts.
   *
   * @param dataGroups the number of data groups with at least one local replica
   * @param replicas the number of local replicas of those groups
   */
  record Load(int clusters, int dataGroups, int replicas) {
    Load plusCluster(int localGroups, int replicasPerGroup) {
      return new Load(
          clusters + 1, dataGroups + localGroups, replicas + localGroups * replicasPerGroup);
    }
  }

  public StateBudget(MemoryBudget budget) {
    this.budget = budget;
  }

  void add(Cluster cluster) {
    clusters.add(cluster);
    clusters.forEach(Cluster::wakeTasks);
  }

  void remove(Cluster cluster) {
    clusters.remove(cluster);
    clusters.forEach(Cluster::wakeTasks);
  }

  /** Returns the limits that this process has memory for, in a cluster of the given size. */
  StateLimits limitsFor(int dataGroupCount) {
    return limitsFor(dataGroupCount, load());
  }

  /** Returns the limits that this process would have memory for under the given load. */
  StateLimits limitsFor(int dataGroupCount, Load load) {
    return limitsFor(dataGroupCount, load, queuePartitionReplicas());
  }

  /**
   * Returns the limits while queues consume this many local partition replicas. If they borrow for
   * that, a kind that is above its lowered limit keeps its state, and stops growing.
   */
  StateLimits limitsFor(int dataGroupCount, Load load, long queuePartitionReplicas) {
    int clusterCount = Math.max(1, load.clusters());
    int replicas = Math.max(1, load.replicas());
    int groups = Math.max(1, load.dataGroups());
    long stateBytes = budget.stateBytesFor(load.dataGroups());
    // The local replicas of a group share one copy of its outbox entries.
    long outboxBytes = Math.max(MIN_OUTBOX_BYTES, stateBytes / groups / 100 * OUTBOX_PERCENT);
    // Outboxes of the minimum size reduce the other limits, but by no more than about half.
    long otherBytes = Math.max(stateBytes - groups * outboxBytes, stateBytes / 2);
    long segmentBytes = otherBytes / replicas / 100 * SEGMENTS_PERCENT;
    long percentBytes = (otherBytes / replicas - segmentBytes) / (100 - OUTBOX_PERCENT);
    long loan = budget.queueLoanReplicas(load.dataGroups());
    long queuePartitions = (budget.queuePartitionReplicas() + loan) * dataGroupCount / replicas;
    long lenderBytes =
        percentBytes - borrowedBytes(queuePartitionReplicas, loan) / replicas / LENDING_PERCENT;
    Map<StateKind, Long> limits = new EnumMap<>(StateKind.class);
    for (StateKind kind : StateKind.values()) {
      long limit =
          switch (kind) {
            case PARTITIONS -> (long) budget.partitionReplicas() * dataGroupCount / replicas;
            case PRODUCERS -> budget.producers() / clusterCount;
            case CONSUMERS -> budget.consumers() / clusterCount;
            case QUEUES -> queuePartitions / PARTITIONS_PER_QUEUE;
            case QUEUE_PARTITIONS -> queuePartitions;
            case INCOMING_WEBHOOKS ->
                Math.min(budget.incomingWebhooks() / clusterCount, IncomingWebhook.MAX_PER_CLUSTER);
            case SCHEDULES -> budget.scheduleBytes() / clusterCount;
            case SCHEMAS -> budget.schemaBytes() / clusterCount;
            case ERASURES -> budget.erasureBytes() / clusterCount;
            case SEGMENTS -> segmentBytes;
            // With the outbox, the percentages of the rest add up to 100.
            case HTTP_PRODUCER_STATE -> 13 * lenderBytes;
            case KAFKA_PRODUCER_STATE -> 8 * lenderBytes;
            case EVENT_IDS -> 12 * lenderBytes;
            case CONSUMER_GROUPS -> 12 * lenderBytes;
            case QUEUE_STATE -> 8 * percentBytes;
            case SCHEDULED_EVENTS -> 19 * lenderBytes;
            case TRANSACTIONAL_IDS -> 5 * lenderBytes;
            case TRANSACTION_FENCES -> lenderBytes;
            case OPEN_TRANSACTIONS -> 2 * lenderBytes;
            case PENDING_OFFSETS -> 3 * lenderBytes;
            case TRANSACTION_OUTBOX -> outboxBytes;
            case IDEMPOTENCY_KEYS -> 6 * lenderBytes;
            case WEBHOOK_ATTEMPTS -> 4 * percentBytes;
          };
      limits.put(
          kind, kind.unit() == StateKind.Unit.BYTES ? Math.min(limit, MAX_KIND_BYTES) : limit);
    }
    return new StateLimits(limits);
  }

  private long borrowedBytes(long queuePartitionReplicas, long loan) {
    long step = Math.max(1, Math.ceilDiv(loan, LOAN_STEPS));
    long excess = Math.max(0, queuePartitionReplicas - budget.queuePartitionReplicas());
    return Math.min(Math.ceilDiv(excess, step) * step, loan)
        * MemoryBudget.QUEUE_PARTITION_REPLICA_BYTES;
  }

  private long queuePartitionReplicas() {
    long replicas = 0;
    for (Cluster cluster : clusters) {
      long partitions =
          Math.max(
              MetadataUsage.used(StateKind.QUEUE_PARTITIONS, cluster.view()),
              MetadataUsage.used(StateKind.QUEUES, cluster.view()) * PARTITIONS_PER_QUEUE);
      long local = (long) cluster.localDataGroupCount() * cluster.mode().localReplicasPerGroup();
      replicas += partitions * local / Math.max(1, cluster.dataGroups().size());
    }
    return replicas;
  }

  /**
   * Adapts limits to a feature level. From level 2 on, event ids and transaction keys are on disk,
   * and most of their memory goes to delayed events. The limit on ids stays for the remaining ones.
   */
  static StateLimits atLevel(int featureLevel, StateLimits limits) {
    if (featureLevel < FeatureLevel.V2_0) {
      return limits;
    }
    long keyBytes = limits.of(StateKind.IDEMPOTENCY_KEYS) / 2;
    long scheduledBytes =
        limits.of(StateKind.SCHEDULED_EVENTS) + limits.of(StateKind.EVENT_IDS) + keyBytes;
    return limits
        .with(StateKind.IDEMPOTENCY_KEYS, keyBytes)
        .with(StateKind.SCHEDULED_EVENTS, Math.min(scheduledBytes, MAX_KIND_BYTES));
  }

  /**
   * Combines the proposals of the nodes that host a cluster's brokers. While a node is unreachable,
   * the limits can only decrease, because that node may have the smallest heap.
   *
   * @param proposals one for each node; empty if the node is unreachable
   */
  static StateLimits combine(StateLimits current, List<Optional<StateLimits>> proposals) {
    return proposals.stream()
        .map(proposal -> proposal.orElse(current))
        .reduce(StateLimits::min)
        .orElse(current);
  }

  /** Returns the limits that another cluster would have in a single-node deployment. */
  public StateLimits limitsOfNewCluster(int brokerCount) {
    return limitsFor(
        brokerCount, load().plusCluster(brokerCount, ClusterLayout.replicationFactor(brokerCount)));
  }

  /** Returns the part of the memory for the state of data groups that no local replica uses now. */
  public long freeStateBytes() {
    long usedBytes =
        clusters.stream()
            .flatMap(cluster -> cluster.localStateMachines().stream())
            .mapToLong(replica -> StateUsage.bytesPerReplica(replica.usage()))
            .sum();
    return Math.max(0, budget.stateBytesFor(load().dataGroups()) - usedBytes);
  }

  private Load load() {
    Load load = new Load(0, 0, 0);
    for (Cluster cluster : clusters) {
      load =
          load.plusCluster(cluster.localDataGroupCount(), cluster.mode().localReplicasPerGroup());
    }
    return load;
  }

  /**
   * Checks that this process has memory for the data groups in its directories. On a node of a
   * multi-node deployment, a broker has the replicas of three, and so counts three times.
   */
  public void checkExistingClusters(int dataGroups) throws IOException {
    if (dataGroups > budget.maxBrokers()) {
      throw new IOException(
          "this process has memory for %d brokers, but its clusters need it for %d: start it with --memory %dMiB or more"
              .formatted(budget.maxBrokers(), dataGroups, ProcessMemory.mibForBrokers(dataGroups)));
    }
  }

  /**
   * Checks that a single-node deployment has memory for another cluster. A new cluster lowers the
   * limits of the existing ones, whose state must still fit.
   */
  public void checkNewCluster(int brokerCount) {
    Load load = load().plusCluster(brokerCount, ClusterLayout.replicationFactor(brokerCount));
    if (load.dataGroups() > budget.maxBrokers()) {
      throw new ServiceException(
          ErrorCode.TOO_MANY_CLUSTERS,
          "this process has memory for %d brokers; with this cluster there would be %d"
              .formatted(budget.maxBrokers(), load.dataGroups()));
    }
    Optional<String> exceeded = describeExceededLimit(load, localUsage());
    if (exceeded.isPresent()) {
      throw new ServiceException(ErrorCode.TOO_MANY_CLUSTERS, exceeded.get());
    }
  }

  /**
   * Returns how many brokers a node of a multi-node deployment can host before a limit falls below
   * the existing state. Assumes that each further broker belongs to another cluster.
   *
   * @param maxBrokers the number of brokers that the node could host without any state
   */
  public int maxBrokersForState(int maxBrokers) {
    Load load = load();
    Map<Cluster, List<StateUsage>> usage = localUsage();
    for (int brokers = load.dataGroups() / ClusterLayout.CELL_BROKERS;
        brokers < maxBrokers;
        brokers++) {
      load = load.plusCluster(ClusterLayout.CELL_BROKERS, 1);
      if (describeExceededLimit(load, usage).isPresent()) {
        return brokers;
      }
    }
    return maxBrokers;
  }

  /** Describes the first limit that the load would lower below the existing state, if any. */
  private Optional<String> describeExceededLimit(
      Load load, Map<Cluster, List<StateUsage>> usageByCluster) {
    for (Cluster cluster : usageByCluster.keySet()) {
      StateLimits lowered =
          atLevel(cluster.featureLevel(), limitsFor(cluster.dataGroups().size(), load));
      for (StateUsage usage : usageByCluster.get(cluster)) {
        long limit = lowered.of(usage.kind());
        if (!usage.kind().evicts() && limit < usage.limit() && limit < usage.used()) {
          return Optional.of(
              ("another cluster would lower the limit on %s in cluster %s to %d, but %d are"
                      + " in use; raise the server's --memory")
                  .formatted(usage.kind().publicName(), cluster.name(), limit, usage.used()));
        }
      }
    }
    return Optional.empty();
  }

  private Map<Cluster, List<StateUsage>> localUsage() {
    Map<Cluster, List<StateUsage>> byCluster = new HashMap<>();
    for (Cluster cluster : clusters) {
      List<StateUsage> usage = new ArrayList<>(MetadataUsage.of(cluster.view()));
      cluster.localStateMachines().forEach(replica -> usage.addAll(replica.usage()));
      byCluster.put(cluster, usage);
    }
    return byCluster;
  }
}
