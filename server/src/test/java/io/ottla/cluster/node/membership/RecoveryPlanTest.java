package io.ottla.cluster.node.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.node.placement.BrokerAssignment;
import io.ottla.cluster.node.placement.BrokerName;
import io.ottla.cluster.node.placement.TopologyCommand;
import io.ottla.cluster.node.placement.TopologyCommand.BeginHandover;
import io.ottla.cluster.node.placement.TopologyCommand.BeginReassignment;
import io.ottla.cluster.node.placement.TopologyCommand.BeginSplit;
import io.ottla.cluster.node.placement.TopologyCommand.DrainNode;
import io.ottla.cluster.node.placement.TopologyCommand.MarkBootstrapped;
import io.ottla.cluster.node.placement.TopologyCommand.RebuildBroker;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Plans recoveries of six nodes, with one cell on nodes 1 to 3. */
class RecoveryPlanTest {
  private DeploymentView base =
      DeploymentView.EMPTY
          .withCluster(NodesTest.cluster("main"), OptionalInt.empty())
          .committedAfter(DeploymentView.EMPTY, 1);
  private final UUID cluster = base.clusters().getFirst().identity().clusterId();
  private final BrokerName broker = new BrokerName(cluster, 1);

  private void commit(TopologyCommand command) {
    long index = base.appliedIndex() + 1;
    base = base.withTopology(base.topology().apply(command, index)).committedAfter(base, index);
  }

  private RecoveryPlan planWithout(Integer... lostNodes) {
    List<Integer> lost = List.of(lostNodes);
    return new RecoveryPlan(
        base,
        Stream.of(1, 2, 3, 4, 5, 6).filter(node -> !lost.contains(node)).toList(),
        lost,
        Optional.empty(),
        List.of());
  }

  private DeploymentView recoverWithout(Integer... lostNodes) {
    return planWithout(lostNodes).firstView(1, UUID.randomUUID());
  }

  /** Broker 1 moves from node 1 to node 4. */
  @ParameterizedTest
  @CsvSource({
    "copy,     2, 4, true",
    "handover, 1, 2, true",
    "handover, 4, 5, true",
    "handover, 1, 4, true",
    "handover, 2, 4, false",
    "rebuild,  1, 2, true",
    "rebuild,  4, 5, false"
  })
  void sourceDirectoryIsUsedOnlyIfTheTargetCannotHaveAcknowledgedEntries(
      String phase, int firstLost, int secondLost, boolean usesSource) {
    List<BrokerAssignment> cell = base.topology().cellAssignments(broker);
    commit(
        phase.equals("rebuild")
            ? new RebuildBroker(broker, 4, cell, true)
            : new BeginReassignment(broker, 4, cell));
    if (phase.equals("handover")) {
      commit(new BeginHandover(base.appliedIndex()));
    }

    DeploymentView view = recoverWithout(firstLost, secondLost);

    assertThat(view.topology().movesInProgress()).isEmpty();
    assertThat(view.topology().assignment(broker))
        .isEqualTo(usesSource ? cell.getFirst() : new BrokerAssignment(4, view.appliedIndex()));
  }

  @Test
  void replacementOfALostNodeCreatesNoBrokerAsNew() {
    commit(new BeginSplit(cluster, 3, 6));

    DeploymentView view = recoverWithout(2, 5).withReplacement(2, UUID.randomUUID());

    assertThat(view.clusters().getFirst().provisionedOn()).containsExactly(2, 5);
    assertThat(view.topology().splits().getFirst().pendingBrokers()).containsExactly(4, 6);
  }

  /** Broker 4 may have acknowledged entries that only broker 6 still has. */
  @Test
  void ofTwoLostNodesInASplittingCellOnlyOneThatReturnsBootstrapsItsBroker() {
    commit(new BeginSplit(cluster, 3, 6));
    commit(new MarkBootstrapped(base.appliedIndex(), List.of(6)));

    DeploymentView view = recoverWithout(1, 2).withReplacement(1, UUID.randomUUID());

    assertThat(view.topology().splits().getFirst().pendingBrokers()).containsExactly(5);
  }

  @Test
  void lostNodeThatHasRunItsNewBrokerCannotReturn() {
    commit(new BeginSplit(cluster, 3, 6));
    DeploymentView recovered = recoverWithout(1, 2);
    assertThat(base.history().canAdvanceTo(recovered.history())).isTrue();

    commit(new MarkBootstrapped(base.appliedIndex(), List.of(4)));

    assertThat(base.history().canAdvanceTo(recovered.history())).isFalse();
  }

  @Test
  void prefersVotersThatAreNeitherLostNorDraining() {
    commit(new DrainNode(3, true));

    assertThat(planWithout(1, 2).voters()).containsExactly(4, 5, 6);
    assertThat(planWithout(1, 2, 5, 6).voters()).containsExactly(4, 3, 1);
  }

  @Test
  void warnsOfABrokerWhoseDirectoriesAreInvalidated() {
    commit(new RebuildBroker(broker, 4, base.topology().cellAssignments(broker), true));

    assertThat(planWithout(2, 4).warnings()).anyMatch(text -> text.contains("start node 4 first"));
    assertThat(planWithout(2, 5).warnings()).noneMatch(text -> text.contains("start node 4"));
  }

  @Test
  void warnsOfEachCellWithoutAMajority() {
    assertThat(planWithout(1, 4).warnings()).singleElement().asString().contains("revoked");
    assertThat(planWithout(1, 3).warnings().getLast()).contains("brokers [1, 3] of cluster main");
  }
}
