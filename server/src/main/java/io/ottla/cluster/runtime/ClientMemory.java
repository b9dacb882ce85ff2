package io.ottla.cluster.runtime;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.platform.memory.MemoryBudget;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.state.group.decision.GroupMemoryLimit;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.MetadataResult;
import io.ottla.state.metadata.Topic;
import io.ottla.state.producer.ProducerMemory;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Tracks and limits the memory that the clusters of this process use on behalf of clients.
 * Thread-safe.
 *
 * <p>A registration is checked against the current metadata before it is submitted, so concurrent
 * registrations may together exceed the limit. Partitions of in-flight topic creations and
 * alterations are accounted for.
 */
final class ClientMemory implements GroupMemoryLimit {
  private static final int RETRY_AFTER_SECONDS = 60;

  /** The default replication factor, used where the cluster is not known. */
  private static final int ASSUMED_REPLICATION_FACTOR = 3;

  private final MemoryBudget budget;
  private final ProducerMemory producerMemory;
  private final Set<ServingCluster> clusters = ConcurrentHashMap.newKeySet();

  /** The partition replicas that in-flight topic creations and alterations will add. */
  private final AtomicLong pendingReplicas = new AtomicLong();

  /** Bytes per replica of consumer group changes that are accepted but not yet applied. */
  private final AtomicLong pendingGroupBytes = new AtomicLong();

  ClientMemory(MemoryBudget budget) {
    this.budget = budget;
    this.producerMemory = new ProducerMemory(() -> budget.producerBytesFor(brokerCount()));
  }

  /** Returns the memory accounting for the producer state of all partitions. */
  ProducerMemory producerMemory() {
    return producerMemory;
  }

  /** Includes a cluster in the accounting. */
  void add(ServingCluster cluster) {
    clusters.add(cluster);
  }

  /** Excludes a cluster from the accounting. */
  void remove(ServingCluster cluster) {
    clusters.remove(cluster);
  }

  /** Returns an error if there is not enough memory for this many additional brokers. */
  Optional<ServiceError> checkBrokerCapacity(int additional) {
    int total = brokerCount() + additional;
    if (total > budget.maxBrokers()) {
      return Optional.of(
          ServiceError.of(
              ErrorCode.TOO_MANY_CLUSTERS,
              "this process has memory for %d brokers; with this cluster there would be %d"
                  .formatted(budget.maxBrokers(), total)));
    }
    return producerMemory.isFullWith(budget.producerBytesFor(total))
        ? Optional.of(
            ServiceError.of(
                ErrorCode.TOO_MANY_CLUSTERS,
                "the producer state of existing partitions leaves no memory for %d more brokers"
                    .formatted(additional)))
        : Optional.empty();
  }

  /** Submits the command, unless there is no memory for the objects that it creates. */
  ServiceResult<MetadataResult> submit(
      ServingCluster cluster,
      MetadataCommand command,
      Supplier<ServiceResult<MetadataResult>> submit) {
    AddedPartitions added = AddedPartitions.of(cluster, command);
    long replicas = replicasOf(cluster, added.partitions());
    long pending = pendingReplicas.addAndGet(replicas);
    try {
      Optional<ServiceError> error =
          replicas > 0 ? checkAddedPartitions(cluster, added, pending) : checkRegistration(command);
      return error.isPresent() ? ServiceResult.rejected(error.get()) : submit.get();
    } finally {
      pendingReplicas.addAndGet(-replicas);
    }
  }

  /** The number of partitions that a command adds to a topic; zero for most commands. */
  private record AddedPartitions(String topic, long partitions) {
    static AddedPartitions of(ServingCluster cluster, MetadataCommand command) {
      return switch (command) {
        case MetadataCommand.CreateTopic create ->
            new AddedPartitions(create.name(), create.partitions());
        case MetadataCommand.AlterTopic alter ->
            cluster
                .view()
                .topic(alter.id())
                .map(
                    t ->
                        new AddedPartitions(
                            t.name(), Math.max(0, alter.partitions() - t.partitions())))
                .orElse(new AddedPartitions("", 0));
        default -> new AddedPartitions("", 0);
      };
    }
  }

  /** Returns an error if there is not enough memory for this many additional partitions. */
  Optional<ServiceError> checkPartitionCapacity(ServingCluster cluster, int additional) {
    return checkReplicaCapacity(pendingReplicas.get() + replicasOf(cluster, additional));
  }

  private Optional<ServiceError> checkReplicaCapacity(long additional) {
    return replicaCount() + additional > budget.partitionReplicas()
        ? Optional.of(
            capacityError(
                ErrorCode.TOO_MANY_PARTITIONS,
                ("this process has memory for %d partition replicas; delete a topic to free"
                        + " capacity")
                    .formatted(budget.partitionReplicas())))
        : Optional.empty();
  }

