package io.ottla.cluster.runtime;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderQuery;
import io.ottla.cluster.append.Accumulator;
import io.ottla.cluster.directory.space.DiskSpaceMonitor;
import io.ottla.cluster.directory.space.DiskSpaceMonitor.Level;
import io.ottla.cluster.directory.space.Shortage;
import io.ottla.cluster.forwarding.RemoteDataGroup;
import io.ottla.replication.RaftBroker;
import io.ottla.replication.api.ReplicaStatus;
import io.ottla.replication.api.ReplicationGroup;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.state.partition.DataGroupStateMachine;
import io.ottla.state.partition.LeaderReplica;
import io.ottla.state.partition.PartitionReader;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * A data group of a cluster. Thread-safe, as it has no state of its own.
 *
 * @param replicas the brokers that have a replica, in this process or elsewhere
 * @param distant the way to other nodes; empty in a process that is alone
 */
public record ClusterDataGroup(
    int number,
    ReplicationGroup replication,
    Accumulator accumulator,
    List<Broker> replicas,
    Optional<RemoteDataGroup> distant,
    DiskSpaceMonitor space)
    implements DataGroup {
  /**
   * The longest normal duration of a round, which usually takes milliseconds. Beyond it, a disk or
   * the replication hangs.
   */
  private static final Duration LONGEST_ROUND = Duration.ofSeconds(10);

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

  @Override
  public Optional<PartitionReader> leaderReader() {
    return distant.isEmpty()
        ? ledHere().map(LeaderReplica::reader)
        : leaderReader(System.nanoTime());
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
    return distant.isEmpty() || distant.get().group().provesLead(sinceNanos, waits)
        ? ledHere().map(LeaderReplica::reader)
        : distant.get().reader(sinceNanos, waits);
  }

  @Override
  public Optional<Leadership> leader() {
    return distant.isEmpty() ? replication.leadership() : distant.get().group().leadership();
  }

  @Override
  public OptionalInt leadingNode() {
    return distant.isEmpty() ? OptionalInt.empty() : distant.get().group().leadingNode();
  }

  @Override
  public boolean isLedElsewhere() {
    return distant.isPresent() && distant.get().group().isLedElsewhere();
  }

  @Override
  public boolean provesLead() {
    return distant.isEmpty() || distant.get().group().provesLead(System.nanoTime(), true);
  }

  @Override
  public <T> Optional<T> ask(LeaderQuery<T> question) {
    return isLedElsewhere() ? distant.orElseThrow().ask(question) : DataGroup.super.ask(question);
  }

  @Override
  public Optional<PartitionReader> mostRecentReader() {
    return distant.isEmpty() ? readerHere() : Optional.empty();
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

  @Override
  public Optional<String> shortage() {
    if (isLedElsewhere()) {
      return distant.orElseThrow().group().shortageElsewhere();
    }
    if (space.isRoomy()) {
      return Optional.empty();
    }
    int majority = replicas.size() / 2 + 1;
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
    if (distant.isPresent()) { // A leader must write, however much space the others have.

      return Optional.ofNullable(tightest).map(this::describe);
    }
    return tightest != null && roomy < majority && roomy + tight >= majority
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

  @Override
  public Optional<LeaderReplica> ledHere() {
    return (distant.isEmpty() ? replication.leadership() : distant.get().group().ledHere())
        .flatMap(leader -> broker(leader.brokerId()).flatMap(b -> b.store(number)));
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
