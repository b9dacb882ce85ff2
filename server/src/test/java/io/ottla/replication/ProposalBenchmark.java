package io.ottla.replication;

import com.sun.management.OperatingSystemMXBean;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.api.Entry;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicatedState;
import io.ottla.replication.api.ReplicationGroup;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.replication.remote.LinkHeartbeats;
import io.ottla.replication.remote.RaftInbox;
import io.ottla.replication.remote.RemoteLink;
import io.ottla.replication.rpc.PeerClient;
import io.ottla.replication.rpc.PeerFiles;
import io.ottla.replication.rpc.PeerServer;
import io.ottla.replication.rpc.PeerTls;
import io.ottla.replication.transport.ClusterNetwork;
import io.ottla.replication.transport.RaftBrokerConfig;
import io.ottla.security.tls.CertificateAuthority;
import io.ottla.security.tls.ReloadListener;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/**
 * Measures proposal throughput and latency, and the CPU time and context switches per proposal.
 * Runs three brokers in this process, with fsync enabled and one proposal in flight per group.
 *
 * <p>Run {@link #main} with the arguments {@code <directory> <seconds> <transport>}. The transport
 * is {@code local} for method calls (the default), {@code loopback} for sockets, or {@code tls} for
 * sockets with mutual TLS. The directory is deleted afterwards.
 */
public final class ProposalBenchmark {
  private static final OperatingSystemMXBean OS_BEAN =
      (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();

  private static final List<Integer> BROKERS = List.of(1, 2, 3);
  private static final int WARM_UP_RUNS = 3;

  private ProposalBenchmark() {}

  /** A state machine that stores nothing and returns the index of each entry. */
  private static final class NoOpState implements ReplicatedState {
    @Override
    public void restore(Optional<byte[]> checkpoint) {}

    @Override
    public ByteBuffer apply(Entry entry) {
      return ByteBuffer.allocate(8).putLong(entry.index()).flip();
    }

    @Override
    public Capture capture() {
      return new Capture() {
        @Override
        public void force() {}

        @Override
        public byte[] state() {
          return new byte[1];
        }

        @Override
        public List<PinnedFile> files() {
          return List.of();
        }

        @Override
        public ObsoleteFiles obsoleteFiles() {
          return ObsoleteFiles.NONE;
        }
      };
    }

    @Override
    public List<Path> ownedDirectories() {
      return List.of();
    }

    @Override
    public void close() {}
  }

  public static void main(String[] arguments) throws Exception {
    Path directory = Path.of(arguments[0]);
    int seconds = Integer.parseInt(arguments[1]);
    String transport = arguments.length > 2 ? arguments[2] : "local";
    UUID clusterId = UUID.randomUUID();
    List<GroupSpec> specs = new ArrayList<>();
    for (int number : BROKERS) {
      specs.add(new GroupSpec(number, UUID.randomUUID(), BROKERS, number));
    }
    ClusterNetwork sharedNetwork = new ClusterNetwork(clusterId, specs);
    Map<Integer, ClusterNetwork> networks = new TreeMap<>();
    for (int id : BROKERS) {
      networks.put(
          id, transport.equals("local") ? sharedNetwork : new ClusterNetwork(clusterId, specs));
    }
    List<AutoCloseable> sockets =
        transport.equals("local")
            ? List.of()
            : connect(networks, tls(directory, transport.equals("tls")));
    List<RaftBroker> brokers = new ArrayList<>();
    for (int id : BROKERS) {
      Path brokerDirectory = Files.createDirectories(directory.resolve("broker-" + id));
      brokers.add(
          RaftBroker.start(
              new RaftBrokerConfig(
                  id,
                  brokerDirectory,
                  networks.get(id),
                  new SystemDisk(),
                  InstantSource.system(),
                  settings(),
                  false),
              group -> new NoOpState(),
              (brokerId, reason, cause) -> {
                throw new IllegalStateException(reason, cause);
              }));
    }
    List<ReplicationGroup> groups = new ArrayList<>();
    for (GroupSpec spec : specs) {
      ReplicationGroup group = networks.get(spec.preferredBrokerId()).group(spec.number());
      Awaitility.await()
          .until(
              () -> group.leadership().map(Leadership::brokerId),
              leader -> leader.equals(Optional.of(spec.preferredBrokerId())));
      groups.add(group);
    }
    runAll(groups, seconds);
    for (AutoCloseable socket : sockets) {
      socket.close();
    }
    brokers.forEach(RaftBroker::crash);
    new SystemDisk().deleteTree(directory);
  }

  private static void runAll(List<ReplicationGroup> groups, int seconds)
      throws InterruptedException, IOException {
    // JIT compilation of the proposal path takes about 30 seconds and would inflate the CPU time.
    System.out.println("warm-up:");
    measure(groups, 100, seconds);
    for (int i = 0; i < WARM_UP_RUNS; i++) {
      measure(groups, 64 * 1024, seconds);
    }
    System.out.println("measured:");
    for (int groupCount : new int[] {1, 3}) {
      for (int payloadBytes : new int[] {100, 64 * 1024}) {
        measure(groups.subList(0, groupCount), payloadBytes, seconds);
      }
    }
  }

  private static Optional<PeerTls> tls(Path directory, boolean enabled) throws IOException {
    if (!enabled) {
      return Optional.empty();
    }
    Path tlsDirectory = directory.resolve("tls");
    CertificateAuthority authority = CertificateAuthority.open(new SystemDisk(), tlsDirectory);
    Path certificate = authority.issue("node", List.of("127.0.0.1"));
    return Optional.of(
        PeerTls.open(
            new PeerFiles(
                certificate,
                tlsDirectory.resolve("node-key.pem"),
                authority.certificate(),
                Optional.empty()),
            "127.0.0.1",
            ReloadListener.NONE));
  }

  /** Connects all brokers to each other over sockets, and returns the resources to close. */
  private static List<AutoCloseable> connect(
      Map<Integer, ClusterNetwork> networks, Optional<PeerTls> tls) throws IOException {
    List<AutoCloseable> sockets = new ArrayList<>();
    Map<Integer, PeerServer> servers = new TreeMap<>();
    for (int id : BROKERS) {
      ClusterNetwork network = networks.get(id);
      PeerServer server =
          PeerServer.start(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), tls);
      server.register(RaftInbox.serviceName(network.clusterId(), id), new RaftInbox(network, id));
      LinkHeartbeats.serve(server);
      servers.put(id, server);
      sockets.add(server);
    }
    for (int id : BROKERS) {
      for (int peerId : BROKERS) {
        if (peerId != id) {
          ClusterNetwork network = networks.get(id);
          PeerClient client =
              new PeerClient(
                  servers.get(peerId)::address,
                  tls,
                  RaftInbox.serviceName(network.clusterId(), peerId));
          RemoteLink link = RemoteLink.connect(network, id, peerId, client, Duration.ofSeconds(3));
          sockets.add(link);
          sockets.add(LinkHeartbeats.start(link, servers.get(peerId)::address, tls));
        }
      }
    }
    return sockets;
  }

