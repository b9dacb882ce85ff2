package io.ottla.replication;

import com.sun.management.OperatingSystemMXBean;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.api.Entry;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicatedState;
import io.ottla.replication.api.ReplicationGroup;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.replication.api.ReplicationGroup.RoundOutcome;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.replication.remote.RaftInbox;
import io.ottla.replication.remote.RemoteLink;
import io.ottla.replication.rpc.PeerClient;
import io.ottla.replication.rpc.PeerFiles;
import io.ottla.replication.rpc.PeerServer;
import io.ottla.replication.rpc.PeerTls;
import io.ottla.replication.transport.ClusterNetwork;
import io.ottla.replication.transport.RaftBrokerConfig;
import io.ottla.security.tls.CertificateAuthority;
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
 * Rounds per second, CPU and thread switches per round, three brokers in this process, journals
 * forced, one round in flight per group. A main, not a test: {@code RoundBenchmark <directory>
 * <seconds> <link>}. The link is {@code local} for method calls, {@code loopback} for sockets, or
 * {@code tls} for sockets with mutual TLS.
 */
public final class RoundBenchmark {
  private static final OperatingSystemMXBean SYSTEM =
      (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();

  private static final List<Integer> BROKERS = List.of(1, 2, 3);
  private static final int WARM_UPS = 3;

  private RoundBenchmark() {}

  /** Applies by counting. */
  private static final class Counting implements ReplicatedState {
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
        public void durable() {}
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
    String link = arguments.length > 2 ? arguments[2] : "local";
    UUID clusterId = UUID.randomUUID();
    List<GroupSpec> specs = new ArrayList<>();
    for (int number : BROKERS) {
      specs.add(new GroupSpec(number, UUID.randomUUID(), BROKERS, number));
    }
    ClusterNetwork shared = new ClusterNetwork(clusterId, specs);
    Map<Integer, ClusterNetwork> networks = new TreeMap<>();
    for (int id : BROKERS) {
      networks.put(id, link.equals("local") ? shared : new ClusterNetwork(clusterId, specs));
    }
    List<AutoCloseable> sockets =
        link.equals("local") ? List.of() : connect(networks, tls(directory, link.equals("tls")));
    List<RaftBroker> brokers = new ArrayList<>();
    for (int id : BROKERS) {
      Path broker = Files.createDirectories(directory.resolve("broker-" + id));
      brokers.add(
          RaftBroker.start(
              new RaftBrokerConfig(
                  id,
                  broker,
                  networks.get(id),
                  new SystemDisk(),
                  InstantSource.system(),
                  settings(),
                  false),
              group -> new Counting(),
              (failed, reason, cause) -> {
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
    measure(groups, seconds);
    for (AutoCloseable each : sockets) {
      each.close();
    }
    brokers.forEach(RaftBroker::crash);
    new SystemDisk().deleteTree(directory);
  }

  private static void measure(List<ReplicationGroup> groups, int seconds)
      throws InterruptedException, IOException {
    // Java compiles the code of a round for about half a minute, which counts as CPU, too.
    System.out.println("warm-up:");
    measure(groups, 100, seconds);
    for (int i = 0; i < WARM_UPS; i++) {
      measure(groups, 64 * 1024, seconds);
    }
    System.out.println("measured:");
    for (int count : new int[] {1, 3}) {
      for (int payloadBytes : new int[] {100, 64 * 1024}) {
        measure(groups.subList(0, count), payloadBytes, seconds);
      }
    }
  }

  private static Optional<PeerTls> tls(Path directory, boolean wanted) throws IOException {
    if (!wanted) {
      return Optional.empty();
    }
    Path files = directory.resolve("tls");
    CertificateAuthority authority = CertificateAuthority.open(new SystemDisk(), files);
    Path certificate = authority.issue("node", List.of("127.0.0.1"));
    return Optional.of(
        PeerTls.open(
            new PeerFiles(certificate, files.resolve("node-key.pem"), authority.certificate())));
  }

  /** Makes each broker reach the others through sockets only. */
  private static List<AutoCloseable> connect(
      Map<Integer, ClusterNetwork> networks, Optional<PeerTls> tls) throws IOException {
    List<AutoCloseable> sockets = new ArrayList<>();
    Map<Integer, PeerServer> servers = new TreeMap<>();
    for (int id : BROKERS) {
      ClusterNetwork network = networks.get(id);
      PeerServer server =
          PeerServer.start(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), tls);
      server.serve(RaftInbox.name(network.clusterId(), id), new RaftInbox(network, id));
      servers.put(id, server);
      sockets.add(server);
    }
    for (int id : BROKERS) {
      for (int other : BROKERS) {
        if (other != id) {
          ClusterNetwork network = networks.get(id);
          PeerClient client =
              new PeerClient(
                  servers.get(other)::address, tls, RaftInbox.name(network.clusterId(), other));
          sockets.add(RemoteLink.connect(network, id, other, client, Duration.ofSeconds(3)));
        }
      }
    }
    return sockets;
  }

  /** Production's, but for how much of a journal file is filled ahead. */
  private static ReplicationSettings settings() {
    ReplicationSettings usual = ReplicationSettings.production();
    return new ReplicationSettings(
        usual.electionTimeoutMin(),
        usual.electionTimeoutMax(),
        usual.firstElectionTimeoutMin(),
        usual.firstElectionTimeoutMax(),
        usual.journalSegmentBytes(),
        Long.getLong("preallocate", usual.journalPreallocateBytes()),
        usual.checkpointEveryBytes(),
        usual.checkpointEvery(),
        usual.keepForLaggingBytes(),
        usual.keepForLaggingEntries(),
        usual.stalledAfter(),
        usual.balanceEvery());
  }

  private static void measure(List<ReplicationGroup> groups, int payloadBytes, int seconds)
      throws InterruptedException, IOException {
    AtomicLong rounds = new AtomicLong();
    AtomicLong latencyNanos = new AtomicLong();
    CountDownLatch done = new CountDownLatch(groups.size());
    long endNanos = System.nanoTime() + seconds * 1_000_000_000L;
    long cpuBefore = SYSTEM.getProcessCpuTime();
    long switchesBefore = threadSwitches();
    for (ReplicationGroup group : groups) {
      byte[] payload = new byte[payloadBytes];
      Arrays.fill(payload, (byte) 'x');
      next(group, payload, endNanos, done, new AtomicLong[] {rounds, latencyNanos});
    }
    done.await();
    double cpuMicros = (SYSTEM.getProcessCpuTime() - cpuBefore) / 1e3;
    System.out.printf(
        "groups=%d payload=%d B: %.0f rounds/s, %.0f us CPU and %.1f thread switches per round,"
            + " %.0f us latency%n",
        groups.size(),
        payloadBytes,
        rounds.get() / (double) seconds,
        cpuMicros / rounds.get(),
        (double) (threadSwitches() - switchesBefore) / rounds.get(),
        latencyNanos.get() / 1e3 / rounds.get());
  }

  /** Returns how often the threads of this process have begun to wait, as Linux counts it. */
  private static long threadSwitches() throws IOException {
    long switches = 0;
    try (DirectoryStream<Path> threads = Files.newDirectoryStream(Path.of("/proc/self/task"))) {
      for (Path thread : threads) {
        switches += threadSwitches(thread);
      }
    }
    return switches;
  }

  private static long threadSwitches(Path thread) {
    try (Stream<String> lines = Files.lines(thread.resolve("status"))) {
      return lines
          .filter(line -> line.startsWith("voluntary_ctxt_switches:"))
          .mapToLong(line -> Long.parseLong(line.substring(line.indexOf(':') + 1).strip()))
          .sum();
    } catch (IOException | UncheckedIOException e) {
      return 0; // it has ended
    }
  }

  private static void next(
      ReplicationGroup group, byte[] payload, long end, CountDownLatch done, AtomicLong[] sums) {
    long startNanos = System.nanoTime();
    if (startNanos >= end) {
      done.countDown();
      return;
    }
    long term = group.leadership().map(Leadership::term).orElse(0L);
    var _ =
        group
            .submit(term, ByteBuffer.wrap(payload))
            .whenComplete(
                (outcome, failure) -> {
                  if (outcome instanceof RoundOutcome.Applied) {
                    sums[0].incrementAndGet();
                    sums[1].addAndGet(System.nanoTime() - startNanos);
                  } else {
                    System.out.println(outcome);
                    CompletableFuture.delayedExecutor(100, TimeUnit.MILLISECONDS)
                        .execute(() -> next(group, payload, end, done, sums));
                    return;
                  }
                  next(group, payload, end, done, sums);
                });
  }
}
