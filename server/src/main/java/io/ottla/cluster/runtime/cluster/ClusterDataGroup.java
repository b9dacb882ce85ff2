package io.ottla.cluster.runtime.cluster;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderQuery;
import io.ottla.cluster.api.TieredTopics;
import io.ottla.cluster.directory.space.DiskSpaceMonitor;
import io.ottla.cluster.directory.space.DiskSpaceMonitor.Level;
import io.ottla.cluster.directory.space.Shortage;
import io.ottla.cluster.runtime.broker.Broker;
import io.ottla.cluster.runtime.broker.BrokerFailure;
import io.ottla.cluster.runtime.broker.BrokerState;
import io.ottla.cluster.serving.append.Accumulator;
import io.ottla.cluster.serving.dispatch.JobDispatcher;
import io.ottla.platform.disk.IoFailure;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.time.GuardedClock;
import io.ottla.replication.RaftBroker;
import io.ottla.replication.api.ReplicaStatus;
import io.ottla.replication.api.ReplicationGroup;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.state.datagroup.DataGroupStateMachine;
import io.ottla.state.datagroup.LeaderReplica;
import io.ottla.state.partition.PartitionReader;
import io.ottla.storage.segment.BucketUnavailableException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntPredicate;

/**
 * Base class of the single-node and multi-node data groups. Provides a group's replicas, readiness
 * and disk space status. Thread-safe.
 */
public abstract class ClusterDataGroup implements DataGroup {
  /**
   * A proposal normally commits within milliseconds. One that takes longer than this indicates a
   * hung disk or stalled replication.
   */
  private static final Duration PROPOSAL_STALL_THRESHOLD = Duration.ofSeconds(10);

  private final int number;
  private final ReplicationGroup replication;
  private final Accumulator accumulator;
  private final JobDispatcher dispatcher;
  private final List<Broker> replicas;
  private final DiskSpaceMonitor spaceMonitor;

