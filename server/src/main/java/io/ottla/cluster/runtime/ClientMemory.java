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
 * The memory that clients make all clusters of this process use, with its bounds. Thread-safe.
 *
 * <p>A registration is checked against the current views before it is submitted. So concurrent
 * registrations may together exceed the bound. Partitions of topics that are being created or
 * altered are counted.
 */
final class ClientMemory implements GroupMemoryLimit {
  private static final int RETRY_AFTER_SECONDS = 60;

  /** The usual replication factor, which is assumed where the cluster is not known. */
  private static final int MOST_REPLICAS = 3;

  private final MemoryBudget budget;
  private final ProducerMemory producerMemory;
  private final Set<ServingCluster> clusters = ConcurrentHashMap.newKeySet();

  /** The number of replicas of partitions whose topics are being created or altered. */
  private final AtomicLong replicasUnderWay = new AtomicLong();

  /** The bytes that decided changes add to the groups on each replica once they are applied. */
  private final AtomicLong decidedGroupBytes = new AtomicLong();

  ClientMemory(MemoryBudget budget) {
    this.budget = budget;
    this.producerMemory = new ProducerMemory(() -> budget.producerBytesFor(brokers()));
  }

  /** Returns the memory of the producer state of all partitions. */
  ProducerMemory producerMemory() {
    return producerMemory;
  }

  /** Adds a cluster, whose contents count from now on. */
  void add(ServingCluster cluster) {
    clusters.add(cluster);
  }

  /** Removes a cluster, whose contents no longer count. */
  void remove(ServingCluster cluster) {
    clusters.remove(cluster);
  }

  /** Returns a refusal if this number of further brokers cannot be created now. */
  Optional<ServiceError> refusalOfBrokers(int more) {
    int all = brokers() + more;
    if (all > budget.brokers()) {
      return Optional.of(
          ServiceError.of(
              ErrorCode.TOO_MANY_CLUSTERS,
              "this process has memory for %d brokers; with this cluster there would be %d"
                  .formatted(budget.brokers(), all)));
    }
    return producerMemory.isFullWith(budget.producerBytesFor(all))
        ? Optional.of(
            ServiceError.of(
                ErrorCode.TOO_MANY_CLUSTERS,
                "what partitions remember of their producers leaves no memory for %d more brokers"
                    .formatted(more)))
        : Optional.empty();
  }

