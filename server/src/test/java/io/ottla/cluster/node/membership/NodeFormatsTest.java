package io.ottla.cluster.node.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.node.placement.BrokerAssignment;
import io.ottla.cluster.node.placement.BrokerName;
import io.ottla.cluster.node.placement.Topology;
import io.ottla.cluster.node.placement.TopologyCommand;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.replication.api.TestEntries;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.ClusterIdentity.BrokerIdentity;
import io.ottla.state.metadata.Precedence;
import io.ottla.state.metadata.RestoreRecord;
import io.ottla.state.metadata.TopicClaims;
import io.ottla.testkit.Golden;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Pins the persisted formats of the controller quorum: entries, checkpoint and bootstrap state. */
class NodeFormatsTest {
  private static final UUID CLUSTER = new UUID(0, 1);
  private static final List<DeploymentCommand> COMMANDS =
      List.of(
          DeploymentCommand.create(cluster(), 9092, List.of(1)),
          DeploymentCommand.markProvisioned(CLUSTER, 2),
          DeploymentCommand.setKafkaPort(CLUSTER, 9192),
          DeploymentCommand.replaceNode(3, new UUID(0, 3)),
          DeploymentCommand.updateTokens("", "{}"),
          DeploymentCommand.delete(new UUID(0, 4)));
  private static final BrokerName BROKER = new BrokerName(CLUSTER, 1);
  private static final BrokerName VOTER = new BrokerName(BrokerName.VOTERS, 1);
  private static final List<TopologyCommand> TOPOLOGY_COMMANDS =
      List.of(
          new TopologyCommand.AssignCluster(CLUSTER, List.of(1)),
          new TopologyCommand.AddNode(4, new UUID(0, 6)),
          new TopologyCommand.DrainNode(1, true),
          new TopologyCommand.BeginReassignment(
              BROKER, 4, Topology.INITIAL.cellAssignments(BROKER)),
          new TopologyCommand.BeginHandover(10),
          new TopologyCommand.FinishReassignment(10),
          new TopologyCommand.CancelReassignment(10),
          new TopologyCommand.RebuildBroker(
              VOTER, 4, Topology.INITIAL.cellAssignments(VOTER), true),
          new TopologyCommand.RemoveNode(1));

  private static final List<DeploymentCommand> SPLIT_COMMANDS =
      List.of(
          DeploymentCommand.updateTopology(new TopologyCommand.RaiseFeatureLevel(1)),
          DeploymentCommand.split(
              cluster().split(2, 200), new TopologyCommand.BeginSplit(CLUSTER, 1, 2)),
          DeploymentCommand.updateTopology(new TopologyCommand.MarkBootstrapped(17, List.of(2))),
          DeploymentCommand.updateTopology(new TopologyCommand.FinishSplit(17)));

  private static final List<BrokerAssignment> CELL_AFTER_SPLIT =
      List.of(new BrokerAssignment(4, 10), new BrokerAssignment(4, 17), new BrokerAssignment(3, 0));
  private static final List<TopologyCommand> REBUILD_COMMANDS =
      List.of(
          new TopologyCommand.MarkLost(4, true),
          new TopologyCommand.RebuildBroker(BROKER, 2, CELL_AFTER_SPLIT, true),
          new TopologyCommand.FinishRebuild(21),
          new TopologyCommand.FinishVoterMove(14),
          new TopologyCommand.BeginVoterMove(
              VOTER,
              5,
              List.of(
                  new BrokerAssignment(4, 14),
                  new BrokerAssignment(2, 0),
                  new BrokerAssignment(3, 0))),
          new TopologyCommand.ReturnVoter(24),
          new TopologyCommand.RecoverCell(
              BROKER,
              5,
              List.of(
                  new BrokerAssignment(2, 21),
                  new BrokerAssignment(4, 17),
                  new BrokerAssignment(3, 0)),
              List.of(1, 2),
              List.of(0, 1),
              10_005));

  private static final DeploymentCommand CLAIM =
      DeploymentCommand.claimTopics(
          new TopicClaims.Claim(
              "c1",
              Precedence.FIRST,
              Map.of("t", new Precedence(List.of("c0"))),
              List.of("c2"),
              Map.of("u", 1L)));

