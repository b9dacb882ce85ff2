package io.ottla.service.coordinator;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.FakeDataGroup;
import io.ottla.cluster.api.FakeServingCluster;
import io.ottla.cluster.api.PartitionWaiters;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.cluster.serving.append.Accumulator;
import io.ottla.cluster.serving.append.AccumulatorLimits;
import io.ottla.platform.time.GuardedClock;
import io.ottla.replication.api.ReplicationGroup;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.state.datagroup.LeaderReplica;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.MetadataResult;
import io.ottla.state.partition.PartitionReader;
import io.ottla.testkit.HangTimeout;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;

/**
 * A topic resolver that injects faults into the data group of a deployment with one single-broker
 * cluster.
 */
final class FaultyResolver implements TopicResolver, AutoCloseable {
  private final TestDeployment deployment;
  private final AtomicReference<Fault> nextFault = new AtomicReference<>(Fault.NONE);
  private final FaultyCluster cluster;

  /** For each thread, a countdown to the leadership lookup that returns no leader. */
  private final Map<Thread, Integer> lookupsUntilNoLeader = new ConcurrentHashMap<>();

  /** The fault to inject into the next proposal. */
  enum Fault {
    NONE,
    /** The proposal is rejected, as during a leadership transfer. */
    REJECT_ONCE,
    /** All proposals are rejected until another fault is injected. */
    REJECT_ALL,

    /** The proposal is dropped, and its outcome is reported as unknown. */
    LOST,

    /** The proposal is applied, but its outcome is reported as unknown. */
    LOST_BUT_APPLIED,

    /** Submitting the proposal throws an unchecked exception. */
    THROW_EXCEPTION,
    /** An {@link Error} is thrown on the coordinator thread before the proposal is created. */
    COORDINATOR_ERROR,
    /** Leadership moves to another node on the next metadata command. */
    LOSE_LEADERSHIP,
    /** The leader is on another node. */
    REMOTE_LEADER
  }

  FaultyResolver(TestDeployment deployment) {
    this.deployment = deployment;
    ServingCluster delegate = deployment.deployment().clusters().getFirst();
    DataGroup dataGroup = delegate.dataGroup(1);
    FaultyReplication replication = new FaultyReplication(dataGroup.replication());
    Accumulator accumulator = Accumulator.start(replication, AccumulatorLimits.production());
    cluster =
        new FaultyCluster(
            delegate, new FaultyGroup(dataGroup, replication, accumulator), nextFault);
  }

  TestDeployment deployment() {
    return deployment;
  }

  void injectFault(Fault fault) {
    nextFault.set(fault);
  }

  /** Makes the current thread's {@code nth} leadership lookup from now return no leader. */
  void hideLeaderOnLookup(int nth) {
    lookupsUntilNoLeader.put(Thread.currentThread(), nth);
  }

  /**
   * Clears the fault set by {@link #hideLeaderOnLookup} for the current thread, and returns whether
   * it was triggered.
   */
  boolean stopHidingLeader() {
    return lookupsUntilNoLeader.remove(Thread.currentThread()) <= 0;
  }

  private final class FaultyReplication implements ReplicationGroup {
    private final ReplicationGroup delegate;

    FaultyReplication(ReplicationGroup delegate) {
      this.delegate = delegate;
    }

    @Override
    public int number() {
      return delegate.number();
    }

    @Override
    public Optional<Leadership> leadership() {
      Integer remaining =
          lookupsUntilNoLeader.computeIfPresent(Thread.currentThread(), (_, n) -> n - 1);
      return remaining != null && remaining == 0 ? Optional.empty() : delegate.leadership();
    }

