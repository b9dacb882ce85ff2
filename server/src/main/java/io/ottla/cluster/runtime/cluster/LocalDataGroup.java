package io.ottla.cluster.runtime.cluster;

import io.ottla.cluster.api.LeaderQuery;
import io.ottla.cluster.directory.space.DiskSpaceMonitor;
import io.ottla.cluster.runtime.broker.Broker;
import io.ottla.cluster.serving.append.Accumulator;
import io.ottla.platform.time.GuardedClock;
import io.ottla.replication.api.ReplicationGroup;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.state.datagroup.LeaderReplica;
import io.ottla.state.partition.PartitionReader;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * A data group whose replicas are all in this process. No other process can be its leader, so reads
 * need no leadership confirmation. Thread-safe.
 */
final class LocalDataGroup extends ClusterDataGroup {
  LocalDataGroup(
      int number,
      ReplicationGroup replication,
      Accumulator accumulator,
      List<Broker> replicas,
      DiskSpaceMonitor spaceMonitor,
      GuardedClock clock) {
    super(number, replication, accumulator, replicas, spaceMonitor, clock);
  }

  @Override
  public Optional<Leadership> leader() {
    return replication().leadership();
  }

  @Override
  public OptionalInt leaderNode() {
    return OptionalInt.empty();
  }

  @Override
  public boolean hasRemoteLeader() {
    return false;
  }

  @Override
  public boolean confirmLeadership() {
    return true;
  }

  @Override
  public Optional<LeaderReplica> localLeader() {
    return leader().flatMap(this::replicaOf);
  }

  @Override
  public <T> T queryLeader(LeaderQuery<T> query) {
    return queryLocally(query);
  }

  @Override
  public Optional<PartitionReader> leaderReader() {
    return localLeader().map(LeaderReplica::reader);
  }

  @Override
  public Optional<PartitionReader> leaderReader(long sinceNanos) {
    return leaderReader();
  }

  @Override
  public Optional<PartitionReader> tryLeaderReader(long sinceNanos) {
    return leaderReader();
  }

  @Override
  public Optional<PartitionReader> mostRecentReader() {
    return localReader();
  }

  @Override
  public Optional<String> diskFullReason() {
    return localDiskFullReason();
  }

  @Override
  boolean blocksWrites(int withSpace, int lowOnSpace) {
    int majority = replicas().size() / 2 + 1;
    return withSpace < majority && withSpace + lowOnSpace >= majority;
  }
}