  /**
   * Returns the production settings. The system property {@code preallocate} overrides the journal
   * preallocation size, in bytes.
   */
  private static ReplicationSettings settings() {
    ReplicationSettings defaults = ReplicationSettings.production();
    return new ReplicationSettings(
        defaults.electionTimeoutMin(),
        defaults.electionTimeoutMax(),
        defaults.firstElectionTimeoutMin(),
        defaults.firstElectionTimeoutMax(),
        defaults.journalSegmentBytes(),
        Long.getLong("preallocate", defaults.journalPreallocateBytes()),
        defaults.checkpointIntervalBytes(),
        defaults.checkpointInterval(),
        defaults.lagRetentionBytes(),
        defaults.lagRetentionEntries(),
        defaults.stallTimeout(),
        defaults.leaderBalanceInterval(),
        defaults.erasureDeadline());
  }

  private static void measure(List<ReplicationGroup> groups, int payloadBytes, int seconds)
      throws InterruptedException, IOException {
    AtomicLong proposals = new AtomicLong();
    AtomicLong latencyNanos = new AtomicLong();
    CountDownLatch done = new CountDownLatch(groups.size());
    long deadlineNanos = System.nanoTime() + seconds * 1_000_000_000L;
    long startCpuNanos = OS_BEAN.getProcessCpuTime();
    long switchesBefore = contextSwitches();
    for (ReplicationGroup group : groups) {
      byte[] payload = new byte[payloadBytes];
      Arrays.fill(payload, (byte) 'x');
      submitNext(group, payload, deadlineNanos, done, new AtomicLong[] {proposals, latencyNanos});
    }
    done.await();
    double cpuMicros = (OS_BEAN.getProcessCpuTime() - startCpuNanos) / 1e3;
    System.out.printf(
        "groups=%d payload=%d B: %.0f proposals/s, %.0f us CPU and %.1f context switches per"
            + " proposal, %.0f us latency%n",
        groups.size(),
        payloadBytes,
        proposals.get() / (double) seconds,
        cpuMicros / proposals.get(),
        (double) (contextSwitches() - switchesBefore) / proposals.get(),
        latencyNanos.get() / 1e3 / proposals.get());
  }

  /**
   * Returns the total number of voluntary context switches of this process's threads. Linux only.
   */
  private static long contextSwitches() throws IOException {
    long switches = 0;
    try (DirectoryStream<Path> threads = Files.newDirectoryStream(Path.of("/proc/self/task"))) {
      for (Path thread : threads) {
        switches += contextSwitches(thread);
      }
    }
    return switches;
  }

  private static long contextSwitches(Path thread) {
    try (Stream<String> lines = Files.lines(thread.resolve("status"))) {
      return lines
          .filter(line -> line.startsWith("voluntary_ctxt_switches:"))
          .mapToLong(line -> Long.parseLong(line.substring(line.indexOf(':') + 1).strip()))
          .sum();
    } catch (IOException | UncheckedIOException e) {
      return 0; // the thread has exited
    }
  }

  private static void submitNext(
      ReplicationGroup group,
      byte[] payload,
      long deadlineNanos,
      CountDownLatch done,
      AtomicLong[] countAndLatency) {
    long startNanos = System.nanoTime();
    if (startNanos >= deadlineNanos) {
      done.countDown();
      return;
    }
    long term = group.leadership().map(Leadership::term).orElse(0L);
    var _ =
        group
            .submit(term, ByteBuffer.wrap(payload))
            .whenComplete((outcome, failure) -> {
              if (outcome instanceof ProposalOutcome.Applied) {
                countAndLatency[0].incrementAndGet();
                countAndLatency[1].addAndGet(System.nanoTime() - startNanos);
              } else {
                System.out.println(outcome);
                CompletableFuture.delayedExecutor(100, TimeUnit.MILLISECONDS)
                    .execute(
                        () -> submitNext(group, payload, deadlineNanos, done, countAndLatency));
                return;
              }
              submitNext(group, payload, deadlineNanos, done, countAndLatency);
            });
  }
}
