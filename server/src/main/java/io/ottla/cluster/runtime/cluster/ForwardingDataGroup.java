package io.ottla.cluster.runtime.cluster;

import io.ottla.cluster.api.LeaderQuery;
import io.ottla.cluster.directory.space.DiskSpaceMonitor;
import io.ottla.cluster.node.forwarding.RemoteDataGroup;
import io.ottla.cluster.runtime.broker.Broker;
import io.ottla.cluster.serving.append.Accumulator;
import io.ottla.cluster.serving.dispatch.WorkerLender;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.time.GuardedClock;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.replication.transport.BrokerLink;
import io.ottla.replication.transport.ClusterNetwork;
import io.ottla.state.datagroup.LeaderReplica;
import io.ottla.state.partition.PartitionReader;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * A data group whose leader may be on another node. A read is forwarded to a remote leader, or
 * waits for a local leader to confirm its leadership. Thread-safe.
 */
final class ForwardingDataGroup extends ClusterDataGroup {
  private final ClusterNetwork network;
  private final RemoteDataGroup remote;

  ForwardingDataGroup(
      int number,
      ClusterNetwork network,
      Accumulator accumulator,
      List<Broker> replicas,
      DiskSpaceMonitor spaceMonitor,
      GuardedClock clock,
      RemoteDataGroup remote) {
    super(number, network.group(number), accumulator, replicas, spaceMonitor, clock);
    this.network = network;
    this.remote = remote;
  }

  @Override
  public Optional<Leadership> leader() {
    return remote.group().leadership();
  }

  @Override
  public OptionalInt leaderNode() {
    return remote.group().leaderNode();
  }

  @Override
  public boolean hasRemoteLeader() {
    return remote.group().hasRemoteLeader();
  }

  @Override
  public Optional<WorkerLender> lender() {
    return Optional.of(remote.lender());
  }

  @Override
  public boolean confirmLeadership() {
    return remote.group().confirmLeadership(System.nanoTime(), true);
  }

  @Override
  public Optional<LeaderReplica> localLeader() {
    return remote.group().localLeadership().flatMap(this::replicaOf);
  }

  @Override
  public <T> T queryLeader(LeaderQuery<T> query) {
    return hasRemoteLeader() ? remote.queryLeader(query) : queryLocally(query);
  }

  @Override
  public Optional<PartitionReader> leaderReader() {
    return leaderReader(System.nanoTime());
  }

  @Override
  public Optional<PartitionReader> leaderReader(long sinceNanos) {
    return reader(sinceNanos, true);
  }

  @Override
  public Optional<PartitionReader> tryLeaderReader(long sinceNanos) {
    return reader(sinceNanos, false);
  }

  @Override
  public Optional<ServiceError> readBarrierError() {
    return remote.readBarrierError();
  }

  private Optional<PartitionReader> reader(long sinceNanos, boolean mayBlock) {
    return remote.group().confirmLeadership(sinceNanos, mayBlock)
        ? localLeader().map(LeaderReplica::reader)
        : remote.reader(sinceNanos, mayBlock);
  }

  @Override
  public Optional<PartitionReader> mostRecentReader() {
    return Optional.empty();
  }

  @Override
  public Optional<String> diskFullReason() {
    return hasRemoteLeader()
        ? remote.group().remoteDiskFullReason()
        : localDiskFullReason().or(this::followerDiskFullReason);
  }

  /**
   * Returns a reason if a commit needs a follower whose disk is below its reserve. Writing on would
   * fill that disk, and the group would lose the majority that it needs to delete anything.
   */
  private Optional<String> followerDiskFullReason() {
    int withSpace = 0;
    int fullBroker = 0;
    for (Broker broker : replicas()) {
      Optional<BrokerLink> link = network.broker(broker.id());
      if (link.filter(BrokerLink::isLowOnSpace).isPresent()) {
        fullBroker = broker.id();
      } else if (link.isPresent() && link.get().status(number()).running()) {
        withSpace++;
      }
    }
    return fullBroker == 0 || withSpace > replicas().size() / 2
        ? Optional.empty()
        : Optional.of(
            "the disk of broker " + fullBroker + " is full, and there is no majority without it");
  }

  /**
   * A full local disk always blocks writes, because the leader must store each entry regardless of
   * the free space on other nodes. This lasts only until the leadership has moved to a broker with
   * free space.
   */
  @Override
  boolean blocksWrites(int withSpace, int lowOnSpace) {
    return lowOnSpace > 0;
  }
}
