package io.ottla.cluster.api;

import io.ottla.cluster.append.Accumulator;
import io.ottla.replication.api.ReplicationGroup;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.state.partition.CommandResult;
import io.ottla.state.partition.DataCommand.OfTransaction;
import io.ottla.state.partition.LeaderReplica;
import io.ottla.state.partition.PartitionReader;
import io.ottla.state.transaction.TransactionCommand;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * A data group of a cluster, through which its partitions are written and read. Its leader may be
 * on another node. Thread-safe.
 */
public interface DataGroup {
  /**
   * Returns the group's number, from 1. The group prefers the broker of the same number as its
   * leader.
   */
  int number();

  /** Returns the group's replication, which knows a leader in this process. */
  ReplicationGroup replication();

  /** Returns the leader, here or on another node, as far as is known. Never blocks. */
  Optional<Leadership> leader();

  /**
   * Returns the node that is known to lead the group; empty in a process that is alone. Never
   * blocks.
   */
  OptionalInt leadingNode();

  /** Returns whether another node is known to lead the group. Never blocks. */
  boolean isLedElsewhere();

  /**
   * Waits until it is proven that no other node led the group at the time of this call. False if
   * that takes seconds.
   */
  boolean provesLead();

  /** Asks the leader; empty if there is none, or if it does not answer within seconds. */
  <T> Optional<T> ask(LeaderQuery<T> question);

  /**
   * Returns the accumulator that gathers concurrent appends into rounds, and sends them to the
   * leader.
   */
  Accumulator accumulator();

  /** Submits a change of transactions, and waits for its outcome for at most half a minute. */
  default CommandResult submit(TransactionCommand change) {
    return accumulator().submitAndAwait(List.of(OfTransaction.of(change)));
  }

  /**
   * Returns a reader of the leader's partitions; empty while no leader is ready. A read that begins
   * after the answer to an append sees that append. On several nodes, this waits for a proof, so no
   * lock may be held.
   */
  Optional<PartitionReader> leaderReader();

  /**
   * Returns a reader that has all that was acked before this {@link System#nanoTime}. So one proof
   * serves a whole request. Later appends show once they wake a {@link PartitionWaiters waiter}.
   */
  Optional<PartitionReader> leaderReader(long sinceNanos);

  /**
   * Returns that reader only if it needs no wait. Otherwise it begins the proof, for a later call.
   */
  Optional<PartitionReader> provenReader(long sinceNanos);

  /**
   * Returns a reader of the most advanced running replica that is sure of its state. It serves
   * stateless reads while no leader is ready. On several nodes there is none, since another one may
   * lead.
   */
  Optional<PartitionReader> mostRecentReader();

  /**
   * Returns a reader of the leader's partitions, or of the most advanced replica that is sure of
   * its state. For numbers and descriptions, which need not say which of the two it was.
   */
  default Optional<PartitionReader> anyReader() {
    return leaderReader().or(this::mostRecentReader);
  }

  /**
   * Returns the reason if large writes are refused now because disks are full. This is so if too
   * few of the group's brokers have space, but enough would have it with free disks. Usually empty;
   * cheap to call.
   */
  Optional<String> shortage();

  /**
   * Returns the group's leading replica if it is in this process; the leader's duties read it.
   * Empty while no leader is ready.
   */
  Optional<LeaderReplica> ledHere();
}
