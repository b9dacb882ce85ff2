package io.ottla.cluster.runtime;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderQuery;
import io.ottla.cluster.append.Accumulator;
import io.ottla.cluster.directory.space.DiskSpaceMonitor;
import io.ottla.cluster.directory.space.DiskSpaceMonitor.Level;
import io.ottla.cluster.directory.space.Shortage;
import io.ottla.replication.RaftBroker;
import io.ottla.replication.api.ReplicaStatus;
import io.ottla.replication.api.ReplicationGroup;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.state.partition.DataGroupStateMachine;
import io.ottla.state.partition.LeaderReplica;
import io.ottla.state.partition.PartitionReader;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The part of a data group that is common to both modes: its replicas, readiness and disk space.
 * Thread-safe.
 */
public abstract class ClusterDataGroup implements DataGroup {
  /**
   * The longest normal duration of a round, which usually takes milliseconds. Beyond it, a disk or
   * the replication hangs.
   */
  private static final Duration LONGEST_ROUND = Duration.ofSeconds(10);

  private final int number;
  private final ReplicationGroup replication;
  private final Accumulator accumulator;
  private final List<Broker> replicas;
  private final DiskSpaceMonitor space;

  ClusterDataGroup(
      int number,
      ReplicationGroup replication,
      Accumulator accumulator,
      List<Broker> replicas,
      DiskSpaceMonitor space) {
    this.number = number;
    this.replication = replication;
    this.accumulator = accumulator;
    this.replicas = replicas;
    this.space = space;
  }

  @Override
  public final int number() {
    return number;
  }

  @Override
  public final ReplicationGroup replication() {
    return replication;
  }

  @Override
  public final Accumulator accumulator() {
    return accumulator;
  }

  /** Returns the brokers that have a replica, in this process or on other nodes. */
  public final List<Broker> replicas() {
    return replicas;
  }

  /**
   * Returns whether full disks block large writes, given the numbers of local replicas with and
   * without free space.
   */
  abstract boolean blocksWrites(int withSpace, int full);

  /** Returns the reason why nothing can be appended now, as a clause; empty if appends work. */
  Optional<String> reasonNotReady() {
    return whyNotReady().map(why -> "data group " + number + why);
  }

  private Optional<String> whyNotReady() {
    if (!accumulator.isAlive()) {
      return Optional.of(" appends nothing any more: its writer has ended");
    }
    if (leader().isEmpty()) {
      return Optional.of(" has no leader");
    }
    Optional<String> stalled = leaderStalled();
    if (stalled.isPresent()) {
      return stalled;
    }
    Duration age = accumulator.roundAge();
    return age.compareTo(LONGEST_ROUND) > 0
        ? Optional.of(" stands still: a round has been under way for " + age.toSeconds() + " s")
        : Optional.empty();
  }

  private Optional<String> leaderStalled() {
    return replication
        .leadership()
        .flatMap(leader -> broker(leader.brokerId()))
        .flatMap(Broker::raft)
        .map(raft -> raft.status(number).stalled())
        .filter(stalled -> !stalled.isEmpty())
        .map(stalled -> " stands still: " + stalled);
  }

  /**
   * Runs a query on the local leader, after confirming its leadership if the query requires that.
   */
  final <T> Optional<T> queryLocally(LeaderQuery<T> query) {
    LeaderReplica leader = !query.needsProof() || provesLead() ? ledHere().orElse(null) : null;
    try {
      return leader == null ? Optional.empty() : Optional.of(query.of(leader));
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  /** Returns the most advanced replica in this process that is sure of its state. */
  Optional<PartitionReader> readerHere() {
    DataGroupStateMachine best = null;
    long bestIndex = -1;
    for (Broker broker : replicas) {
      Optional<RaftBroker> raft = broker.raft();
      Optional<DataGroupStateMachine> store = broker.store(number);
      if (raft.isEmpty() || store.isEmpty()) {
        continue;
      }
      ReplicaStatus status = raft.get().status(number);
      if (status.upToDate() && status.appliedIndex() > bestIndex) {
        best = store.get();
        bestIndex = status.appliedIndex();
      }
    }
    return Optional.ofNullable(best).map(DataGroupStateMachine::reader);
  }

  /** Describes the fullest local disk, if full disks block large writes. */
  final Optional<String> localShortage() {
    if (space.isRoomy()) {
      return Optional.empty();
    }
    int roomy = 0;
    Broker tightest = null;
    int tight = 0;
    for (Broker broker : replicas) {
      boolean hasRoom = reading(broker).level() == Level.ROOM;
      if (hasRoom && broker.state() == BrokerState.RUNNING) {
        roomy++;
      } else if (!hasRoom && (broker.state() == BrokerState.RUNNING || waitsForSpace(broker))) {
        tight++;
        tightest =
            tightest == null || reading(broker).usableBytes() < reading(tightest).usableBytes()
                ? broker
                : tightest;
      }
    }
    return tightest != null && blocksWrites(roomy, tight)
        ? Optional.of(describe(tightest))
        : Optional.empty();
  }

  private DiskSpaceMonitor.MeasuredSpace reading(Broker broker) {
    return space.of(broker.id());
  }

  private static boolean waitsForSpace(Broker broker) {
    return broker
        .failure()
        .flatMap(BrokerFailure::waitsFor)
        .filter(want -> want == Shortage.SPACE)
        .isPresent();
  }

  private String describe(Broker broker) {
    return "the disk of broker %d (%s) is full: %d bytes are free, %d are kept in reserve"
        .formatted(
            broker.id(),
            broker.directory().getFileName(),
            reading(broker).usableBytes(),
            reading(broker).reserveBytes());
  }

  final Optional<LeaderReplica> replicaOf(Leadership leader) {
    return broker(leader.brokerId()).flatMap(broker -> broker.store(number));
  }

  private Optional<Broker> broker(int id) {
    for (Broker broker : replicas) {
      if (broker.id() == id) {
        return Optional.of(broker);
      }
    }
    return Optional.empty();
  }
}
