package io.ottla.cluster.node.membership;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.directory.identity.NodeIncarnations;
import io.ottla.cluster.node.placement.NodeCapacity;
import io.ottla.replication.rpc.RpcCodec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/**
 * Tests how a node interprets the status of a peer, including one that runs a different version.
 */
class NodeStatusTest {
  private static final UUID DEPLOYMENT = UUID.randomUUID();
  private static final UUID LOCAL = UUID.randomUUID();
  private static final UUID PEER = UUID.randomUUID();
  private static final UUID NEW = UUID.randomUUID();

  private static NodeFile file(List<Integer> replaced) {
    return new NodeFile(
        1,
        1,
        LOCAL,
        DEPLOYMENT,
        List.of(LOCAL, PEER),
        replaced,
        true,
        NodeIncarnations.initial(LOCAL));
  }

  private static NodeStatus status(UUID deployment, List<UUID> nodes, List<Integer> replaced) {
    return new NodeStatus(
        PEER,
        deployment,
        nodes,
        replaced,
        NodeIncarnations.initial(PEER),
        List.of(),
        List.of(),
        List.of(),
        "http://10.0.0.2:8080",
        /* requiresAuthentication= */ false,
        /* safeMode= */ false,
        Build.CURRENT,
        QuorumStatus.NONE,
        MigrationStatus.NONE,
        BrokersStatus.NONE);
  }

  @Test
  void detectsReplacementOnlyIfOwnDeploymentReassignedNodeId() {
    NodeFile localFile = file(List.of());

    assertThat(status(DEPLOYMENT, List.of(NEW, PEER), List.of(1)).reportsReplaced(localFile))
        .isTrue();
    assertThat(status(DEPLOYMENT, List.of(LOCAL, PEER), List.of()).reportsReplaced(localFile))
        .isFalse();
    assertThat(status(DEPLOYMENT, List.of(LOCAL, NEW), List.of(2)).reportsReplaced(localFile))
        .isFalse();
    assertThat(status(UUID.randomUUID(), List.of(NEW, PEER), List.of(1)).reportsReplaced(localFile))
        .isFalse();
  }

  @Test
  void staleStatusDoesNotMarkReplacementAsReplaced() {
    NodeFile replacementFile = file(List.of(1));

    assertThat(status(DEPLOYMENT, List.of(NEW, PEER), List.of()).reportsReplaced(replacementFile))
        .isFalse();
  }

  /** Otherwise, in a rolling upgrade, old nodes would consider the upgraded nodes unreachable. */
  @Test
  void ignoresUnknownFieldsFromNewerVersion() throws IOException {
    NodeStatus status = status(DEPLOYMENT, List.of(LOCAL, PEER), List.of());
    String newer = responseJson(status).replaceFirst("[{]", "{\"more\":[1],");

    assertThat(decode(newer)).isEqualTo(status);
  }

  @Test
  void newMeasurementIsSentWithoutTheOtherPartsAndIsNoChange() throws IOException {
    NodeStatus before = status(DEPLOYMENT, List.of(LOCAL, PEER), List.of());
    NodeStatus after =
        before.withBrokers(before.brokers().withCapacity(new NodeCapacity("", 100, 40, 0, 0, 0)));
    NodeStatusCodec sender = new NodeStatusCodec();
    NodeStatusCodec receiver = new NodeStatusCodec();

    Map<String, ByteBuffer> first = sender.encode(before);
    Map<String, ByteBuffer> second = sender.encode(after);

    assertThat(receiver.decode(first)).isEqualTo(before);
    assertThat(receiver.decode(second)).isEqualTo(after);
    assertThat(second).containsOnlyKeys("status.node", "status.capacity", "status.brokers");
    assertThat(second.keySet())
        .filteredOn(part -> !second.get(part).equals(first.get(part)))
        .containsExactly("status.capacity");
    assertThat(after.withoutMeasurements()).isEqualTo(before.withoutMeasurements());
  }

  @Test
  void parsesContainerHostNameAndIpv6Address() {
    assertThat(NodeAddress.ofUrl("http://my_ottla_1:8080"))
        .isEqualTo(new NodeAddress("my_ottla_1", 8080));
    assertThat(NodeAddress.ofUrl("https://[::1]:8443")).isEqualTo(new NodeAddress("::1", 8443));
  }

  @Test
  void missingOrUnsupportedFeatureLevelIsRejected() throws IOException {
    String statusJson = responseJson(status(DEPLOYMENT, List.of(LOCAL, PEER), List.of()));
    assertThatThrownBy(() -> decode(statusJson.replace("level\":-1", "other\":0")))
        .isInstanceOf(IOException.class);
    NodeStatus older = decode(statusJson);
    NodeStatus newer = decode(statusJson.replace("level\":-1", "level\":99"));
    assertThatThrownBy(() -> Build.CURRENT.requireCompatibleWith(List.of(older, newer)))
        .hasMessageContaining("feature level 99")
        .hasMessageContaining("upgrade this node");
  }

  private static String responseJson(NodeStatus status) throws IOException {
    return UTF_8
        .decode(ByteBuffer.wrap(RpcCodec.encodeResponse(status)).position(Integer.BYTES))
        .toString();
  }

  private static NodeStatus decode(String json) throws IOException {
    byte[] bytes = json.getBytes(UTF_8);
    ByteBuffer response = ByteBuffer.allocate(Integer.BYTES + bytes.length);
    response.putInt(bytes.length).put(bytes).flip();
    return RpcCodec.decodeResponse(NodeStatus.class, response);
  }
}
