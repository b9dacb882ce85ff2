package io.ottla.cluster.node.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.directory.identity.NodeIncarnations;
import io.ottla.cluster.node.placement.BrokerAssignment;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.remote.RaftInbox;
import io.ottla.replication.rpc.Frame;
import io.ottla.replication.rpc.PeerConnection;
import io.ottla.replication.rpc.PeerServer;
import io.ottla.replication.transport.ClusterNetwork;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests which connections node 1 of a two-node deployment accepts. */
class NodeLinksTest {
  private static final long SINCE_INDEX = 0;
  private static final int ANY_KIND = 1;

  private final UUID localNode = UUID.randomUUID();
  private final UUID lostNode = UUID.randomUUID();
  private final UUID replacement = UUID.randomUUID();
  private final ClusterNetwork cluster =
      new ClusterNetwork(
          UUID.randomUUID(), List.of(new GroupSpec(1, UUID.randomUUID(), List.of(1, 2), 1)));
  private final NodeFile file =
      new NodeFile(
          2,
          1,
          localNode,
          UUID.randomUUID(),
          List.of(localNode, lostNode),
          List.of(),
          true,
          NodeIncarnations.initial(localNode));

  @AutoClose private PeerServer server;
  @AutoClose private NodeLinks links;

  @BeforeEach
  void startNode() throws IOException {
    server =
        PeerServer.start(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), Optional.empty());
    InetSocketAddress address = server.address();
    String unreachableAddress = address.getHostString() + ":1";
    NodeStatusTracker statusTracker =
        new NodeStatusTracker(
            unreachableAddress,
            List.of(unreachableAddress),
            Optional.empty(),
            Duration.ofSeconds(1));
    links = new NodeLinks(cluster, server, statusTracker, Optional.empty(), file);
    links.update(
        List.of(new BrokerAssignment(1, SINCE_INDEX), new BrokerAssignment(2, SINCE_INDEX)));
  }

  /**
   * Connects to broker 1 as node 2 with the given node UUID. The service name identifies both ends
   * of the link, the receiver first: each by its node's incarnation, and the index since which that
   * node hosts its broker.
   */
  private PeerConnection connectAs(UUID node) throws IOException {
    String receiver = localNode + "/" + SINCE_INDEX;
    String sender = node + "/" + SINCE_INDEX;
    String service =
        String.join("/", RaftInbox.serviceName(cluster.clusterId(), 1), receiver, sender);
    return PeerConnection.open(server.address(), Optional.empty(), service, HangTimeout.DURATION);
  }

  @Test
  void disconnectsAndRejectsReplacedNode() throws Exception {
    try (PeerConnection connection = connectAs(lostNode)) {
      links.update(file.memberOf(file.deploymentId(), List.of(localNode, replacement), List.of(2)));

      assertThatThrownBy(
              () -> connection.call(Frame.of(ANY_KIND, new byte[0]), HangTimeout.DURATION))
          .isInstanceOf(IOException.class);
      assertThat(connection.isOpen()).isFalse();
    }
    assertThatThrownBy(() -> connectAs(lostNode))
        .hasMessageContaining("is not available on this node");
    assertThatCode(() -> connectAs(replacement).close()).doesNotThrowAnyException();
  }

  @Test
  void rejectsConnectionFromPreviousBrokerAssignment() throws Exception {
    connectAs(lostNode).close();
    links.update(List.of(new BrokerAssignment(1, 0), new BrokerAssignment(2, 17)));
    assertThatThrownBy(() -> connectAs(lostNode))
        .hasMessageContaining("is not available on this node");
  }

  @Test
  void rejectsConnectionFromPreviousQuorumEpoch() throws Exception {
    connectAs(lostNode).close();

    links.updateEpoch(Optional.of(UUID.randomUUID()));

    assertThatThrownBy(() -> connectAs(lostNode))
        .hasMessageContaining("is not available on this node");
  }
}
