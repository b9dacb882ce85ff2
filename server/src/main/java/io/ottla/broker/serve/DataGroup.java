package io.ottla.broker.serve;

import io.ottla.broker.append.Accumulator;
import io.ottla.broker.store.LedReplica;
import io.ottla.broker.store.PartitionReader;
import io.ottla.replication.group.ReplicationGroup;
import java.util.Optional;

/** A data group of a cluster, through which its partitions are written and read. Thread-safe. */
public interface DataGroup {
  /**
   * Returns the group's number, from 1. The group prefers the broker of the same number as its
   * leader.
   */
  int number();

  /** Returns the group's replication, which knows the leader and takes single entries. */
  ReplicationGroup replication();

  /** Returns the accumulator that gathers concurrent appends into rounds. */
  Accumulator accumulator();

  /**
   * Returns a reader of the leader's partitions; empty while no leader is ready. A read that begins
   * after the answer to an append sees that append.
   */
  Optional<PartitionReader> leaderReader();

  /**
   * Returns a reader of the most advanced running replica that is sure of its state. It serves
   * stateless reads while no leader is ready.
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
  Optional<LedReplica> ledHere();
}