  ClusterDataGroup(
      int number,
      ReplicationGroup replication,
      Accumulator accumulator,
      List<Broker> replicas,
      DiskSpaceMonitor spaceMonitor,
      GuardedClock clock) {
    this.number = number;
    this.replication = replication;
    this.accumulator = accumulator;
    this.replicas = replicas;
    this.spaceMonitor = spaceMonitor;
    this.dispatcher = JobDispatcher.attachTo(accumulator, this::localLeader, clock::now);
    accumulator.setIdCheck(commands ->
        localLeader().map(leader -> leader.checkIds(commands, clock.millis())).orElse(Map.of()));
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

  @Override
  public final JobDispatcher dispatcher() {
    return dispatcher;
  }

  @Override
  public final Optional<LeaderReplica> localReplica(IntPredicate brokerId) {
    return replicas.stream()
        .filter(broker -> brokerId.test(broker.id()))
        .<LeaderReplica>flatMap(broker -> broker.stateMachine(number).stream())
        .findFirst();
  }

  /** Returns the brokers that have a replica, in this process or on other nodes. */
  public final List<Broker> replicas() {
    return replicas;
  }

  /**
   * Returns whether full disks block large writes, given the numbers of local replicas with and
   * without free space.
   */
  abstract boolean blocksWrites(int withSpace, int lowOnSpace);

  /** Returns the reason why the group cannot accept appends, or empty if it can. */
  Optional<String> reasonNotReady() {
    return notReadySuffix().map(suffix -> "data group " + number + suffix);
  }

  private Optional<String> notReadySuffix() {
    if (!accumulator.isAlive()) {
      return Optional.of(" no longer accepts appends: its writer thread has terminated");
    }
    if (leader().isEmpty()) {
      return Optional.of(" has no reachable leader");
    }
    Optional<String> stallReason = leaderStallSuffix();
    if (stallReason.isPresent()) {
      return stallReason;
    }
    Duration age = accumulator.proposalAge();
    return age.compareTo(PROPOSAL_STALL_THRESHOLD) > 0
        ? Optional.of(" is stalled: a proposal has been in flight for " + age.toSeconds() + " s")
        : Optional.empty();
  }

  private Optional<String> leaderStallSuffix() {
    return replication
        .leadership()
        .flatMap(leader -> broker(leader.brokerId()))
        .flatMap(Broker::raft)
        .map(raft -> raft.status(number))
        .filter(ReplicaStatus::isStalled)
        .map(status -> " is stalled: " + String.join(", ", status.stalledOperations()));
  }

  /**
   * Runs a query on the local leader, after confirming its leadership if the query requires that.
   */
  final <T> T queryLocally(LeaderQuery<T> query) {
    LeaderReplica leader =
        !query.needsReadBarrier() || confirmLeadership() ? localLeader().orElse(null) : null;
    try {
      if (leader == null) {
        throw DataGroup.noLeader(number());
      }
      return query.execute(leader);
    } catch (BucketUnavailableException e) {
      throw TieredTopics.toError(e).exception();
    } catch (IOException e) {
      throw new ServiceException(
          ErrorCode.NOT_READY, "the leader failed to read: " + IoFailure.reasonWithoutPaths(e));
    }
  }

  /** Returns a reader for the up-to-date local replica with the highest applied index, if any. */
  Optional<PartitionReader> localReader() {
    DataGroupStateMachine best = null;
    long bestIndex = -1;
    for (Broker broker : replicas) {
      Optional<RaftBroker> raft = broker.raft();
      Optional<DataGroupStateMachine> stateMachine = broker.stateMachine(number);
      if (raft.isEmpty() || stateMachine.isEmpty()) {
        continue;
      }
      ReplicaStatus status = raft.get().status(number);
      if (status.upToDate() && status.appliedIndex() > bestIndex) {
        best = stateMachine.get();
        bestIndex = status.appliedIndex();
      }
    }
    return Optional.ofNullable(best).map(DataGroupStateMachine::reader);
  }

  /** Describes the fullest local disk, if full disks block large writes. */
  final Optional<String> localDiskFullReason() {
    if (spaceMonitor.hasFreeSpace()) {
      return Optional.empty();
    }
    int withSpace = 0;
    Broker fullest = null;
    int lowOnSpace = 0;
    for (Broker broker : replicas) {
      boolean hasFreeSpace = spaceOf(broker).level() == Level.NORMAL;
      if (hasFreeSpace && broker.state() == BrokerState.RUNNING) {
        withSpace++;
      } else if (!hasFreeSpace
          && (broker.state() == BrokerState.RUNNING || isWaitingForSpace(broker))) {
        lowOnSpace++;
        fullest =
            fullest == null || spaceOf(broker).usableBytes() < spaceOf(fullest).usableBytes()
                ? broker
                : fullest;
      }
    }
    return fullest != null && blocksWrites(withSpace, lowOnSpace)
        ? Optional.of(diskFullMessage(fullest))
        : Optional.empty();
  }

  private DiskSpaceMonitor.MeasuredSpace spaceOf(Broker broker) {
    return spaceMonitor.reading(broker.id());
  }

  private static boolean isWaitingForSpace(Broker broker) {
    return broker
        .failure()
        .flatMap(BrokerFailure::shortage)
        .filter(shortage -> shortage == Shortage.SPACE)
        .isPresent();
  }

  private String diskFullMessage(Broker broker) {
    return "the disk of broker %d (%s) is full: %d bytes are free, %d are reserved"
        .formatted(
            broker.id(),
            broker.directory().getFileName(),
            spaceOf(broker).usableBytes(),
            spaceOf(broker).reserveBytes());
  }

  final Optional<LeaderReplica> replicaOf(Leadership leader) {
    return broker(leader.brokerId()).flatMap(broker -> broker.stateMachine(number));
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
