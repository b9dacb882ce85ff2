package io.ottla.cluster.api;

import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.platform.time.GuardedClock;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.state.group.decision.GroupMemoryLimit;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.MetadataResult;
import io.ottla.state.metadata.Topic;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;

/** A cluster as the use cases of producing and consuming see it. Thread-safe. */
public interface ServingCluster {
  /** Returns the id of the cluster, which no later cluster of the same name shares. */
  UUID id();

  /** Returns the name of the cluster. */
  String name();

  /** Returns the clock by which the age of all data in the cluster is measured. */
  GuardedClock clock();

  /** Returns the newest view; it may lag behind until {@link #viewIsCurrent}. */
  ClusterView view();

  /**
   * Returns whether the view holds every change that was confirmed before the leaders here took
   * over. In a process that is alone, it then holds all changes. Never blocks.
   */
  boolean viewIsCurrent();

  /**
   * Returns whether the view has something, or certainly lacks it. Only the second needs a proof.
   * The caller reads the view after this.
   */
  boolean knows(Predicate<ClusterView> has);

  /**
   * Waits until it is proven that the view holds every change that was confirmed before this call,
   * on any machine. A leader that was cut off or paused believes for a moment that its view is
   * current.
   *
   * @return false if that cannot be proven within seconds
   */
  boolean provesView();

  /**
   * Waits until each group that still has its leader here is proven to have had it at most {@code
   * age} before this call. A read that follows sees all that any machine had acked by then.
   *
   * @return false if some leader here was neither proven nor deposed within seconds
   */
  boolean provesLeaders(Duration age) throws InterruptedException;

  /** Returns whether the cluster is on several nodes. */
  boolean isSpread();

  /**
   * Returns whether this process answers administrators: it is alone, or it leads the deployment.
   */
  boolean isAdministeredHere();

  /** Returns the data groups, number 1 first. */
  List<? extends DataGroup> dataGroups();

  /** Returns the number of data groups with a replica in this process. */
  int dataGroupsHere();

  /** Returns the data group of this number, from 1. */
  default DataGroup dataGroup(int number) {
    return dataGroups().get(number - 1);
  }

  /**
   * Returns the data group that has a partition now. After a split, that may be another one than an
   * older {@code topic} names.
   */
  DataGroup dataGroup(Topic topic, int partition);

  /**
   * Returns whether it is proven that a partition belongs to this group. Only then does it count
   * that the group has nothing of it.
   */
  default boolean provesGroup(DataGroup group, Topic topic, int partition) {
    return provesView() && dataGroup(topic, partition).number() == group.number();
  }

  /**
   * Returns the number of data groups that coordinate consumer groups: those with which the cluster
   * began.
   */
  int coordinators();

  /**
   * Returns whether the split into so many data groups is known to be over, so that nobody needs
   * its seeds. Never blocks.
   */
  boolean hasFinishedSplit(int size);

  /**
   * Returns the readers and coordinators that wait for a partition to grow or for a change of
   * leadership.
   */
  PartitionWaiters waiters();

  /**
   * Replicates a metadata command; after the answer, {@link #view} shows its effect. Commands that
   * are certainly not appended are retried within {@code timeout}.
   */
  ServiceResult<MetadataResult> submit(MetadataCommand command, Duration timeout);

  /** Returns where Kafka's clients find the brokers; empty if the cluster is not served to them. */
  Optional<KafkaEndpoints> entrances();

  /** Returns the brokers of the cluster as Kafka's clients find them, number 1 first. */
  default List<BrokerEndpoint> endpoints() {
    return entrances().map(KafkaEndpoints::endpoints).orElse(List.of());
  }

  /** Returns the number by which Kafka's clients know a broker: see {@link KafkaEndpoints}. */
  default int shownAs(int broker) {
    return entrances().map(all -> all.shownAs(broker)).orElse(broker);
  }

  /**
   * Returns the leader of a data group as Kafka's clients know it; empty while none is known that
   * accepts entries.
   */
  default Optional<Leadership> shownLeader(int dataGroup) {
    return dataGroup(dataGroup)
        .leader()
        .map(leader -> new Leadership(shownAs(leader.brokerId()), leader.term()));
  }

  /** Returns whether a request in this process restores topics of the cluster. */
  boolean isRestoredHere();

  /** Returns the bounds for the memory of consumers and their groups. */
  GroupMemoryLimit groupRoom();

  /** Returns the number of ids that the partitions of one data group may remember together. */
  int mostIds();

  /**
   * Returns the part of their memory that the queues of this process would use with so many more
   * runs in each replica; 1 is all of it.
   */
  double queueMemoryUsed(int moreRuns);

  /**
   * Returns whether more runs of delayed events fit. They may fill half of the memory of queues,
   * since each queue copies those that it meets.
   */
  default boolean hasMemoryForDelays(int runs) {
    return queueMemoryUsed(runs) < 0.5;
  }

  /**
   * Returns whether all nodes are known to read the formats of transactions. Until then there is
   * none. Never blocks.
   */
  boolean allowsTransactions();

  /** Makes {@link #allowsTransactions} true, or returns why that is not possible now. */
  Optional<ServiceError> allowTransactions();
}
