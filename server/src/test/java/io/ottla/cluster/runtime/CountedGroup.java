package io.ottla.cluster.runtime;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.FakeDataGroup;
import io.ottla.cluster.append.Accumulator;
import io.ottla.cluster.append.AccumulatorLimits;
import io.ottla.replication.api.ReplicationGroup;
import io.ottla.state.partition.LeaderReplica;
import io.ottla.state.partition.PartitionReader;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/** A data group with an accumulator of its own, whose entries are counted. Thread-safe. */
public final class CountedGroup implements FakeDataGroup, AutoCloseable {
  private final DataGroup real;
  private final Accumulator accumulator;

  public CountedGroup(DataGroup real, AtomicInteger entries) {
    this.real = real;
    this.accumulator =
        Accumulator.start(counted(real.replication(), entries), AccumulatorLimits.production());
  }

  private static ReplicationGroup counted(ReplicationGroup group, AtomicInteger entries) {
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
        entries.incrementAndGet();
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
    return real.number();
  }

  @Override
  public ReplicationGroup replication() {
    return real.replication();
  }

  @Override
  public Accumulator accumulator() {
    return accumulator;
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
  public Optional<LeaderReplica> ledHere() {
    return real.ledHere();
  }

  @Override
  public void close() {
    accumulator.close();
  }
}