  private Optional<ServiceError> checkAddedPartitions(
      ServingCluster cluster, AddedPartitions added, long pending) {
    Optional<ServiceError> error = checkReplicaCapacity(pending);
    if (error.isPresent()) {
      return error;
    }
    long subscribedGroups = countSubscribedGroups(cluster, added.topic());
    return subscribedGroups == 0
            || hasCapacityFor(
                subscribedGroups * added.partitions() * GroupMemoryLimit.PARTITION_BYTES)
        ? Optional.empty()
        : Optional.of(
            capacityError(
                ErrorCode.TOO_MANY_PARTITIONS,
                ("not enough memory for this many partitions in the %d groups subscribed to topic"
                        + " %s")
                    .formatted(subscribedGroups, added.topic())));
  }

  private static long countSubscribedGroups(ServingCluster cluster, String topic) {
    return cluster.dataGroups().stream()
        .flatMap(group -> group.localLeader().stream())
        .flatMap(leader -> leader.groups().groups().stream())
        .filter(
            group ->
                group.members().values().stream()
                    .anyMatch(member -> member.subscription().topics().contains(topic)))
        .count();
  }

  private Optional<ServiceError> checkRegistration(MetadataCommand command) {
    return switch (command) {
      case MetadataCommand.RegisterProducer _ when producerCount() >= budget.producers() ->
          Optional.of(
              capacityError(
                      ErrorCode.TOO_MANY_PRODUCERS,
                      "this process has memory for %d producers".formatted(budget.producers()))
                  .notAppended());
      case MetadataCommand.RegisterConsumer _ when consumerCount() >= budget.consumers() ->
          Optional.of(
              capacityError(
                  ErrorCode.TOO_MANY_CONSUMERS,
                  "this process has memory for %d consumers; delete one to free capacity"
                      .formatted(budget.consumers())));
      default -> Optional.empty();
    };
  }

  @Override
  public boolean hasCapacityFor(long bytes) {
    return groupBytes() + ASSUMED_REPLICATION_FACTOR * (pendingGroupBytes.get() + bytes)
        <= budget.groupBytes();
  }

  @Override
  public void addPendingBytes(long bytes) {
    pendingGroupBytes.addAndGet(bytes);
  }

  /**
   * Returns the memory used by all consumer groups, assuming that each replica uses as much as its
   * leader.
   */
  private long groupBytes() {
    long totalBytes = 0;
    for (ServingCluster cluster : clusters) {
      for (DataGroup group : cluster.dataGroups()) {
        long bytesPerReplica =
            group.localLeader().map(leader -> leader.groups().heapBytes()).orElse(0L);
        totalBytes += bytesPerReplica * replicationFactor(cluster);
      }
    }
    return totalBytes;
  }

  private static ServiceError capacityError(ErrorCode code, String detail) {
    return ServiceError.of(code, detail).retryAfterSeconds(RETRY_AFTER_SECONDS);
  }

  /**
   * Returns whether more than half of the allowed producers are registered. Unused ones should then
   * expire early.
   */
  boolean isProducerUsageHigh() {
    return producerCount() > budget.producers() / 2;
  }

  @Override
  public boolean isUnderPressure() {
    return consumerCount() > budget.consumers() / 2 || groupBytes() > budget.groupBytes() / 2;
  }

  /**
   * Returns the number of brokers. It equals the number of data groups, since each broker is the
   * preferred leader of one.
   */
  private int brokerCount() {
    return clusters.stream().mapToInt(ServingCluster::localDataGroupCount).sum();
  }

  private int producerCount() {
    return clusters.stream().mapToInt(cluster -> cluster.view().producers().size()).sum();
  }

  private int consumerCount() {
    return clusters.stream().mapToInt(cluster -> cluster.view().consumers().size()).sum();
  }

  private long replicaCount() {
    long replicas = 0;
    for (ServingCluster cluster : clusters) {
      long partitions = 0;
      for (Topic topic : cluster.view().restoringTopics()) {
        partitions += topic.partitions();
      }
      for (Topic topic : cluster.view().topics()) {
        partitions += topic.partitions();
      }
      replicas += replicasOf(cluster, partitions);
    }
    return replicas;
  }

  /**
   * Estimates the replica count to account for this many partitions. In a multi-node deployment, a
   * node hosts only some data groups. A node without brokers is treated as hosting those of one
   * cell.
   */
  private static long replicasOf(ServingCluster cluster, long partitions) {
    int replicas = replicationFactor(cluster);
    return Math.ceilDiv(
        partitions * replicas * Math.max(replicas, cluster.localDataGroupCount()),
        cluster.dataGroups().size());
  }

  private static int replicationFactor(ServingCluster cluster) {
    return ClusterLayout.replicationFactor(cluster.dataGroups().size());
  }
}
