package io.ottla.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.directory.identity.NodeIncarnations;
import io.ottla.cluster.membership.DeploymentState.Result;
import io.ottla.replication.api.Entry;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.ClusterIdentity.BrokerIdentity;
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
        List.of());
  }

  private Result apply(DeploymentCommand command) throws IOException {
    ByteBuffer payload = ByteBuffer.wrap(NodeJson.write(command));
    return state.apply(new Entry(++index, 1, 7, payload));
  }

  private DeploymentView view() {
    return views.getLast();
  }

  @Test
  void aClusterGetsANumberThatNoneEverHad() throws IOException {
    ClusterIdentity first = cluster("a");
    assertThat(
            apply(DeploymentCommand.create(first, 0, List.of(1))).identity().orElseThrow().number())
        .isEqualTo(1);
    apply(DeploymentCommand.delete(first.clusterId()));

    Result second = apply(DeploymentCommand.create(cluster("a"), 0, List.of(1)));

    assertThat(second.refusal()).isEmpty();
    assertThat(second.identity().orElseThrow().number()).isEqualTo(2);
  }

  @Test
  void aNameIsTakenOnce() throws IOException {
    apply(DeploymentCommand.create(cluster("a"), 0, List.of(1)));

    assertThat(apply(DeploymentCommand.create(cluster("a"), 0, List.of(1))).refusal())
        .contains("exists already");
    assertThat(view().clusters()).hasSize(1);
  }

  @Test
  void eachCommandMayArriveTwice() throws IOException {
    ClusterIdentity a = cluster("a");
    UUID fresh = UUID.randomUUID();
    for (DeploymentCommand command :
        List.of(
            DeploymentCommand.create(a, 0, List.of(1)),
            DeploymentCommand.made(a.clusterId(), 2),
            DeploymentCommand.replace(1, fresh),
            DeploymentCommand.delete(a.clusterId()))) {
      Result once = apply(command);
      DeploymentView after = view();

      assertThat(apply(command)).isEqualTo(once);
      assertThat(view()).isEqualTo(after.at(index));
    }
  }

  @Test
  void aDeletedClusterDoesNotComeBack() throws IOException {
    ClusterIdentity a = cluster("a");
    apply(DeploymentCommand.create(a, 0, List.of(1)));
    apply(DeploymentCommand.delete(a.clusterId()));

    assertThat(apply(DeploymentCommand.create(a, 0, List.of(1))).refusal()).contains("deleted");
    assertThat(view().clusters()).isEmpty();
    assertThat(view().deleted()).containsExactly(a.clusterId());
  }

  @Test
  void aCheckpointHoldsAllOfIt() throws IOException {
    ClusterIdentity a = cluster("a");
    apply(DeploymentCommand.create(a, 0, List.of(1)));
    apply(DeploymentCommand.made(a.clusterId(), 3));
    apply(DeploymentCommand.replace(2, UUID.randomUUID()));
    DeploymentView before = view();

    state.restore(Optional.of(state.capture().state()));

    assertThat(view()).isEqualTo(before);
  }

  @Test
  void aViewThatIsReplayedDoesNotBringAReplacedNodeBack() throws IOException {
    UUID own = UUID.randomUUID();
    UUID second = UUID.randomUUID();
    NodeFile before =
        new NodeFile(
            1,
            1,
            own,
            UUID.randomUUID(),
            List.of(own, UUID.randomUUID()),
            List.of(),
            true,
            NodeIncarnations.none(own));
    apply(DeploymentCommand.replace(2, UUID.randomUUID()));
    DeploymentView older = view();
    apply(DeploymentCommand.replace(2, second));

    NodeFile after = view().renewed(before);

    assertThat(after.nodes()).containsExactly(own, second);
    assertThat(older.renewed(after)).isEqualTo(after);
  }
}