  private static final DeploymentCommand RESTORE =
      DeploymentCommand.recordRestore(
          RestoreRecord.running(new UUID(0, 9), 1, 1_000, false, Optional.of(new UUID(0, 1))));

  private static ClusterIdentity cluster() {
    var brokers = List.of(new BrokerIdentity(1, "10.0.0.1", 8080, 100));
    return new ClusterIdentity(
        CLUSTER,
        1,
        "c1",
        "logs/c1",
        3,
        168,
        new UUID(0, 2),
        brokers,
        100,
        false,
        List.of(),
        Optional.empty(),
        Precedence.FIRST);
  }

  @Test
  void entriesAndCheckpointMatchGoldenBytes() throws IOException {
    Golden golden = Golden.named("deployment-group");
    DeploymentState state = new DeploymentState(Optional.of(DeploymentView.EMPTY), _ -> {});
    long index = 0;
    for (DeploymentCommand command : COMMANDS) {
      ByteBuffer payload = ByteBuffer.wrap(NodeJson.write(command));
      index++;
      golden.add("entry " + index, payload);
      state.apply(TestEntries.of(index, 1, 1_000, payload));
    }
    golden.add("the state in a checkpoint", state.capture().state());
    SimulatedDisk disk = new SimulatedDisk();
    Path data = Path.of("/");
    DeploymentView initialView =
        BootstrapState.create(List.of(cluster()), 2, 3, "{}", TopicClaims.NONE).view();
    new BootstrapState(new UUID(0, 5), initialView).write(disk, data);
    golden.add(".bootstrap-state", disk.readAll(BootstrapState.path(data)));

    for (TopologyCommand command : TOPOLOGY_COMMANDS) {
      ByteBuffer payload =
          ByteBuffer.wrap(NodeJson.write(DeploymentCommand.updateTopology(command)));
      golden.add("entry " + ++index, payload);
      assertThat(state.apply(TestEntries.of(index, 1, 1_000, payload)))
          .isNotInstanceOf(DeploymentState.Rejected.class);
      if (command instanceof TopologyCommand.BeginHandover
          || command instanceof TopologyCommand.RemoveNode) {
        golden.add("the state after it", state.capture().state());
        state.restore(Optional.of(state.capture().state()));
      }
    }
    for (DeploymentCommand command : SPLIT_COMMANDS) {
      ByteBuffer payload = ByteBuffer.wrap(NodeJson.write(command));
      golden.add("entry " + ++index, payload);
      assertThat(state.apply(TestEntries.of(index, 1, 1_000, payload)))
          .isNotInstanceOf(DeploymentState.Rejected.class);
      if (command.identity().isPresent()) {
        golden.add("the state after it", state.capture().state());
        state.restore(Optional.of(state.capture().state()));
      }
    }
    for (TopologyCommand command : REBUILD_COMMANDS) {
      ByteBuffer payload =
          ByteBuffer.wrap(NodeJson.write(DeploymentCommand.updateTopology(command)));
      golden.add("entry " + ++index, payload);
      assertThat(state.apply(TestEntries.of(index, 1, 1_000, payload)))
          .isNotInstanceOf(DeploymentState.Rejected.class);
      state.restore(Optional.of(state.capture().state()));
    }
    for (DeploymentCommand command : List.of(CLAIM, RESTORE)) {
      ByteBuffer payload = ByteBuffer.wrap(NodeJson.write(command));
      golden.add("entry " + ++index, payload);
      state.apply(TestEntries.of(index, 1, 1_000, payload));
    }
    state.restore(Optional.of(state.capture().state()));
    golden.add("the state after it", state.capture().state());
    golden.verify();
  }

  @Test
  void goldenFileCoversEveryCommandType() {
    assertThat(
            Stream.concat(
                Stream.concat(TOPOLOGY_COMMANDS.stream(), REBUILD_COMMANDS.stream()),
                SPLIT_COMMANDS.stream().flatMap(command -> command.topologyCommand().stream())))
        .<Class<?>>map(Object::getClass)
        .containsOnly(TopologyCommand.class.getPermittedSubclasses());
    assertThat(Stream.of(COMMANDS, SPLIT_COMMANDS, List.of(CLAIM, RESTORE)).flatMap(List::stream))
        .map(DeploymentCommand::kind)
        .containsOnly(DeploymentCommand.CommandKind.values());
  }
}
