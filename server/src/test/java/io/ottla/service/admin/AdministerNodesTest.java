package io.ottla.service.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.node.membership.DeploymentView;
import io.ottla.cluster.node.placement.BrokerName;
import io.ottla.cluster.node.placement.Topology;
import io.ottla.cluster.node.placement.TopologyCommand.BeginVoterMove;
import io.ottla.service.admin.NodeDescription.ReassignmentDescription;
import io.ottla.state.metadata.RestoreLog;
import io.ottla.state.metadata.TopicClaims;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class AdministerNodesTest {
  @Test
  void voterMoveIsListed() {
    var move =
        new BeginVoterMove(
            new BrokerName(BrokerName.VOTERS, 2),
            4,
            Topology.INITIAL.assignmentsOf(BrokerName.VOTERS, 3));
    Topology topology = Topology.INITIAL.apply(move, 1);
    var view =
        new DeploymentView(
            1,
            0,
            List.of(),
            List.of(),
            List.of(),
            "",
            topology,
            DeploymentView.EMPTY.history(),
            TopicClaims.NONE,
            RestoreLog.EMPTY);

    assertThat(AdministerNodes.describeMoves(view, Map.of()))
        .containsExactly(
            new ReassignmentDescription(Optional.empty(), Optional.empty(), 2, 4, "handover", 0));
  }
}
