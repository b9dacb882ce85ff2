package io.ottla.service.coordinator;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.FakeDataGroup;
import io.ottla.cluster.api.FakeServingCluster;
import io.ottla.cluster.api.PartitionWaiters;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicDirectory;
import io.ottla.cluster.append.Accumulator;
import io.ottla.cluster.append.AccumulatorLimits;
import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.platform.result.ServiceResult;
import io.ottla.platform.time.GuardedClock;
import io.ottla.replication.api.ReplicationGroup;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.MetadataResult;
import io.ottla.state.partition.LeaderReplica;
import io.ottla.state.partition.PartitionReader;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;

/** The one cluster, of one broker, of a deployment; its data group fails when it is told to. */
final class FaultyDirectory implements TopicDirectory, AutoCloseable {
  private final TestDeployment deployment;
  private final AtomicReference<Fault> next = new AtomicReference<>(Fault.NONE);
  private final FaultyCluster cluster;

  /** The number of times that a thread still asks for the leader, until it is told of none. */
  private final Map<Thread, Integer> untilNoLeader = new ConcurrentHashMap<>();

  /** What becomes of the next entry. */
  enum Fault {
    NONE,
    /** The entry is refused, as while a leader hands over. */
    REFUSED,
    /** All entries are refused until there is another fault. */
    ALL_REFUSED,
    LOST,
    LOST_BUT_APPLIED,
    THROWN,
    /** An error in the coordinator, before there is an entry. */
    ERROR,
    /** Another node takes the lead with the next change of the metadata. */
    LEAVING,
    /** Another node leads. */
    LED_ELSEWHERE
  }

  FaultyDirectory(TestDeployment deployment) {
    this.deployment = deployment;
    ServingCluster real = deployment.deployment().clusters().getFirst();
    DataGroup dataGroup = real.dataGroup(1);
    FaultyReplication replication = new FaultyReplication(dataGroup.replication());
    Accumulator accumulator = Accumulator.start(replication, AccumulatorLimits.production());
    cluster = new FaultyCluster(real, new FaultyGroup(dataGroup, replication, accumulator), next);
  }

  TestDeployment deployment() {
    return deployment;
  }

  void next(Fault fault) {
    next.set(fault);
  }

  /** Tells this thread once that there is no leader, when it asks for the {@code nth} time. */
  void hideLeader(int nth) {
    untilNoLeader.put(Thread.currentThread(), nth);
  }

  /** Returns whether this thread was told so, and ends that fault. */
  boolean hasHiddenLeader() {
    return untilNoLeader.remove(Thread.currentThread()) <= 0;
  }

  private final class FaultyReplication implements ReplicationGroup {
    private final ReplicationGroup real;

    FaultyReplication(ReplicationGroup real) {
      this.real = real;
    }

    @Override
    public int number() {
      return real.number();
    }

    @Override
    public Optional<Leadership> leadership() {
      Integer left = untilNoLeader.computeIfPresent(Thread.currentThread(), (_, n) -> n - 1);
      return left != null && left == 0 ? Optional.empty() : real.leadership();
    }

    @Override
    public CompletableFuture<ProposalOutcome> submit(long term, ByteBuffer payload) {
      return switch (next.getAndUpdate(
          fault -> fault == Fault.ALL_REFUSED || fault == Fault.LEAVING ? fault : Fault.NONE)) {
        case NONE, ERROR, LEAVING, LED_ELSEWHERE -> real.submit(term, payload);
        case REFUSED, ALL_REFUSED ->
            CompletableFuture.completedFuture(new ProposalOutcome.NotAppended("by the test"));
        case LOST -> CompletableFuture.completedFuture(new ProposalOutcome.Unknown("by the test"));
        case LOST_BUT_APPLIED ->
            real.submit(term, payload).thenApply(_ -> new ProposalOutcome.Unknown("by the test"));
        case THROWN -> throw new IllegalStateException("thrown by the test");
      };
    }

    boolean isLedElsewhere() {
      return next.get() == Fault.LED_ELSEWHERE;
    }

    void throwIfTold() {
      if (next.compareAndSet(Fault.THROWN, Fault.NONE)) {
        throw new IllegalStateException("thrown by the test");
      }
    }

    @Override
    public void onLeadershipChange(Runnable listener) {
      real.onLeadershipChange(listener);
    }
  }

  private record FaultyGroup(
      DataGroup real, FaultyReplication replication, Accumulator realAccumulator)
      implements FakeDataGroup {
    @Override
    public Accumulator accumulator() {
      replication.throwIfTold();
      return realAccumulator;
    }

    @Override
    public int number() {
      return real.number();
    }

    @Override
    public Optional<PartitionReader> leaderReader() {
      return real.leaderReader();
    }

    @Override
    public Optional<PartitionReader> mostRecentReader() {
      return real.mostRecentReader();
    }

    @Override
    public Optional<LeaderReplica> localLeader() {
      return real.localLeader();
    }

    @Override
    public boolean hasRemoteLeader() {
      return replication.isLedElsewhere();
    }

    @Override
    public boolean confirmLeadership() {
      return !hasRemoteLeader();
    }
  }

  private record FaultyCluster(
      ServingCluster real, DataGroup dataGroup, AtomicReference<Fault> next)
      implements FakeServingCluster {
    @Override
    public UUID id() {
      return real.id();
    }

    @Override
    public String name() {
      return real.name();
    }

    @Override
    public GuardedClock clock() {
      return real.clock();
    }

    @Override
    public int maxDedupIds() {
      return Integer.MAX_VALUE;
    }

    @Override
    public ClusterView view() {
      if (Thread.currentThread().getName().startsWith("coordinator-")
          && next.compareAndSet(Fault.ERROR, Fault.NONE)) {
        throw new LinkageError("thrown by the test");
      }
      return real.view();
    }

    @Override
    public boolean isViewCurrent() {
      return real.isViewCurrent();
    }

    @Override
    public List<? extends DataGroup> dataGroups() {
      return List.of(dataGroup);
    }

    @Override
    public PartitionWaiters waiters() {
      return real.waiters();
    }

    @Override
    public ServiceResult<MetadataResult> submit(MetadataCommand command, Duration timeout) {
      next.compareAndSet(Fault.LEAVING, Fault.LED_ELSEWHERE);
      return real.submit(command, timeout);
    }
  }

  @Override
  public ServiceResult<ServingCluster> cluster(Optional<String> name) {
    return ServiceResult.ok(cluster);
  }

  @Override
  public ServiceResult<TopicRef> topic(Optional<String> name, String topic) {
    return deployment
        .deployment()
        .topic(name, topic)
        .then(found -> ServiceResult.ok(new TopicRef(cluster, found.topic())));
  }

  @Override
  public Optional<ServingCluster> clusterForClientId(long id) {
    return Optional.of(cluster);
  }

  @Override
  public List<ServingCluster> clusters() {
    return List.of(cluster);
  }

  @Override
  public void close() {
    cluster.dataGroup().accumulator().close();
  }
}
