package io.ottla.cluster.membership;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.directory.identity.NodeIncarnations;
import io.ottla.replication.rpc.RpcCodec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** What a node learns about its own place from the others. */
class NodeStatusTest {
  private static final UUID DEPLOYMENT = UUID.randomUUID();
  private static final UUID OWN = UUID.randomUUID();
  private static final UUID OTHER = UUID.randomUUID();
  private static final UUID NEW = UUID.randomUUID();

  private static NodeFile file(List<Integer> replaced) {
    return new NodeFile(
        1, 1, OWN, DEPLOYMENT, List.of(OWN, OTHER), replaced, true, NodeIncarnations.none(OWN));
  }

  private static NodeStatus word(UUID deployment, List<UUID> nodes, List<Integer> replaced) {
    return new NodeStatus(
        OTHER,
        deployment,
        nodes,
        replaced,
        NodeIncarnations.none(OTHER),
        List.of(),
        List.of(),
        "http://10.0.0.2:8080",
        QuorumStatus.NONE,
        MigrationStatus.NONE,
        0,
        BrokersStatus.NONE);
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

  /** Otherwise, the nodes that are upgraded last would take the others for gone. */
  @Test
  void whatANewerBuildSaysInAdditionIsSkipped() throws IOException {
    NodeStatus word = word(DEPLOYMENT, List.of(OWN, OTHER), List.of());
    String newer = responseJson(word).replaceFirst("[{]", "{\"more\":[1],");

    assertThat(decode(newer)).isEqualTo(word);
  }

  @Test
  void aNodesAddressMayBeTheNameOfAContainer() {
    assertThat(NodeAddress.ofUrl("http://my_ottla_1:8080"))
        .isEqualTo(new NodeAddress("my_ottla_1", 8080));
    assertThat(NodeAddress.ofUrl("https://[::1]:8443")).isEqualTo(new NodeAddress("::1", 8443));
  }

  @Test
  void missingOrUnsupportedFeatureLevelIsRejected() throws IOException {
    String own = responseJson(word(DEPLOYMENT, List.of(OWN, OTHER), List.of()));
    assertThatThrownBy(() -> decode(own.replace("level\":0", "other\":0")))
        .isInstanceOf(IOException.class);
    NodeStatus older = decode(own);
    NodeStatus newer = decode(own.replace("level\":0", "level\":99"));
    assertThatThrownBy(() -> QuorumStatus.requireReadable(List.of(older, newer)))
        .hasMessageContaining("format level 99")
        .hasMessageContaining("upgrade this node");
  }

  private static String responseJson(NodeStatus status) throws IOException {
    return UTF_8
        .decode(ByteBuffer.wrap(RpcCodec.encodeResponse(status)).position(1 + Integer.BYTES))
        .toString();
  }

  private static NodeStatus decode(String json) throws IOException {
    byte[] bytes = json.getBytes(UTF_8);
    ByteBuffer response = ByteBuffer.allocate(1 + Integer.BYTES + bytes.length);
    response.put((byte) 0).putInt(bytes.length).put(bytes).flip();
    return RpcCodec.decodeResponse(new NodeStatusRequest("", false), response);
  }
}
