package io.ottla.replication.remote;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.HangingDisk;
import io.ottla.replication.RaftBroker;
import io.ottla.replication.RegisterState;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.replication.rpc.PeerClient;
import io.ottla.replication.rpc.PeerServer;
import io.ottla.replication.transport.ClusterNetwork;
import io.ottla.replication.transport.RaftBrokerConfig;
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
 * Three machines with a broker of one cluster each, and one group. They know nothing of each other
 * but what comes over sockets, each way through a {@link Cable}. All are in this JVM.
 */
final class Machines implements AutoCloseable {
  static final List<Integer> ALL = List.of(1, 2, 3);
  static final int GROUP = 1;

  private final UUID clusterId = UUID.randomUUID();
  private final GroupSpec spec = new GroupSpec(GROUP, UUID.randomUUID(), ALL, 1);
  private final Path directory;
  private final ReplicationSettings settings;
  private final Duration replyLimit;
  private final Map<Integer, Machine> running = new ConcurrentHashMap<>();

  /** By caller and by the one who answers. */
  private final Map<Integer, Map<Integer, Cable>> cables = new HashMap<>();

  final HangingDisk disk = new HangingDisk();
  final List<String> failures = new CopyOnWriteArrayList<>();

  /** One process with its broker. After a crash another one takes its place. */
  final class Machine {
    final int id;
    final ClusterNetwork network = new ClusterNetwork(clusterId, List.of(spec));
    private final PeerServer server;
    private final List<RemoteLink> links = new ArrayList<>();
    final RaftBroker broker;
    volatile RegisterState state;

    private Machine(int id, boolean known) throws IOException {
      this.id = id;
      server =
          PeerServer.start(
              new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), Optional.empty());
      server.serve(RaftInbox.name(clusterId, id), new RaftInbox(network, id));
      for (int other : ALL) {
        if (other != id) {
          links.add(
              RemoteLink.connect(
                  network,
                  id,
                  other,
                  new PeerClient(
                      cable(id, other)::address,
                      Optional.empty(),
                      RaftInbox.name(clusterId, other)),
                  replyLimit));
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
                  known),
              _ -> state = new RegisterState(disk.disk(), brokerDirectory(id), GROUP),
              (failed, reason, cause) -> failures.add(failed + ": " + reason + ": " + cause));
    }

    private void crash() throws IOException {
      server.close();
      links.forEach(RemoteLink::close);
      broker.crash();
    }
  }

  Machines(Path directory, ReplicationSettings settings, Duration replyLimit) throws IOException {
    this.directory = directory;
    this.settings = settings;
    this.replyLimit = replyLimit;
    for (int from : ALL) {
      cables.put(from, new HashMap<>());
      for (int to : ALL) {
        cables.get(from).put(to, new Cable(() -> addressOf(to)));
      }
    }
    for (int id : ALL) {
      start(id, false);
    }
  }

  /** Where a machine listens; where nobody does if it is down. */
  private InetSocketAddress addressOf(int id) {
    Machine machine = running.get(id);
    return machine == null
        ? new InetSocketAddress(InetAddress.getLoopbackAddress(), 1)
        : machine.server.address();
  }

  Path brokerDirectory(int id) {
    return directory.resolve("broker-" + id);
  }

  Cable cable(int from, int to) {
    return cables.get(from).get(to);
  }

  /** Drops, or drops no longer, everything between a machine and the others. */
  void isolate(int id, boolean now) {
    for (int other : ALL) {
      cable(id, other).hang(now);
      cable(other, id).hang(now);
    }
  }

  void start(int id, boolean known) throws IOException {
    running.put(id, new Machine(id, known));
  }

  void crash(int id) throws IOException {
    running.remove(id).crash();
  }

  /** Ends a machine's process for good. Its machine then refuses connections. */
  void end(int id) throws IOException {
    crash(id);
    for (int other : ALL) {
      cable(other, id).close();
    }
  }

  boolean isUp(int id) {
    return running.containsKey(id);
  }

  Machine machine(int id) {
    return running.get(id);
  }

  /** The leadership that a machine believes to have; empty if it is down. */
  Optional<Leadership> ledBy(int id) {
    Machine machine = running.get(id);
    return machine == null ? Optional.empty() : machine.network.group(GROUP).leadership();
  }

  /** Waits until the preferred machine leads, since nothing moves the leadership after that. */
  Machine awaitPreferredLeader() {
    Awaitility.await()
        .pollInterval(Duration.ofMillis(5))
        .atMost(Duration.ofSeconds(40))
        .until(() -> ledBy(spec.preferredBrokerId()).isPresent());
    return machine(spec.preferredBrokerId());
  }

  static ByteBuffer bytes(String payload) {
    return ByteBuffer.wrap(payload.getBytes(StandardCharsets.UTF_8));
  }

  /** Waits until all replicas have the same entries, and returns these. */
  List<String> awaitAgreement() {
    Awaitility.await()
        .pollInterval(Duration.ofMillis(20))
        .atMost(Duration.ofSeconds(30))
        .untilAsserted(
            () -> {
              List<List<String>> contents = new ArrayList<>();
              for (int id : ALL) {
                assertThat(machine(id).broker.status(GROUP).running()).isTrue();
                contents.add(machine(id).state.payloads());
              }
              assertThat(contents.get(1)).isEqualTo(contents.get(0));
              assertThat(contents.get(2)).isEqualTo(contents.get(0));
            });
    try {
      return machine(1).state.payloads();
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  /** Waits for the outcome of something that needs no more than a few seconds. */
  static <T> T soon(java.util.concurrent.Future<T> future) throws Exception {
    return future.get(20, TimeUnit.SECONDS);
  }

  @Override
  public void close() throws IOException {
    disk.close();
    for (int id : ALL) {
      isolate(id, false);
    }
    for (int id : List.copyOf(running.keySet())) {
      crash(id);
    }
    for (Map<Integer, Cable> each : cables.values()) {
      for (Cable cable : each.values()) {
        cable.close();
      }
    }
  }
}
