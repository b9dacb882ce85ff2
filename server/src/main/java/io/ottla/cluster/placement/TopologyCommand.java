package io.ottla.cluster.placement;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.util.List;
import java.util.UUID;

/**
 * A change of the {@link Topology}. Each may come late or twice. Journals hold the names of these
 * records.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME, property = "change")
public sealed interface TopologyCommand {
  /** Takes in a new node, which holds nothing. */
  record AddNode(int node, UUID uuid) implements TopologyCommand {}

  /** Has all brokers leave a node, or lets it have brokers again. */
  record DrainNode(int node, boolean drains) implements TopologyCommand {}

  /** Removes a node that holds nothing. Its number is never used again. */
  record RemoveNode(int node) implements TopologyCommand {}

  /** Gives a new cluster its homes. Broker k is element k - 1. */
  record SettleCluster(UUID cluster, List<Integer> nodes) implements TopologyCommand {}

  /** Begins a move, unless a broker of the cell has other homes than those that the sender saw. */
  record BeginMove(BrokerName name, int to, List<BrokerAssignment> seen)
      implements TopologyCommand {}

  /** Has the old home stop the broker. */
  record HandOverMove(long id) implements TopologyCommand {}

  /** Makes the copy count in place of the old directory. */
  record FinishMove(long id) implements TopologyCommand {}

  /** Ends a move, and leaves the broker where it was. */
  record WithdrawMove(long id) implements TopologyCommand {}

  /** Gives a broker a home without its directory. It is rebuilt there from the rest of its cell. */
  record RemakeBroker(BrokerName name, int to, List<BrokerAssignment> seen)
      implements TopologyCommand {}

  /**
   * Gives a cluster of {@code parents} brokers a multiple of them. None of them moves until the
   * split is over.
   */
  record BeginSplit(UUID cluster, int parents, int brokers) implements TopologyCommand {}

  /**
   * Lets new brokers of a split run. If their directories are gone later, they are lost, and not
   * new.
   */
  record NoteSeeds(long id, List<Integer> brokers) implements TopologyCommand {}

  /**
   * Ends a split, so that the parents drop what they have handed over. Brokers without a seed are
   * rebuilt.
   */
  record FinishSplit(long id) implements TopologyCommand {}

  /** Allows the formats of a higher level. */
  record RaiseLevel(int level) implements TopologyCommand {}
}
