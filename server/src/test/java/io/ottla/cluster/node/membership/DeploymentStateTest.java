package io.ottla.cluster.node.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.directory.identity.NodeIncarnations;
import io.ottla.cluster.node.membership.DeploymentState.Created;
import io.ottla.cluster.node.membership.DeploymentState.Rejected;
import io.ottla.cluster.node.membership.DeploymentState.Result;
import io.ottla.replication.api.TestEntries;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.ClusterIdentity.BrokerIdentity;
import io.ottla.state.metadata.Precedence;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class DeploymentStateTest {
  private final List<DeploymentView> views = new ArrayList<>();
  private final DeploymentState state =
      new DeploymentState(Optional.of(DeploymentView.EMPTY), views::add);
  private long index;

  private static ClusterIdentity cluster(String name) {
    return new ClusterIdentity(
        UUID.randomUUID(),
        1,
        name,
        name,
        3,
        168,
        UUID.randomUUID(),
        List.of(new BrokerIdentity(1, "10.0.0.1", 8080, 7)),
        7,
        false,
        List.of(),
        Optional.empty(),
        Precedence.FIRST);
  }

  private Result apply(DeploymentCommand command) throws IOException {
    ByteBuffer payload = ByteBuffer.wrap(NodeJson.write(command));
    return state.apply(TestEntries.of(++index, 1, 7, payload));
  }

  private DeploymentView view() {
    return views.getLast();
  }

  @Test
  void neverReusesClusterNumber() throws IOException {
    ClusterIdentity first = cluster("a");
    assertThat(apply(DeploymentCommand.create(first, 0, List.of(1))))
        .isEqualTo(new Created(first.withNumber(1)));
    apply(DeploymentCommand.delete(first.clusterId()));

    Result second = apply(DeploymentCommand.create(cluster("a"), 0, List.of(1)));

    assertThat(((Created) second).identity().number()).isEqualTo(2);
  }

  @Test
  void rejectsDuplicateClusterName() throws IOException {
    apply(DeploymentCommand.create(cluster("a"), 0, List.of(1)));

    assertThat(apply(DeploymentCommand.create(cluster("a"), 0, List.of(1))))
        .isEqualTo(new Rejected("cluster a already exists"));
    assertThat(view().clusters()).hasSize(1);
  }

  @Test
  void commandsAreIdempotent() throws IOException {
    ClusterIdentity identity = cluster("a");
    UUID newNode = UUID.randomUUID();
    for (DeploymentCommand command :
        List.of(
            DeploymentCommand.create(identity, 0, List.of(1)),
            DeploymentCommand.markProvisioned(identity.clusterId(), 2),
            DeploymentCommand.replaceNode(1, newNode),
            DeploymentCommand.delete(identity.clusterId()))) {
      Result firstResult = apply(command);
      DeploymentView after = view();

      assertThat(apply(command)).isEqualTo(firstResult);
      assertThat(view()).isEqualTo(after.withAppliedIndex(index));
    }
  }

  @Test
  void repeatedCreateDoesNotRestoreDeletedCluster() throws IOException {
    ClusterIdentity identity = cluster("a");
    apply(DeploymentCommand.create(identity, 0, List.of(1)));
    apply(DeploymentCommand.delete(identity.clusterId()));

    assertThat(apply(DeploymentCommand.create(identity, 0, List.of(1))))
        .isEqualTo(new Rejected("the cluster was deleted concurrently"));
    assertThat(view().clusters()).isEmpty();
    assertThat(view().deletedClusterIds()).containsExactly(identity.clusterId());
  }

  @Test
  void checkpointRestoresEntireView() throws IOException {
    ClusterIdentity identity = cluster("a");
    apply(DeploymentCommand.create(identity, 0, List.of(1)));
    apply(DeploymentCommand.markProvisioned(identity.clusterId(), 3));
    apply(DeploymentCommand.replaceNode(2, UUID.randomUUID()));
    DeploymentView before = view();

    state.restore(Optional.of(state.capture().state()));

    assertThat(view()).isEqualTo(before);
  }

  @Test
  void replayedViewDoesNotRestoreReplacedNode() throws IOException {
    UUID localNode = UUID.randomUUID();
    UUID replacement = UUID.randomUUID();
    NodeFile before =
        new NodeFile(
            1,
            1,
            localNode,
            UUID.randomUUID(),
            List.of(localNode, UUID.randomUUID()),
            List.of(),
            true,
            NodeIncarnations.initial(localNode));
    apply(DeploymentCommand.replaceNode(2, UUID.randomUUID()));
    DeploymentView older = view();
    apply(DeploymentCommand.replaceNode(2, replacement));

    NodeFile after = view().updateNodeFile(before);

    assertThat(after.nodes()).containsExactly(localNode, replacement);
    assertThat(older.updateNodeFile(after)).isEqualTo(after);
  }
}
