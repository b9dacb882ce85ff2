package io.ottla.cluster.placement;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonTypeName;
import java.util.List;
import java.util.UUID;

/**
 * A change of the {@link Topology}. Each may come late or twice. Journals hold the names of these
 * records.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "change")
public sealed interface TopologyCommand {
  /** Takes in a new node, which holds nothing. */
  @JsonTypeName("AddNode")
  record AddNode(@JsonProperty("node") int node, @JsonProperty("uuid") UUID uuid)
      implements TopologyCommand {}

  /** Has all brokers leave a node, or lets it have brokers again. */
  @JsonTypeName("DrainNode")
  record DrainNode(@JsonProperty("node") int node, @JsonProperty("drains") boolean drains)
      implements TopologyCommand {}

  /** Removes a node that holds nothing. Its number is never used again. */
  @JsonTypeName("RemoveNode")
  record RemoveNode(@JsonProperty("node") int node) implements TopologyCommand {}

  /** Gives a new cluster its homes. Broker k is element k - 1. */
  @JsonTypeName("SettleCluster")
  record SettleCluster(
      @JsonProperty("cluster") UUID cluster, @JsonProperty("nodes") List<Integer> nodes)
      implements TopologyCommand {}

  /** Begins a move, unless a broker of the cell has other homes than those that the sender saw. */
  @JsonTypeName("BeginMove")
  record BeginMove(
      @JsonProperty("name") BrokerName name,
      @JsonProperty("to") int to,
      @JsonProperty("seen") List<BrokerAssignment> seen)
      implements TopologyCommand {}

  /** Has the old home stop the broker. */
  @JsonTypeName("HandOverMove")
  record HandOverMove(@JsonProperty("id") long id) implements TopologyCommand {}

  /** Makes the copy count in place of the old directory. */
  @JsonTypeName("FinishMove")
  record FinishMove(@JsonProperty("id") long id) implements TopologyCommand {}

  /** Ends a move, and leaves the broker where it was. */
  @JsonTypeName("WithdrawMove")
  record WithdrawMove(@JsonProperty("id") long id) implements TopologyCommand {}

  /** Gives a broker a home without its directory. It is rebuilt there from the rest of its cell. */
  @JsonTypeName("RemakeBroker")
  record RemakeBroker(
      @JsonProperty("name") BrokerName name,
      @JsonProperty("to") int to,
      @JsonProperty("seen") List<BrokerAssignment> seen)
      implements TopologyCommand {}

  /**
   * Gives a cluster of {@code parents} brokers a multiple of them. None of them moves until the
   * split is over.
   */
  @JsonTypeName("BeginSplit")
  record BeginSplit(
      @JsonProperty("cluster") UUID cluster,
      @JsonProperty("parents") int parents,
      @JsonProperty("brokers") int brokers)
      implements TopologyCommand {}

  /**
   * Lets new brokers of a split run. If their directories are gone later, they are lost, and not
   * new.
   */
  @JsonTypeName("NoteSeeds")
  record NoteSeeds(@JsonProperty("id") long id, @JsonProperty("brokers") List<Integer> brokers)
      implements TopologyCommand {}

  /**
   * Ends a split, so that the parents drop what they have handed over. Brokers without a seed are
   * rebuilt.
   */
  @JsonTypeName("FinishSplit")
  record FinishSplit(@JsonProperty("id") long id) implements TopologyCommand {}

  /** Allows the formats of a higher level. */
  @JsonTypeName("RaiseLevel")
  record RaiseLevel(@JsonProperty("level") int level) implements TopologyCommand {}
}
