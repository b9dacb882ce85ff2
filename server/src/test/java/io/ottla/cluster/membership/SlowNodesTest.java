package io.ottla.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.replication.remote.FaultyProxy;
import io.ottla.replication.rpc.PeerFiles;
import io.ottla.replication.rpc.PeerTls;
import io.ottla.security.tls.CertificateAuthority;
import io.ottla.security.tls.TestCertificates;
import io.ottla.testkit.FreePorts;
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
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three new nodes with TLS, each behind a cable. Their certificate names only the cables' host, so
 * no call finds a way around them.
 */
@Timeout(value = 4, unit = TimeUnit.MINUTES)
@Tag("slow")
class SlowNodesTest {
  private static final Duration PATIENCE = Duration.ofSeconds(90);

  @TempDir private Path directory;

  private final ExecutorService starts = Executors.newVirtualThreadPerTaskExecutor();
  private final List<FaultyProxy> cables = new ArrayList<>();
  private final List<Nodes> nodes = new CopyOnWriteArrayList<>();
  private List<Integer> ports;
  private PeerTls tls;
  private volatile boolean stopping;
  private volatile String waitsFor = "";

  @BeforeEach
  void layCables() throws IOException {
    CertificateAuthority authority = TestCertificates.copyTo(directory);
    authority.issue("node", List.of("127.0.0.1")); // the shared one names localhost, too
    tls =
        PeerTls.open(
            new PeerFiles(
                directory.resolve("node.pem"),
                directory.resolve("node-key.pem"),
                authority.certificate()));
    ports = FreePorts.find(3);
    for (int port : ports) {
      cables.add(new FaultyProxy(() -> new InetSocketAddress("localhost", port)));
    }
  }

  private void start(int port) throws IOException {
    NodeConfig config =
        new NodeConfig(
            "localhost:" + port,
            cables.stream().map(cable -> "127.0.0.1:" + cable.address().getPort()).toList(),
            Optional.of(tls),
            "http://127.0.0.1:" + port,
            List.of(Files.createDirectories(directory.resolve("node-" + port))),
            () -> "",
            new SystemDisk(),
            InstantSource.system(),
            ReplicationSettings.production(),
            NodeConfig.NodePolicy.USUAL);
    var _ =
        starts.submit(() -> nodes.add(Nodes.open(config, () -> stopping, what -> waitsFor = what)));
  }

  private void found() throws IOException {
    for (int port : ports) {
      start(port);
    }
    Awaitility.await()
        .atMost(PATIENCE)
        .until(
            () -> nodes.size() == 3 && nodes.stream().allMatch(local -> local.quorum().isWhole()));
  }

  @AfterEach
  void close() throws IOException {
    stopping = true;
    starts.close();
    for (Nodes node : nodes) {
      node.close();
    }
    for (FaultyProxy cable : cables) {
      cable.close();
    }
  }

  @Test
  void nodesFoundADeploymentAndAgreeThoughEachHandshakeTakesSixSeconds() throws Exception {
    cables.forEach(cable -> cable.delayResponses(Duration.ofSeconds(6), Duration.ZERO));

    found();
    Nodes follower =
        nodes.stream().filter(node -> !node.quorum().isLeading()).findAny().orElseThrow();
    follower.controller().shareTokens("", "by a follower");

    assertThat(follower.quorum().view().tokens()).isEqualTo("by a follower");
  }

  /** Its answer would come before the call's limit, but after that of a command. */
  @Test
  void aCallEndsWhenItsNodeFallsSilent() throws Exception {
    found();
    BrokerControl fallsSilent =
        (_, _, _) -> {
          cables.forEach(
              cable -> cable.delayResponses(Duration.ofSeconds(12), Duration.ofSeconds(12)));
          return "a late answer";
        };

    assertThat(answerOf(fallsSilent)).contains("does not answer", "no answer of");
  }

  @Test
  void aCallWaitsForASlowNodeThatIsHeard() throws Exception {
    found();
    BrokerControl slow =
        (_, _, _) ->
            new CompletableFuture<String>()
                .completeOnTimeout("a late answer", 5, TimeUnit.SECONDS)
                .join();

    assertThat(answerOf(slow)).isEqualTo("a late answer");
  }

  /** Has one node call another, which answers with the given control. */
  private String answerOf(BrokerControl control) {
    Nodes asked = nodes.getLast();
    asked.brokers().serve(control, (_, _) -> List.of(), (_, _) -> Optional.empty());
    return nodes
        .getFirst()
        .brokers()
        .control(asked.members().id(), UUID.randomUUID(), 1, BrokerControl.BrokerAction.STOP);
  }

  @Test
  void aNodeThatCannotFoundADeploymentSaysWhyAnotherIsNotHeard() throws Exception {
    cables.get(1).close();

    start(ports.getFirst());

    Awaitility.await()
        .atMost(Duration.ofSeconds(20))
        .until(() -> waitsFor, text -> text.contains(ConnectException.class.getSimpleName()));
  }
}
