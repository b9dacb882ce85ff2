package io.ottla.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.directory.identity.NodeIncarnations;
import io.ottla.cluster.placement.BrokerAssignment;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.remote.RaftInbox;
import io.ottla.replication.rpc.Frame;
import io.ottla.replication.rpc.PeerConnection;
import io.ottla.replication.rpc.PeerServer;
import io.ottla.replication.transport.ClusterNetwork;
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

/** Node 1 of two, and whom it listens to. */
class NodeLinksTest {
  private static final Duration LIMIT = Duration.ofSeconds(20);
  private static final int ANY_KIND = 1;

  private final UUID own = UUID.randomUUID();
  private final UUID lost = UUID.randomUUID();
  private final UUID next = UUID.randomUUID();
  private final ClusterNetwork cluster =
      new ClusterNetwork(
          UUID.randomUUID(), List.of(new GroupSpec(1, UUID.randomUUID(), List.of(1, 2), 1)));
  private final NodeFile file =
      new NodeFile(
          2,
          1,
          own,
          UUID.randomUUID(),
          List.of(own, lost),
          List.of(),
          true,
          NodeIncarnations.none(own));

  @AutoClose private PeerServer server;
  @AutoClose private NodeLinks links;

  @BeforeEach
  void connect() throws IOException {
    server =
        PeerServer.start(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), Optional.empty());
    InetSocketAddress address = server.address();
    String nobody = address.getHostString() + ":1";
    NodeStatusPoller watch = new NodeStatusPoller(nobody, List.of(nobody), Optional.empty());
    links = new NodeLinks(cluster, server, watch, Optional.empty(), file);
    links.renew(List.of(new BrokerAssignment(1, 0), new BrokerAssignment(2, 0)));
  }

  /** Connects as that node does, which believes to be node 2. */
  private PeerConnection connectAs(UUID node) throws IOException {
    String service =
        RaftInbox.serviceName(cluster.clusterId(), 1) + "/" + own + "/0/" + node + "/0";
    return PeerConnection.open(server.address(), Optional.empty(), service, LIMIT);
  }

  @Test
  void aNodeThatWasReplacedIsNotHeardAnyMore() throws Exception {
    try (PeerConnection before = connectAs(lost)) {
      links.renew(file.memberOf(file.deploymentId(), List.of(own, next), List.of(2)));

      assertThatThrownBy(() -> before.call(Frame.of(ANY_KIND, new byte[0]), LIMIT))
          .isInstanceOf(IOException.class);
      assertThat(before.isOpen()).isFalse();
    }
    assertThatThrownBy(() -> connectAs(lost)).hasMessageContaining("there is no");
    assertThatCode(() -> connectAs(next).close()).doesNotThrowAnyException();
  }

  @Test
  void aFormerStayOfABrokerIsNotHeardAnyMore() throws Exception {
    connectAs(lost).close();
    links.renew(List.of(new BrokerAssignment(1, 0), new BrokerAssignment(2, 17)));
    assertThatThrownBy(() -> connectAs(lost)).hasMessageContaining("there is no");
  }
}