  /** Submits the command, unless there is no memory for the objects that it creates. */
  ServiceResult<MetadataResult> submit(
      ServingCluster cluster,
      MetadataCommand command,
      Supplier<ServiceResult<MetadataResult>> submit) {
    AddedPartitions growth = AddedPartitions.of(cluster, command);
    long replicas = replicasOf(cluster, growth.partitions());
    long underWay = replicasUnderWay.addAndGet(replicas);
    try {
      Optional<ServiceError> refusal =
          replicas > 0 ? refusal(cluster, growth, underWay) : refusal(command);
      return refusal.isPresent() ? ServiceResult.rejected(refusal.get()) : submit.get();
    } finally {
      replicasUnderWay.addAndGet(-replicas);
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

  /** Returns a refusal if the cluster cannot get this number of further partitions now. */
  Optional<ServiceError> refusalOfPartitions(ServingCluster cluster, int more) {
    return refusalOfReplicas(replicasUnderWay.get() + replicasOf(cluster, more));
  }

  private Optional<ServiceError> refusalOfReplicas(long more) {
    return replicas() + more > budget.partitionReplicas()
        ? Optional.of(
            refusal(
                ErrorCode.TOO_MANY_PARTITIONS,
                "this process has memory for %d replicas of partitions; deleting a topic makes room"
                    .formatted(budget.partitionReplicas())))
        : Optional.empty();
  }

  private Optional<ServiceError> refusal(
      ServingCluster cluster, AddedPartitions growth, long underWay) {
    Optional<ServiceError> tooMany = refusalOfReplicas(underWay);
    if (tooMany.isPresent()) {
      return tooMany;
    }
    long readers = groupsThatRead(cluster, growth.topic());
    return readers == 0
            || hasCapacityFor(readers * growth.partitions() * GroupMemoryLimit.PARTITION_BYTES)
        ? Optional.empty()
        : Optional.of(
            refusal(
                ErrorCode.TOO_MANY_PARTITIONS,
                "there is no memory for so many partitions in the %d groups that read topic %s"
                    .formatted(readers, growth.topic())));
  }

  private static long groupsThatRead(ServingCluster cluster, String topic) {
    return cluster.dataGroups().stream()
        .flatMap(group -> group.ledHere().stream())
        .flatMap(led -> led.groups().groups().stream())
        .filter(
            group ->
                group.members().values().stream()
                    .anyMatch(member -> member.subscription().topics().contains(topic)))
        .count();
  }

  private Optional<ServiceError> refusal(MetadataCommand command) {
    return switch (command) {
      case MetadataCommand.RegisterProducer _ when producers() >= budget.producers() ->
          Optional.of(
              refusal(
                      ErrorCode.TOO_MANY_PRODUCERS,
                      "this process has memory for %d producers".formatted(budget.producers()))
                  .notAppended());
      case MetadataCommand.RegisterConsumer _ when consumers() >= budget.consumers() ->
          Optional.of(
              refusal(
                  ErrorCode.TOO_MANY_CONSUMERS,
                  "this process has memory for %d consumers; deleting one makes room"
                      .formatted(budget.consumers())));
      default -> Optional.empty();
    };
  }

  @Override
  public boolean hasCapacityFor(long bytes) {
    return groupBytes() + MOST_REPLICAS * (decidedGroupBytes.get() + bytes) <= budget.groupBytes();
  }

  @Override
  public void addPendingBytes(long bytes) {
    decidedGroupBytes.addAndGet(bytes);
  }

  /**
   * Returns the memory of all groups on all replicas; each replica is assumed to use as much as the
   * leader.
   */
  private long groupBytes() {
    long held = 0;
    for (ServingCluster cluster : clusters) {
      for (DataGroup group : cluster.dataGroups()) {
        long each = group.ledHere().map(led -> led.groups().heapBytes()).orElse(0L);
        held += each * replicationFactor(cluster);
      }
    }
    return held;
  }

  private static ServiceError refusal(ErrorCode code, String detail) {
    return ServiceError.of(code, detail).retryAfterSeconds(RETRY_AFTER_SECONDS);
  }

  /**
   * Returns whether more than half of the allowed producers are registered. Unused ones should then
   * expire early.
   */
  boolean hasManyProducers() {
    return producers() > budget.producers() / 2;
  }

  @Override
  public boolean isUnderPressure() {
    return consumers() > budget.consumers() / 2 || groupBytes() > budget.groupBytes() / 2;
  }

  /**
   * Returns the number of brokers. It equals the number of data groups, since each broker is the
   * preferred leader of one.
   */
  private int brokers() {
    return clusters.stream().mapToInt(ServingCluster::dataGroupsHere).sum();
  }

  private int producers() {
    return clusters.stream().mapToInt(cluster -> cluster.view().producers().size()).sum();
  }

  private int consumers() {
    return clusters.stream().mapToInt(cluster -> cluster.view().consumers().size()).sum();
  }

  private long replicas() {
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
   * On several nodes, a node has the partitions of only some data groups. One without brokers
   * counts as one with a cell.
   */
  private static long replicasOf(ServingCluster cluster, long partitions) {
    int replicas = replicationFactor(cluster);
    return Math.ceilDiv(
        partitions * replicas * Math.max(replicas, cluster.dataGroupsHere()),
        cluster.dataGroups().size());
  }

  private static int replicationFactor(ServingCluster cluster) {
    return ClusterLayout.replicationFactor(cluster.dataGroups().size());
  }
}
