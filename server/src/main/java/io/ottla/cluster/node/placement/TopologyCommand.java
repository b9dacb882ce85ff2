package io.ottla.cluster.node.placement;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonTypeName;
import java.util.List;
import java.util.UUID;

/**
 * A command that changes the {@link Topology}. Commands may be delayed or duplicated. Their JSON
 * type names are persisted in the journal and must not change.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "type")
public sealed interface TopologyCommand {
  /** Adds a node without brokers. */
  @JsonTypeName("add_node")
  record AddNode(@JsonProperty("node") int node, @JsonProperty("uuid") UUID uuid)
      implements TopologyCommand {}

  /** Starts moving all brokers off a node, or makes the node eligible for brokers again. */
  @JsonTypeName("drain_node")
  record DrainNode(@JsonProperty("node") int node, @JsonProperty("is_draining") boolean isDraining)
      implements TopologyCommand {}

  /**
   * Drains an unreachable node without waiting for it to return, or withdraws that order because it
   * has returned. In the second case the drain continues.
   */
  @JsonTypeName("mark_lost")
  record MarkLost(@JsonProperty("node") int node, @JsonProperty("is_lost") boolean isLost)
      implements TopologyCommand {}

  /** Removes a node that has no brokers and no voter. Its number is never reused. */
  @JsonTypeName("remove_node")
  record RemoveNode(@JsonProperty("node") int node) implements TopologyCommand {}

  /** Assigns the brokers of a new cluster to nodes. The node of broker k is at index k - 1. */
  @JsonTypeName("assign_cluster")
  record AssignCluster(
      @JsonProperty("cluster") UUID cluster, @JsonProperty("nodes") List<Integer> nodes)
      implements TopologyCommand {}

  /**
   * Starts a reassignment. Rejected if the assignments of the cell differ from {@code
   * expectedCell}.
   */
  @JsonTypeName("begin_reassignment")
  record BeginReassignment(
      @JsonProperty("name") BrokerName name,
      @JsonProperty("to") int to,
      @JsonProperty("expected_cell") List<BrokerAssignment> expectedCell)
      implements TopologyCommand {}

  /** Makes the source node of a reassignment stop the broker for the final copy pass. */
  @JsonTypeName("begin_handover")
  record BeginHandover(@JsonProperty("id") long id) implements TopologyCommand {}

  /** Assigns the broker to the target node, whose copy becomes the authoritative directory. */
  @JsonTypeName("finish_reassignment")
  record FinishReassignment(@JsonProperty("id") long id) implements TopologyCommand {}

  /** Cancels a reassignment or a rebuild, leaving the broker on the source node. */
  @JsonTypeName("cancel_reassignment")
  record CancelReassignment(@JsonProperty("id") long id) implements TopologyCommand {}

  /**
   * Assigns a broker to another node without copying its directory. It is rebuilt there from the
   * rest of its cell; see {@link Rebuild}.
   */
  @JsonTypeName("rebuild_broker")
  record RebuildBroker(
      @JsonProperty("name") BrokerName name,
      @JsonProperty("to") int to,
      @JsonProperty("expected_cell") List<BrokerAssignment> expectedCell,
      @JsonProperty("is_node_lost") boolean isNodeLost)
      implements TopologyCommand {}

  /** Lets a rebuilt broker take part in Raft, which invalidates its previous directory. */
  @JsonTypeName("finish_rebuild")
  record FinishRebuild(@JsonProperty("id") long id) implements TopologyCommand {}

  /**
   * Starts a {@link VoterMove}, and assigns the voter to the target. Rejected if the assignments of
   * the voters differ from {@code expectedVoters}.
   */
  @JsonTypeName("begin_voter_move")
  record BeginVoterMove(
      @JsonProperty("name") BrokerName name,
      @JsonProperty("to") int to,
      @JsonProperty("expected_voters") List<BrokerAssignment> expectedVoters)
      implements TopologyCommand {}

  /**
   * Ends a move, and leaves the voter on the target. It is rebuilt there if its directory has not
   * arrived.
   */
  @JsonTypeName("finish_voter_move")
  record FinishVoterMove(@JsonProperty("id") long id) implements TopologyCommand {}

  /**
   * Replaces a move whose target is unavailable with a {@linkplain VoterMove#isReturn return} to
   * the source. The new assignment fences the target.
   */
  @JsonTypeName("return_voter")
  record ReturnVoter(@JsonProperty("id") long id) implements TopologyCommand {}

  /**
   * Expands a cluster from {@code parents} brokers to {@code brokers}, a multiple of that number.
   * None of them is reassigned until the split has finished.
   */
  @JsonTypeName("begin_split")
  record BeginSplit(
      @JsonProperty("cluster") UUID cluster,
      @JsonProperty("parents") int parents,
      @JsonProperty("brokers") int brokers)
      implements TopologyCommand {}

  /**
   * Allows new brokers of a split, or the empty broker of a {@link CellRecovery}, to run. From then
   * on, a missing directory means data loss rather than a new broker.
   */
  @JsonTypeName("mark_bootstrapped")
  record MarkBootstrapped(
      @JsonProperty("id") long id, @JsonProperty("brokers") List<Integer> brokers)
      implements TopologyCommand {}

  /**
   * Finishes a split, so that the parents drop the partitions that moved to new cells. Brokers that
   * were not bootstrapped are rebuilt.
   */
  @JsonTypeName("finish_split")
  record FinishSplit(@JsonProperty("id") long id) implements TopologyCommand {}

  /**
   * Starts a {@link CellRecovery}. Rejected if the assignments of the cell differ from {@code
   * expectedCell}.
   *
   * @param name the lost broker that restarts with empty replicas
   * @param to the node on which it does so
   * @param lostBrokers the ids of all lost brokers of the cell, including that one
   * @param groups the numbers of the groups that have no majority
   * @param term the term in which the empty replicas start
   */
  @JsonTypeName("recover_cell")
  record RecoverCell(
      @JsonProperty("name") BrokerName name,
      @JsonProperty("to") int to,
      @JsonProperty("expected_cell") List<BrokerAssignment> expectedCell,
      @JsonProperty("lost_brokers") List<Integer> lostBrokers,
      @JsonProperty("groups") List<Integer> groups,
      @JsonProperty("term") long term)
      implements TopologyCommand {}

  /** Raises the feature level, which allows nodes to write its formats. */
  @JsonTypeName("raise_feature_level")
  record RaiseFeatureLevel(@JsonProperty("level") int level) implements TopologyCommand {}
}
