package io.ottla.cluster.node.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.api.FeatureLevel;
import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.directory.identity.NodeIncarnations;
import io.ottla.cluster.node.placement.BrokerName;
import io.ottla.cluster.node.placement.NodeCapacity;
import io.ottla.cluster.node.placement.TopologyCommand;
import io.ottla.cluster.node.placement.TopologyCommand.AddNode;
import io.ottla.cluster.node.placement.TopologyCommand.RebuildBroker;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class PlacementControllerTest {
  private static final int LOST_AFTER_SECONDS = 60;
  private static final String ADDRESS = "node-1:7000";
  private static final UUID NEW_NODE = new UUID(0, 99);

  private final PlacementController controller =
      new PlacementController(Duration.ofSeconds(LOST_AFTER_SECONDS), 0);
  private final Map<Integer, NodeStatus> statuses =
      new HashMap<>(Map.of(1, member(1), 2, member(2), 3, member(3), 4, member(4)));
  private List<NodeStatus> joiningNodes = List.of();
  private DeploymentView view = DeploymentView.EMPTY;
  private boolean isController = true;
  private boolean isInSync = true;
  private long nowNanos;

  @Test
  void admitsJoiningNodeWithNextId() {
    joiningNodes = List.of(status(NEW_NODE, NodeFile.ZERO_UUID, ADDRESS));

    assertThat(runOnceAfter(1)).contains(new AddNode(5, NEW_NODE));
  }

  @Test
  void onlyAnInSyncControllerIssuesCommands() {
    joiningNodes = List.of(status(NEW_NODE, NodeFile.ZERO_UUID, ADDRESS));

    isController = false;
    assertThat(runOnceAfter(1)).isEmpty();

    isController = true;
    isInSync = false;
    assertThat(runOnceAfter(1)).isEmpty();
  }

  @Test
  void admissionWaitsForRemovalOfMissingMemberAndDoesNotReuseItsId() {
    joiningNodes = List.of(status(NEW_NODE, NodeFile.ZERO_UUID, ADDRESS));
    statuses.remove(4);
    assertThat(runOnceAfter(1)).isEmpty();

    commit(new TopologyCommand.RemoveNode(4));

    assertThat(runOnceAfter(1)).contains(new AddNode(5, NEW_NODE));
  }

  @Test
  void doesNotAdmitNodeJoiningAnotherDeployment() {
    joiningNodes = List.of(status(NEW_NODE, NodeFile.ZERO_UUID, "elsewhere:7000"));

    assertThat(runOnceAfter(1)).isEmpty();
  }

  @Test
  void doesNotAdmitNodeBelowFeatureLevel() {
    joiningNodes = List.of(status(NEW_NODE, NodeFile.ZERO_UUID, ADDRESS));
    commit(new TopologyCommand.RaiseFeatureLevel(FeatureLevel.LATEST + 1));

    assertThat(runOnceAfter(1)).isEmpty();
  }

  @Test
  void rebuildsVoterOnAnotherNodeOnlyAfterTimeout() {
    assertNoCommandFor(1);
    statuses.remove(3);
    assertThat(runOnceAfter(0)).as("the step that the status change causes").isEmpty();

    assertVoterRebuiltAfterFullTimeout();
  }

  @Test
  void nodeStatusRestartsTimeout() {
    statuses.remove(3);
    assertNoCommandFor(LOST_AFTER_SECONDS);

    statuses.put(3, member(3));
    assertNoCommandFor(1);
    statuses.remove(3);
    assertThat(runOnceAfter(0)).as("the step that the status change causes").isEmpty();

    assertVoterRebuiltAfterFullTimeout();
  }

  @Test
  void sleepOfASettledControllerDoesNotCountAsDowntime() {
    assertNoCommandFor(1);
    statuses.remove(3);

    assertThat(runOnceAfter(4)).isEmpty();

    assertVoterRebuiltAfterFullTimeout();
  }

  @Test
  void controllerPauseRestartsTimeout() {
    statuses.remove(3);
    assertNoCommandFor(LOST_AFTER_SECONDS);

    assertThat(runOnceAfter(6)).isEmpty();

    assertVoterRebuiltAfterFullTimeout();
  }

  @Test
  void leadershipLossRestartsTimeout() {
    statuses.remove(3);
    assertNoCommandFor(LOST_AFTER_SECONDS);

    isController = false;
    assertNoCommandFor(1);
    isController = true;
    assertNoCommandFor(1);

    assertVoterRebuiltAfterFullTimeout();
  }

  @Test
  void nodeThatDoesNotApplyTheViewReceivesNoVoter() {
    view = view.withAppliedIndex(7);
    List.of(1, 2, 3).forEach(node -> statuses.put(node, member(node, 7)));
    assertNoCommandFor(11);

    commit(new TopologyCommand.DrainNode(3, true));

    assertNoCommandFor(1);
  }

  @Test
  void moveStartsOnlyOnceItsPeersAndTargetHaveAppliedTheView() {
    commit(new TopologyCommand.DrainNode(3, true));
    view = view.withAppliedIndex(7);
    statuses.put(1, member(1, 7));
    statuses.put(4, member(4, 7));
    assertNoCommandFor(20);

    statuses.put(2, member(2, 7));

    assertThat(runOnceAfter(1)).containsInstanceOf(TopologyCommand.BeginVoterMove.class);
  }

  @Test
  void replacementOfALostNodeDoesNotCancelItsRebuild() {
    view = view.withCluster(NodesTest.cluster("main"), OptionalInt.empty());
    BrokerName broker = view.brokers().getLast();
    commit(new RebuildBroker(broker, 4, view.topology().cellAssignments(broker), true));

    view = view.withReplacement(3, NEW_NODE);

    assertNoCommandFor(1);
    assertThat(view.topology().hostOf(broker)).isEqualTo(4);
  }

  @Test
  void drainWithoutControllerIsReportedAsWaiting() {
    commit(new TopologyCommand.DrainNode(3, true));

    assertThat(PlacementReport.withoutController(view).waiting())
        .singleElement()
        .matches(waiting -> waiting.node() == 3 && waiting.reason().equals("no_controller"));
  }

  private void assertVoterRebuiltAfterFullTimeout() {
    assertNoCommandFor(LOST_AFTER_SECONDS);
    var voter = new BrokerName(BrokerName.VOTERS, 3);
    assertThat(runOnceAfter(1))
        .contains(new RebuildBroker(voter, 4, view.topology().cellAssignments(voter), true));
  }

  private void assertNoCommandFor(int seconds) {
    for (int second = 1; second <= seconds; second++) {
      assertThat(runOnceAfter(1)).as("second %d", second).isEmpty();
    }
  }

  private Optional<TopologyCommand> runOnceAfter(int seconds) {
    nowNanos += TimeUnit.SECONDS.toNanos(seconds);
    return controller.runOnce(
        new PlacementController.Observation(
            isController,
            isInSync,
            view,
            List.of(1, 2, 3, 4),
            statuses,
            joiningNodes,
            List.of(ADDRESS)),
        nowNanos);
  }

  private void commit(TopologyCommand command) {
    view = view.withTopology(view.topology().apply(command, 1));
  }

  private static NodeStatus member(int id) {
    return member(id, 0);
  }

  private static NodeStatus member(int id, long appliedIndex) {
    return status(new UUID(0, id), new UUID(1, 1), ADDRESS, appliedIndex);
  }

  private static NodeStatus status(UUID node, UUID deployment, String joinList) {
    return status(node, deployment, joinList, 0);
  }

  private static NodeStatus status(UUID node, UUID deployment, String joinList, long appliedIndex) {
    return new NodeStatus(
        node,
        deployment,
        List.of(),
        List.of(),
        NodeIncarnations.initial(node),
        List.of(joinList),
        List.of(),
        List.of(),
        "",
        /* requiresAuthentication= */ false,
        /* safeMode= */ false,
        Build.CURRENT,
        new QuorumStatus(appliedIndex, OptionalLong.of(0), true, 0, Set.of(), FeatureLevel.LATEST),
        MigrationStatus.NONE,
        new BrokersStatus(new NodeCapacity("", 1 << 30, 1 << 30, 0, 10, 10), Map.of(), Map.of()));
  }
}