    @Override
    public CompletableFuture<ProposalOutcome> submit(long term, ByteBuffer payload) {
      return switch (nextFault.getAndUpdate(
          fault ->
              fault == Fault.REJECT_ALL || fault == Fault.LOSE_LEADERSHIP ? fault : Fault.NONE)) {
        case NONE, COORDINATOR_ERROR, LOSE_LEADERSHIP, REMOTE_LEADER ->
            delegate.submit(term, payload);
        case REJECT_ONCE, REJECT_ALL ->
            CompletableFuture.completedFuture(
                new ProposalOutcome.NotAppended("injected by the test"));
        case LOST ->
            CompletableFuture.completedFuture(new ProposalOutcome.Unknown("injected by the test"));
        case LOST_BUT_APPLIED ->
            delegate
                .submit(term, payload)
                .thenApply(_ -> new ProposalOutcome.Unknown("injected by the test"));
        case THROW_EXCEPTION -> throw new IllegalStateException("thrown by the test");
      };
    }

    boolean hasRemoteLeader() {
      return nextFault.get() == Fault.REMOTE_LEADER;
    }

    void maybeThrow() {
      if (nextFault.compareAndSet(Fault.THROW_EXCEPTION, Fault.NONE)) {
        throw new IllegalStateException("thrown by the test");
      }
    }

    @Override
    public void onLeadershipChange(Runnable listener) {
      delegate.onLeadershipChange(listener);
    }
  }

  private record FaultyGroup(
      DataGroup delegate, FaultyReplication replication, Accumulator realAccumulator)
      implements FakeDataGroup {
    @Override
    public Accumulator accumulator() {
      replication.maybeThrow();
      return realAccumulator;
    }

    @Override
    public int number() {
      return delegate.number();
    }

    @Override
    public Optional<PartitionReader> leaderReader() {
      return delegate.leaderReader();
    }

    @Override
    public Optional<PartitionReader> mostRecentReader() {
      return delegate.mostRecentReader();
    }

    @Override
    public Optional<LeaderReplica> localLeader() {
      return delegate.localLeader();
    }

    @Override
    public boolean hasRemoteLeader() {
      return replication.hasRemoteLeader();
    }

    @Override
    public boolean confirmLeadership() {
      return !hasRemoteLeader();
    }
  }

  private record FaultyCluster(
      ServingCluster delegate, DataGroup dataGroup, AtomicReference<Fault> nextFault)
      implements FakeServingCluster {
    @Override
    public UUID id() {
      return delegate.id();
    }

    @Override
    public String name() {
      return delegate.name();
    }

    @Override
    public GuardedClock clock() {
      return delegate.clock();
    }

    @Override
    public ClusterView view() {
      if (Thread.currentThread().getName().startsWith("coordinator-")
          && nextFault.compareAndSet(Fault.COORDINATOR_ERROR, Fault.NONE)) {
        throw new LinkageError("thrown by the test");
      }
      return delegate.view();
    }

    /** A request can only time out while all proposals are rejected. Otherwise it must succeed. */
    @Override
    public Duration leaderTimeout() {
      return nextFault.get() == Fault.REJECT_ALL ? Duration.ofMillis(100) : HangTimeout.DURATION;
    }

    @Override
    public boolean isViewCurrent() {
      return delegate.isViewCurrent();
    }

    @Override
    public List<? extends DataGroup> dataGroups() {
      return List.of(dataGroup);
    }

    @Override
    public PartitionWaiters waiters() {
      return delegate.waiters();
    }

    @Override
    public MetadataResult submit(MetadataCommand command, Duration timeout) {
      nextFault.compareAndSet(Fault.LOSE_LEADERSHIP, Fault.REMOTE_LEADER);
      return delegate.submit(command, timeout);
    }
  }

  @Override
  public ServingCluster cluster(Optional<String> name) {
    return cluster;
  }

  @Override
  public TopicRef topic(Optional<String> name, String topic) {
    TopicResolver.TopicRef topicRef = deployment.deployment().topic(name, topic);
    return new TopicRef(cluster, topicRef.topic());
  }

  @Override
  public TopicRef topicAmong(Predicate<String> clusterFilter, String topic) {
    return topic(Optional.empty(), topic);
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
