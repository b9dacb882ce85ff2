package io.ottla.broker.place;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.util.List;
import java.util.UUID;

/**
 * A change of the {@link Topology}. Each may come late or twice. Journals hold the names of these
 * records.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME, property = "change")
public sealed interface TopologyChange {
  /** Takes in a new node, which holds nothing. */
  record AddNode(int node, UUID uuid) implements TopologyChange {}

  /** Has all brokers leave a node, or lets it have brokers again. */
  record DrainNode(int node, boolean drains) implements TopologyChange {}

  /** Removes a node that holds nothing. Its number is never used again. */
  record RemoveNode(int node) implements TopologyChange {}

  /** Gives a new cluster its homes. Broker k is element k - 1. */
  record SettleCluster(UUID cluster, List<Integer> nodes) implements TopologyChange {}

  /** Begins a move, unless a broker of the cell has other homes than those that the sender saw. */
  record BeginMove(BrokerName name, int to, List<HomeNode> seen) implements TopologyChange {}

  /** Has the old home stop the broker. */
  record HandOverMove(long id) implements TopologyChange {}

  /** Makes the copy count in place of the old directory. */
  record FinishMove(long id) implements TopologyChange {}

  /** Ends a move, and leaves the broker where it was. */
  record WithdrawMove(long id) implements TopologyChange {}

  /** Gives a broker a home without its directory. It is rebuilt there from the rest of its cell. */
  record RemakeBroker(BrokerName name, int to, List<HomeNode> seen) implements TopologyChange {}

  /**
   * Gives a cluster of {@code parents} brokers a multiple of them. None of them moves until the
   * split is over.
   */
  record BeginSplit(UUID cluster, int parents, int brokers) implements TopologyChange {}

  /**
   * Lets new brokers of a split run. If their directories are gone later, they are lost, and not
   * new.
   */
  record NoteSeeds(long id, List<Integer> brokers) implements TopologyChange {}

  /**
   * Ends a split, so that the parents drop what they have handed over. Brokers without a seed are
   * rebuilt.
   */
  record FinishSplit(long id) implements TopologyChange {}

  /** Allows the formats of a higher level. */
  record RaiseLevel(int level) implements TopologyChange {}
}
