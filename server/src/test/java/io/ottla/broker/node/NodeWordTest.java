package io.ottla.broker.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.broker.identity.NodeFile;
import io.ottla.broker.identity.NodeStarts;
import io.ottla.metadata.BrokerIdentity;
import io.ottla.metadata.ClusterIdentity;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** What a node learns about its own place from the others. */
class NodeWordTest {
  private static final UUID DEPLOYMENT = UUID.randomUUID();
  private static final UUID OWN = UUID.randomUUID();
  private static final UUID OTHER = UUID.randomUUID();
  private static final UUID NEW = UUID.randomUUID();

  private static NodeFile file(List<Integer> replaced) {
    return new NodeFile(
        1, 1, OWN, DEPLOYMENT, List.of(OWN, OTHER), replaced, true, NodeStarts.none(OWN));
  }

  private static NodeWord word(UUID deployment, List<UUID> nodes, List<Integer> replaced) {
    return new NodeWord(
        OTHER,
        deployment,
        nodes,
        replaced,
        NodeStarts.none(OTHER),
        List.of(),
        List.of(),
        "http://10.0.0.2:8080",
        true,
        GrowthWord.NONE,
        0,
        Optional.empty());
  }

  @Test
  void aNodeIsReplacedOnlyIfItsOwnDeploymentHasGivenItsPlaceAway() {
    NodeFile own = file(List.of());

    assertThat(word(DEPLOYMENT, List.of(NEW, OTHER), List.of(1)).knowsReplaced(own)).isTrue();
    assertThat(word(DEPLOYMENT, List.of(OWN, OTHER), List.of()).knowsReplaced(own)).isFalse();
    assertThat(word(DEPLOYMENT, List.of(OWN, NEW), List.of(2)).knowsReplaced(own)).isFalse();
    assertThat(word(UUID.randomUUID(), List.of(NEW, OTHER), List.of(1)).knowsReplaced(own))
        .isFalse();
  }

  @Test
  void aNodeThatDoesNotKnowOfAReplacementYetSaysNothingAboutTheNewNode() {
    NodeFile newOne = file(List.of(1));

    assertThat(word(DEPLOYMENT, List.of(NEW, OTHER), List.of()).knowsReplaced(newOne)).isFalse();
  }

  @Test
  void whatAnOlderBuildDoesNotSayIsLeftOpen() throws IOException {
    String said = new String(NodeJson.write(word(DEPLOYMENT, List.of(OWN), List.of())), UTF_8);
    String older = said.replaceAll(",\"kafka\":[^,}]*", "");

    assertThat(older).isNotEqualTo(said);
    assertThat(NodeJson.readWord(UTF_8.encode(older)).kafka()).isEmpty();
    String listed =
        "{\"applied_index\":1,\"next_cluster_number\":1,\"clusters\":[{\"made_on\":[1],\"identity\":"
            + new String(NodeJson.write(identity()), UTF_8)
            + "}],\"deleted\":[],\"replacements\":[],\"tokens\":\"\"}";
    DeploymentView view = NodeJson.read(UTF_8.encode(listed), DeploymentView.class);
    assertThat(view.clusters().getFirst().kafkaPort()).isEmpty();
  }

  private static ClusterIdentity identity() {
    return new ClusterIdentity(
        OWN, 0, "c1", "c1", 3, 168, OTHER, List.of(new BrokerIdentity(1, "h", 1, 0)), 0);
  }

  /** Otherwise, the nodes that are upgraded last would take the others for gone. */
  @Test
  void whatANewerBuildSaysInAdditionIsSkipped() throws IOException {
    NodeWord word = word(DEPLOYMENT, List.of(OWN, OTHER), List.of());
    String newer = new String(NodeJson.write(word), UTF_8).replaceFirst("[{]", "{\"more\":[1],");

    assertThat(NodeJson.readWord(ByteBuffer.wrap(newer.getBytes(UTF_8)))).isEqualTo(word);
  }

  @Test
  void aNodesAddressMayBeTheNameOfAContainer() {
    assertThat(NodeAddress.ofUrl("http://my_ottla_1:8080"))
        .isEqualTo(new NodeAddress("my_ottla_1", 8080));
    assertThat(NodeAddress.ofUrl("https://[::1]:8443")).isEqualTo(new NodeAddress("::1", 8443));
  }
}
