package io.ottla.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaFiles;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.replication.api.TestReplicationSettings;
import io.ottla.replication.transport.ClusterNetwork;
import io.ottla.replication.transport.RaftBrokerConfig;
import io.ottla.testkit.HangTimeout;
import io.ottla.testkit.LoadPause;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;

/**
 * An in-process cluster of up to three brokers under one directory. Each replica runs a {@link
 * RegisterState}.
 */
public final class TestCluster implements AutoCloseable {
  private static final Duration RETRY_BACKOFF = Duration.ofMillis(5);

  public final ClusterNetwork network;
  public final Map<Integer, RaftBroker> brokers = new ConcurrentSkipListMap<>();
  final List<String> failures = new CopyOnWriteArrayList<>();
  volatile Runnable beforeNewState = () -> {};

  /** Hook that runs before each entry is applied. Affects only replicas started after it is set. */
  volatile Runnable beforeApply = () -> {};

  private final AtomicInteger createdStateCount = new AtomicInteger();
  private final Map<String, RegisterState> states = new ConcurrentHashMap<>();
  private final Path directory;
  private final ReplicationSettings settings;
  public volatile Disk disk = new SystemDisk();
  private final int brokerCount;

  public TestCluster(
      Path directory, int brokerCount, int dataGroups, ReplicationSettings settings) {
    this.directory = directory;
    this.brokerCount = brokerCount;
    this.settings = settings;
    List<Integer> memberIds = new ArrayList<>();
    for (int id = 1; id <= brokerCount; id++) {
      memberIds.add(id);
    }
    List<GroupSpec> specs = new ArrayList<>();
    for (int group = 1; group <= dataGroups; group++) {
      specs.add(new GroupSpec(group, UUID.randomUUID(), memberIds, (group - 1) % brokerCount + 1));
    }
    network =
        new ClusterNetwork(UUID.randomUUID(), specs, new IdleTracker(), /* isMultiNode= */ false);
  }

  /** Returns the test settings with checkpoint size and time limits that tests do not reach. */
  static ReplicationSettings withManualCheckpoints() {
    ReplicationSettings defaults = TestReplicationSettings.create();
    return new ReplicationSettings(
        defaults.electionTimeoutMin(),
        defaults.electionTimeoutMax(),
        defaults.firstElectionTimeoutMin(),
        defaults.firstElectionTimeoutMax(),
        defaults.journalSegmentBytes(),
        defaults.journalPreallocateBytes(),
        1024 * 1024 * 1024,
        Duration.ofHours(1),
        defaults.lagRetentionBytes(),
        defaults.lagRetentionEntries(),
        defaults.stallTimeout(),
        defaults.leaderBalanceInterval(),
        defaults.erasureDeadline());
  }

  /** Returns the test settings with an election timeout of one to two times the given duration. */
  public static ReplicationSettings withElectionTimeout(Duration electionTimeout) {
    ReplicationSettings defaults = TestReplicationSettings.create();
    return withTimeouts(electionTimeout, electionTimeout.multipliedBy(2), defaults.stallTimeout());
  }

  /** Returns the test settings with the given timeout for detecting stalled work. */
  public static ReplicationSettings withStallTimeout(Duration stallTimeout) {
    ReplicationSettings defaults = TestReplicationSettings.create();
    return withTimeouts(defaults.electionTimeoutMin(), defaults.electionTimeoutMax(), stallTimeout);
  }

  /** Returns the index of the first entry in the files of a journal. */
  public static long journalStartIndex(Path brokerDirectory, GroupSpec spec) throws IOException {
    try (var files = Files.list(new ReplicaFiles(brokerDirectory, spec).journal())) {
      return files
          .map(path -> path.getFileName().toString())
          .filter(name -> name.startsWith("log_"))
          .map(name -> name.replace("log_inprogress_", "").replace("log_", "").split("-", 2)[0])
          .mapToLong(Long::parseLong)
          .min()
          .orElse(0);
    }
  }

  public static ReplicationSettings withTimeouts(
      Duration electionTimeoutMin, Duration electionTimeoutMax, Duration stallTimeout) {
    ReplicationSettings defaults = TestReplicationSettings.create();
    return new ReplicationSettings(
        electionTimeoutMin,
        electionTimeoutMax,
        defaults.firstElectionTimeoutMin(),
        defaults.firstElectionTimeoutMax(),
        defaults.journalSegmentBytes(),
        defaults.journalPreallocateBytes(),
        defaults.checkpointIntervalBytes(),
        defaults.checkpointInterval(),
        defaults.lagRetentionBytes(),
        defaults.lagRetentionEntries(),
        stallTimeout,
        defaults.leaderBalanceInterval(),
        defaults.erasureDeadline());
  }

  /** Starts all brokers for the first time, concurrently, as a real cluster does. */
  public TestCluster startAll() throws IOException {
    startConcurrently(IntStream.rangeClosed(1, brokerCount).boxed().toList(), false);
    return this;
  }

  /**
   * Restarts existing members concurrently, as a real cluster does. The starts are submitted in the
   * given order, but may overtake each other.
   */
  void startConcurrently(List<Integer> ids) throws IOException {
    startConcurrently(ids, true);
  }

