package io.ottla.cluster.runtime;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.FakeDataGroup;
import io.ottla.cluster.serving.append.Accumulator;
import io.ottla.cluster.serving.append.AccumulatorLimits;
import io.ottla.replication.api.ReplicationGroup;
import io.ottla.state.datagroup.LeaderReplica;
import io.ottla.state.partition.PartitionReader;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Wraps a data group with a separate accumulator and counts the proposals that it submits.
 * Thread-safe.
 */
public final class CountingDataGroup implements FakeDataGroup, AutoCloseable {
  private final DataGroup delegate;
  private final Accumulator accumulator;

  public CountingDataGroup(DataGroup delegate, AtomicInteger proposalCount) {
    this.delegate = delegate;
    this.accumulator =
        Accumulator.start(
            counting(delegate.replication(), proposalCount), AccumulatorLimits.production());
  }

  private static ReplicationGroup counting(ReplicationGroup group, AtomicInteger proposalCount) {
    return new ReplicationGroup() {
      @Override
      public int number() {
        return group.number();
      }

      @Override
      public Optional<Leadership> leadership() {
        return group.leadership();
      }

      @Override
      public CompletableFuture<ProposalOutcome> submit(long term, ByteBuffer payload) {
        proposalCount.incrementAndGet();
        return group.submit(term, payload);
      }

      @Override
      public void onLeadershipChange(Runnable listener) {
        group.onLeadershipChange(listener);
      }
    };
  }

  @Override
  public int number() {
    return delegate.number();
  }

  @Override
  public ReplicationGroup replication() {
    return delegate.replication();
  }

  @Override
  public Accumulator accumulator() {
    return accumulator;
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
  public void close() {
    accumulator.close();
  }
}
