package io.ottla.cluster.runtime;

import io.ottla.cluster.api.LeaderQuery;
import io.ottla.cluster.append.Accumulator;
import io.ottla.cluster.directory.space.DiskSpaceMonitor;
import io.ottla.cluster.forwarding.RemoteDataGroup;
import io.ottla.replication.api.ReplicationGroup;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.state.partition.LeaderReplica;
import io.ottla.state.partition.PartitionReader;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * A data group whose leader may be on another node. A read is forwarded to a remote leader, or
 * waits for a local leader to confirm its leadership. Thread-safe.
 */
final class ForwardingDataGroup extends ClusterDataGroup {
  private final RemoteDataGroup remote;

  ForwardingDataGroup(
      int number,
      ReplicationGroup replication,
      Accumulator accumulator,
      List<Broker> replicas,
      DiskSpaceMonitor space,
      RemoteDataGroup remote) {
    super(number, replication, accumulator, replicas, space);
    this.remote = remote;
  }

  @Override
  public Optional<Leadership> leader() {
    return remote.group().leadership();
  }

  @Override
  public OptionalInt leadingNode() {
    return remote.group().leadingNode();
  }

  @Override
  public boolean isLedElsewhere() {
    return remote.group().isLedElsewhere();
  }

  @Override
  public boolean provesLead() {
    return remote.group().provesLead(System.nanoTime(), true);
  }

  @Override
  public Optional<LeaderReplica> ledHere() {
    return remote.group().ledHere().flatMap(this::replicaOf);
  }

  @Override
  public <T> Optional<T> ask(LeaderQuery<T> query) {
    return isLedElsewhere() ? remote.ask(query) : queryLocally(query);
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
  public Optional<PartitionReader> provenReader(long sinceNanos) {
    return reader(sinceNanos, false);
  }

  private Optional<PartitionReader> reader(long sinceNanos, boolean waits) {
    return remote.group().provesLead(sinceNanos, waits)
        ? ledHere().map(LeaderReplica::reader)
        : remote.reader(sinceNanos, waits);
  }

  @Override
  public Optional<PartitionReader> mostRecentReader() {
    return Optional.empty();
  }

  @Override
  public Optional<String> shortage() {
    return isLedElsewhere() ? remote.group().shortageElsewhere() : localShortage();
  }

  /** The leader must write, however much space the other nodes have. */
  @Override
  boolean blocksWrites(int withSpace, int full) {
    return full > 0;
  }
}
