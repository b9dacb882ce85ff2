package io.ottla.cluster.node.membership;

import static io.ottla.platform.result.Rejections.errorOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.directory.space.DiskReserve;
import io.ottla.driver.FreePorts;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.replication.remote.FaultyProxy;
import io.ottla.replication.rpc.PeerFiles;
import io.ottla.replication.rpc.PeerTls;
import io.ottla.security.tls.CertificateAuthority;
import io.ottla.security.tls.ReloadListener;
import io.ottla.security.tls.TestCertificates;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Tests three new TLS nodes, each behind a proxy that can delay traffic. The certificate is valid
 * only for the proxies' host, so no call can bypass them.
 */
@Tag("soak")
@Isolated("a command's timeout allows one delayed handshake, but not an election as well")
class SlowNodesTest {
  private static final ServiceError LATE_RESPONSE =
      ServiceError.of(ErrorCode.BROKER_FAILED, "a late response");

  @TempDir private Path directory;

  private final ExecutorService startupExecutor = Executors.newVirtualThreadPerTaskExecutor();
  private final List<FaultyProxy> proxies = new ArrayList<>();
  private final List<Nodes> nodes = new CopyOnWriteArrayList<>();
  private List<Integer> ports;
  private PeerTls tls;
  private volatile boolean stopping;
  private volatile String waitReason = "";

  @BeforeEach
  void startProxies() throws IOException {
    CertificateAuthority authority = TestCertificates.copyTo(directory);
    // The shared certificate would also be valid for localhost.
    TestCertificates.issue(authority, "node", List.of("127.0.0.1"));
    tls =
        PeerTls.open(
            new PeerFiles(
                directory.resolve("node.pem"),
                directory.resolve("node-key.pem"),
                authority.certificate(),
                Optional.empty()),
            "127.0.0.1",
            ReloadListener.NONE);
    ports = FreePorts.find(3);
    for (int port : ports) {
      proxies.add(new FaultyProxy(() -> new InetSocketAddress("localhost", port)));
    }
  }

  private void start(int port) throws IOException {
    NodeConfig config =
        new NodeConfig(
            "localhost:" + port,
            "localhost:" + port,
            proxies.stream().map(proxy -> "127.0.0.1:" + proxy.address().getPort()).toList(),
            Optional.of(tls),
            "http://127.0.0.1:" + port,
            List.of(Files.createDirectories(directory.resolve("node-" + port))),
            () -> "",
            new SystemDisk(),
            DiskReserve.automatic(),
            InstantSource.system(),
            ReplicationSettings.production(),
            NodeConfig.NodePolicy.DEFAULT);
    var _ =
        startupExecutor.submit(
            () -> nodes.add(Nodes.open(config, () -> stopping, reason -> waitReason = reason)));
  }

  private void bootstrap() throws IOException {
    for (int port : ports) {
      start(port);
    }
    Awaitility.await()
        .until(
            () -> nodes.size() == 3 && nodes.stream().allMatch(local -> local.quorum().isInSync()));
  }

  @AfterEach
  void close() throws IOException {
    stopping = true;
    startupExecutor.close();
    for (Nodes node : nodes) {
      node.close();
    }
    for (FaultyProxy proxy : proxies) {
      proxy.close();
    }
  }

  @Test
  void bootstrapsAndCommitsDespiteSixSecondHandshakes() throws Exception {
    proxies.forEach(proxy -> proxy.delayResponses(Duration.ofSeconds(6), Duration.ZERO));

    bootstrap();
    Nodes follower =
        nodes.stream().filter(node -> !node.quorum().isController()).findAny().orElseThrow();
    follower.controllerClient().replicateTokens("", "by a follower");

    assertThat(follower.quorum().view().tokens()).isEqualTo("by a follower");
  }

  /** The response would arrive within the RPC timeout, but after the timeout of a command. */
  @Test
  void callFailsWhenPeerBecomesUnresponsive() throws Exception {
    bootstrap();
    BrokerControl unresponsive =
        (_, _, _) -> {
          proxies.forEach(
              proxy -> proxy.delayResponses(Duration.ofSeconds(12), Duration.ofSeconds(12)));
          throw LATE_RESPONSE.exception();
        };

    assertThat(callPeer(unresponsive).detail()).contains("did not respond", "no response from");
  }

  @Test
  void callWaitsForSlowButReachablePeer() throws Exception {
    bootstrap();
    BrokerControl slow =
        (_, _, _) -> {
          throw new CompletableFuture<ServiceError>()
              .completeOnTimeout(LATE_RESPONSE, 5, TimeUnit.SECONDS)
              .join()
              .exception();
        };

    assertThat(callPeer(slow)).isEqualTo(LATE_RESPONSE);
  }

  /**
   * Sends a broker control request to a peer that serves it with the given handler, and returns the
   * error.
   */
  private ServiceError callPeer(BrokerControl control) {
    Nodes peer = nodes.getLast();
    peer.remoteBrokers().registerHandlers(control, (_, _) -> List.of(), (_, _) -> Optional.empty());
    return errorOf(() ->
        nodes
            .getFirst()
            .remoteBrokers()
            .startOrStop(
                peer.members().id(), UUID.randomUUID(), 1, BrokerControl.BrokerAction.STOP));
  }

  @Test
  void blockedBootstrapReportsWhyPeerIsUnreachable() throws Exception {
    proxies.get(1).close();

    start(ports.getFirst());

    Awaitility.await()
        .until(() -> waitReason, text -> text.contains(ConnectException.class.getSimpleName()));
  }
}
