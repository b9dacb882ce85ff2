package io.ottla.replication.remote;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.HangingDisk;
import io.ottla.replication.RaftBroker;
import io.ottla.replication.RegisterState;
import io.ottla.replication.TestCluster;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.replication.rpc.PeerClient;
import io.ottla.replication.rpc.PeerServer;
import io.ottla.replication.transport.ClusterNetwork;
import io.ottla.replication.transport.RaftBrokerConfig;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;

/**
 * A cluster of three nodes in this JVM, with one broker each and a single group. The nodes
 * communicate only over sockets, through one {@link FaultyProxy} for each client and server pair.
 */
final class RemoteTestCluster implements AutoCloseable {
  static final List<Integer> NODE_IDS = List.of(1, 2, 3);
  static final int GROUP = 1;

  private final UUID clusterId = UUID.randomUUID();
  private final GroupSpec spec = new GroupSpec(GROUP, UUID.randomUUID(), NODE_IDS, 1);
  private final Path directory;
  private final ReplicationSettings settings;
  private final Duration responseTimeout;
  private final Map<Integer, TestNode> runningNodes = new ConcurrentHashMap<>();

  /** The proxies by client node id, then by server node id. */
  private final Map<Integer, Map<Integer, FaultyProxy>> proxies = new HashMap<>();

  final HangingDisk disk = new HangingDisk();
  final List<String> failures = new CopyOnWriteArrayList<>();

  /** A simulated server process with its broker. A restart creates a new instance. */
  final class TestNode {
    final int id;
    final ClusterNetwork network = new ClusterNetwork(clusterId, List.of(spec));
    private final PeerServer server;
    final List<RemoteLink> links = new ArrayList<>();
    final List<LinkHeartbeats> heartbeats = new ArrayList<>();
    final RaftBroker broker;
    volatile RegisterState state;

    private TestNode(int id, boolean existingMember) throws IOException {
      this.id = id;
      server =
          PeerServer.start(
              new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), Optional.empty());
      server.register(RaftInbox.serviceName(clusterId, id), new RaftInbox(network, id));
      LinkHeartbeats.serve(server);
      for (int peerId : NODE_IDS) {
        if (peerId != id) {
          links.add(
              RemoteLink.connect(
                  network,
                  id,
                  peerId,
                  new PeerClient(
                      proxy(id, peerId)::address,
                      Optional.empty(),
                      RaftInbox.serviceName(clusterId, peerId)),
                  responseTimeout));
          heartbeats.add(
              LinkHeartbeats.start(links.getLast(), proxy(id, peerId)::address, Optional.empty()));
        }
      }
      broker =
          RaftBroker.start(
              new RaftBrokerConfig(
                  id,
                  brokerDirectory(id),
                  network,
                  disk.disk(),
                  InstantSource.system(),
                  settings,
                  existingMember),
              _ -> state = new RegisterState(disk.disk(), brokerDirectory(id), GROUP),
              (brokerId, reason, cause) -> failures.add(brokerId + ": " + reason + ": " + cause));
    }

    private void crash() throws IOException {
      server.close();
      heartbeats.forEach(LinkHeartbeats::close);
      links.forEach(RemoteLink::close);
      broker.crash();
    }
  }

  RemoteTestCluster(Path directory, ReplicationSettings settings, Duration responseTimeout)
      throws IOException {
    this.directory = directory;
    this.settings = settings;
    this.responseTimeout = responseTimeout;
    for (int from : NODE_IDS) {
      proxies.put(from, new HashMap<>());
      for (int to : NODE_IDS) {
        proxies.get(from).put(to, new FaultyProxy(() -> addressOf(to)));
      }
    }
    for (int id : NODE_IDS) {
      start(id, false);
    }
  }

  /**
   * Returns the node's listener address, or an address that refuses connections if the node is
   * down.
   */
  private InetSocketAddress addressOf(int id) {
    TestNode node = runningNodes.get(id);
    return node == null
        ? new InetSocketAddress(InetAddress.getLoopbackAddress(), 1)
        : node.server.address();
  }

  /**
   * Returns the number of requests that the running nodes have received, except node heartbeats.
   */
  long raftRequestCount() {
    return runningNodes.values().stream()
        .flatMap(node -> node.server.requestCounts().values().stream())
        .mapToLong(Long::longValue)
        .sum();
  }

  Path brokerDirectory(int id) {
    return directory.resolve("broker-" + id);
  }

  FaultyProxy proxy(int from, int to) {
    return proxies.get(from).get(to);
  }

  /** Blocks or unblocks all traffic between a node and its peers. */
  void setIsolated(int id, boolean isolated) {
    for (int peerId : NODE_IDS) {
      proxy(id, peerId).setBlocked(isolated);
      proxy(peerId, id).setBlocked(isolated);
    }
  }

  void start(int id, boolean existingMember) throws IOException {
    runningNodes.put(id, new TestNode(id, existingMember));
  }

  long journalStartIndex(int id) throws IOException {
    return TestCluster.journalStartIndex(brokerDirectory(id), spec);
  }

  void crash(int id) throws IOException {
    runningNodes.remove(id).crash();
  }

  /**
   * Crashes a node permanently and closes the proxies to it, so that peers get "connection
   * refused".
   */
  void terminate(int id) throws IOException {
    crash(id);
    for (int peerId : NODE_IDS) {
      proxy(peerId, id).close();
    }
  }

  boolean isUp(int id) {
    return runningNodes.containsKey(id);
  }

  TestNode node(int id) {
    return runningNodes.get(id);
  }

  /**
   * Returns the node's own, possibly stale, leadership. Empty if the node is down or not a leader.
   */
  Optional<Leadership> leadershipOf(int id) {
    TestNode node = runningNodes.get(id);
    return node == null ? Optional.empty() : node.network.group(GROUP).leadership();
  }

  /** Waits until the preferred node is the leader, after which leadership is stable. */
  TestNode awaitPreferredLeader() {
    Awaitility.await()
        .pollInterval(Duration.ofMillis(5))
        .until(() -> leadershipOf(spec.preferredBrokerId()).isPresent());
    return node(spec.preferredBrokerId());
  }

  static ByteBuffer bytes(String payload) {
    return ByteBuffer.wrap(payload.getBytes(StandardCharsets.UTF_8));
  }

  /** Waits until all replicas have the same entries, and returns their payloads. */
  List<String> awaitConvergence() {
    Awaitility.await()
        .pollInterval(Duration.ofMillis(20))
        .untilAsserted(() -> {
          List<List<String>> contents = new ArrayList<>();
          for (int id : NODE_IDS) {
            assertThat(node(id).broker.status(GROUP).running()).isTrue();
            contents.add(node(id).state.payloads());
          }
          assertThat(contents.get(1)).isEqualTo(contents.get(0));
          assertThat(contents.get(2)).isEqualTo(contents.get(0));
        });
    try {
      return node(1).state.payloads();
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  /** Waits for the result of a future. */
  static <T> T awaitResult(java.util.concurrent.Future<T> future) throws Exception {
    return future.get(HangTimeout.SECONDS, TimeUnit.SECONDS);
  }

  @Override
  public void close() throws IOException {
    disk.close();
    for (int id : NODE_IDS) {
      setIsolated(id, false);
    }
    for (int id : List.copyOf(runningNodes.keySet())) {
      crash(id);
    }
    for (Map<Integer, FaultyProxy> proxiesByTarget : proxies.values()) {
      for (FaultyProxy proxy : proxiesByTarget.values()) {
        proxy.close();
      }
    }
  }
}
