package io.ottla.cluster.api;

import io.ottla.cluster.append.Accumulator;
import io.ottla.replication.api.ReplicationGroup;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.state.partition.CommandResult;
import io.ottla.state.partition.DataCommand.OfTransaction;
import io.ottla.state.partition.LeaderReplica;
import io.ottla.state.partition.PartitionReader;
import io.ottla.state.transaction.TransactionCommand;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * A data group of a cluster, through which its partitions are written and read. Its leader may be
 * on another node; the defaults are those of a process that is alone. Thread-safe.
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
  default Optional<Leadership> leader() {
    return replication().leadership();
  }

  /**
   * Returns the node that is known to lead the group; empty in a process that is alone. Never
   * blocks.
   */
  default OptionalInt leadingNode() {
    return OptionalInt.empty();
  }

  /** Returns whether another node is known to lead the group. Never blocks. */
  default boolean isLedElsewhere() {
    return false;
  }

  /**
   * Waits until it is proven that no other node led the group at the time of this call. False if
   * that takes seconds.
   */
  default boolean provesLead() {
    return true;
  }

  /** Asks the leader; empty if there is none, or if it does not answer within seconds. */
  default <T> Optional<T> ask(LeaderQuery<T> question) {
    LeaderReplica led = !question.needsProof() || provesLead() ? ledHere().orElse(null) : null;
    try {
      return led == null ? Optional.empty() : Optional.of(question.of(led));
    } catch (IOException e) {
      return Optional.empty();
    }
  }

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
  default Optional<PartitionReader> leaderReader(long sinceNanos) {
    return leaderReader();
  }

  /**
   * Returns that reader only if it needs no wait. Otherwise it begins the proof, for a later call.
   */
  default Optional<PartitionReader> provenReader(long sinceNanos) {
    return leaderReader();
  }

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
  default Optional<String> shortage() {
    return Optional.empty();
  }

  /**
   * Returns the group's leading replica if it is in this process; the leader's duties read it.
   * Empty while no leader is ready.
   */
  Optional<LeaderReplica> ledHere();
}