  private void startConcurrently(List<Integer> ids, boolean existingMembers) throws IOException {
    network.expectStartups(ids);
    try (ExecutorService executor = Executors.newCachedThreadPool()) {
      List<Future<?>> starts = new ArrayList<>();
      for (int id : ids) {
        starts.add(executor.submit(() -> start(id, existingMembers)));
      }
      for (Future<?> start : starts) {
        start.get();
      }
    } catch (ExecutionException | InterruptedException e) {
      throw new IOException("failed to start brokers " + ids, e);
    }
  }

  public RaftBroker start(int id, boolean existingMember) throws IOException {
    RaftBroker broker =
        RaftBroker.start(
            new RaftBrokerConfig(
                id,
                brokerDirectory(id),
                network,
                disk,
                InstantSource.system(),
                settings,
                existingMember),
            group -> newState(id, group),
            (brokerId, reason, cause) -> failures.add(brokerId + ": " + reason + ": " + cause));
    brokers.put(id, broker);
    return broker;
  }

  private RegisterState newState(int id, int group) {
    beforeNewState.run();
    createdStateCount.incrementAndGet();
    RegisterState state = new RegisterState(disk, brokerDirectory(id), group);
    state.beforeApply = beforeApply;
    states.put(id + "/" + group, state);
    return state;
  }

  public Path brokerDirectory(int id) {
    return directory.resolve("broker-" + id);
  }

  public RegisterState state(int id, int group) {
    return states.get(id + "/" + group);
  }

  /**
   * Returns the number of state machines created so far: one per replica start and one per rebuild.
   */
  int createdStateCount() {
    return createdStateCount.get();
  }

  public void crash(int id) {
    brokers.remove(id).crash();
  }

  /** Crashes all brokers concurrently. */
  void crashAll() {
    List<RaftBroker> runningBrokers = List.copyOf(brokers.values());
    brokers.clear();
    try (ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor()) {
      runningBrokers.forEach(broker -> executor.execute(broker::crash));
    }
  }

  public void stop(int id) {
    brokers.remove(id).stop();
  }

  /** Waits for a ready leader. */
  public Leadership awaitLeader(int group) {
    return awaitLeader(group, -1);
  }

  /**
   * Waits until the preferred broker is the leader, after which leadership is stable. Also waits
   * until every replica has entries, because a candidate ignores votes from replicas with an empty
   * journal.
   */
  public Leadership awaitPreferredLeader(int group) {
    Awaitility.await()
        .pollInterval(Duration.ofMillis(2))
        .until(() ->
            brokers.values().stream().allMatch(broker -> broker.status(group).commitIndex() >= 0));
    int preferred = network.spec(group).preferredBrokerId();
    return Awaitility.await()
        .pollInterval(Duration.ofMillis(2))
        .until(
            () -> network.group(group).leadership(),
            leadership -> leadership.filter(leader -> leader.brokerId() == preferred).isPresent())
        .orElseThrow();
  }

  /** Submits a payload to the current leader and waits for the outcome. Does not retry. */
  public ProposalOutcome submit(int group, String payload) throws Exception {
    return submit(group, awaitLeader(group).term(), payload);
  }

  private ProposalOutcome submit(int group, long term, String payload) throws Exception {
    return network
        .group(group)
        .submit(term, ByteBuffer.wrap(payload.getBytes(StandardCharsets.UTF_8)))
        .get(HangTimeout.SECONDS, TimeUnit.SECONDS);
  }

  /**
   * Submits a payload and retries until it has been applied exactly once.
   *
   * <p>An unknown outcome is resolved by checking the next ready leader. That leader has applied
   * all surviving entries of earlier terms, so a payload that it lacks can never be committed.
   */
  public void submitUntilApplied(int group, String payload) throws Exception {
    long deadlineNanos = System.nanoTime() + HangTimeout.DURATION.toNanos();
    while (System.nanoTime() < deadlineNanos) {
      long term = awaitLeader(group).term();
      switch (submit(group, term, payload)) {
        case ProposalOutcome.Applied applied -> {
          return;
        }
        case ProposalOutcome.NotAppended notAppended -> LoadPause.pause(RETRY_BACKOFF);
        case ProposalOutcome.Unknown unknown -> {
          Leadership nextLeader = awaitLeader(group, term);
          if (state(nextLeader.brokerId(), group).payloads().contains(payload)) {
            return;
          }
        }
      }
    }
    throw new AssertionError("timed out waiting for payload to be applied: " + payload);
  }

  /** Waits for a ready leader in a term greater than {@code afterTerm}. */
  private Leadership awaitLeader(int group, long afterTerm) {
    Supplier<Optional<Leadership>> leader =
        () -> network.group(group).leadership().filter(current -> current.term() > afterTerm);
    // Awaitility starts a thread for each wait, which costs more than a proposal.
    return leader
        .get()
        .or(() -> Awaitility.await().until(leader::get, Optional::isPresent))
        .orElseThrow();
  }

  /** Waits until the replicas on all started brokers are running and have identical state. */
  public void awaitConvergence(int group) {
    Awaitility.await()
        .untilAsserted(() -> {
          List<Long> checksums = new ArrayList<>();
          for (int id : brokers.keySet()) {
            checksums.add(
                brokers.get(id).status(group).running() ? state(id, group).checksum() : -1);
          }
          assertThat(checksums).as("failures %s", failures).doesNotContain(-1L);
          assertThat(Set.copyOf(checksums)).hasSize(1);
        });
  }

  @Override
  public void close() {
    crashAll();
  }
}
