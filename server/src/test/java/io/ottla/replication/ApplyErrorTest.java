package io.ottla.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.api.Entry;
import io.ottla.replication.api.FailureListener;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicatedState;
import io.ottla.replication.api.ReplicationGroup;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.replication.api.TestReplicationSettings;
import io.ottla.replication.transport.ClusterNetwork;
import io.ottla.replication.transport.RaftBrokerConfig;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests state machine failures, in particular an error that leaves an entry partially applied. */
class ApplyErrorTest {
  @TempDir Path directory;

  private final ClusterNetwork network =
      new ClusterNetwork(
          UUID.randomUUID(), List.of(new GroupSpec(1, UUID.randomUUID(), List.of(1), 1)));
  private volatile int failAtEntry = -1;
  private volatile boolean failRestore;
  private volatile CountingStateMachine stateMachine;

  private RaftBroker start(boolean isExistingMember, FailureListener onFailed) throws IOException {
    return start(TestReplicationSettings.create(), isExistingMember, onFailed);
  }

  private RaftBroker start(
      ReplicationSettings settings, boolean isExistingMember, FailureListener onFailed)
      throws IOException {
    RaftBrokerConfig config =
        new RaftBrokerConfig(
            1,
            directory.resolve("broker"),
            network,
            new SystemDisk(),
            InstantSource.system(),
            settings,
            isExistingMember);
    return RaftBroker.start(config, group -> stateMachine = new CountingStateMachine(), onFailed);
  }

  private void submit() throws Exception {
    Awaitility.await().until(() -> network.group(1).leadership().isPresent());
    long term = network.group(1).leadership().orElseThrow().term();
    var _ =
        network
            .group(1)
            .submit(term, ByteBuffer.allocate(4))
            .get(HangTimeout.SECONDS, TimeUnit.SECONDS);
  }

  private void submitInTerm(ReplicationGroup.Leadership leadership) {
    var _ = network.group(1).submit(leadership.term(), ByteBuffer.allocate(4));
  }

  /**
   * When the entry fails, both a checkpoint and the next entry are already waiting for the state
   * machine.
   */
  @Test
  void partiallyAppliedEntryIsNeitherCheckpointedNorAppliedTwice() throws Exception {
    CountDownLatch failed = new CountDownLatch(1);
    RaftBroker broker = start(false, (id, reason, cause) -> failed.countDown());
    for (int i = 0; i < 10; i++) {
      submit();
    }
    CountingStateMachine original = stateMachine;
    CompletableFuture<Void> checkpoint = new CompletableFuture<>();
    original.beforeError =
        () -> {
          long committed = broker.status(1).commitIndex();
          network.group(1).leadership().ifPresent(this::submitInTerm);
          Awaitility.await().until(() -> broker.status(1).commitIndex() > committed);
          Thread.startVirtualThread(() -> checkpointInto(checkpoint, broker));
          Awaitility.await().until(ApplyErrorTest::isCheckpointBlocked);
        };
    failAtEntry = 11;

    submit();

    assertThat(failed.await(HangTimeout.SECONDS, TimeUnit.SECONDS)).isTrue();
    assertThat(checkpoint)
        .failsWithin(HangTimeout.DURATION)
        .withThrowableThat()
        .withStackTraceContaining("state machine has failed");
    broker.close();
    assertThat(original.capturedCounts).doesNotContain(11);
    assertThat(original.count).isEqualTo(11);
    failAtEntry = -1;
    RaftBroker restarted = start(true, (id, reason, cause) -> {});
    submit();
    assertThat(stateMachine.count).isEqualTo(13);
    restarted.close();
  }

  /** A restart would begin the same entry again, and so could never get past it. */
  @Test
  @Tag("merge")
  void entryThatMakesProgressForSeveralStallTimeoutsDoesNotFailTheBroker() throws Exception {
    List<String> failures = new CopyOnWriteArrayList<>();
    var settings = TestCluster.withStallTimeout(Duration.ofSeconds(2));
    try (var _ = start(settings, false, (_, reason, _) -> failures.add(reason))) {
      submit();
      long lastCheck = stateMachine.progress.get() + 2 * Watchdog.CHECKS_PER_TIMEOUT + 3;
      stateMachine.duringApply =
          () ->
              Awaitility.await()
                  .until(() -> stateMachine.progress.get() > lastCheck || !failures.isEmpty());

      submit();

      assertThat(failures).isEmpty();
    }
  }

  private static void checkpointInto(CompletableFuture<Void> future, RaftBroker broker) {
    try {
      broker.checkpoint(1);
      future.complete(null);
    } catch (IOException | RuntimeException e) {
      future.completeExceptionally(e);
    }
  }

  /**
   * Returns whether the I/O scheduler thread is waiting for the lock under which entries are
   * applied.
   */
  private static boolean isCheckpointBlocked() {
    return Thread.getAllStackTraces().entrySet().stream()
        .filter(entry -> entry.getKey().getName().equals("ottla-maintenance-1"))
        .anyMatch(entry ->
            entry.getKey().getState() == Thread.State.WAITING
                && Arrays.stream(entry.getValue())
                    .anyMatch(frame -> frame.getMethodName().equals("capture")));
  }

  @Test
  void failedBrokerIsClosedEvenIfListenerThrows() throws Exception {
    RaftBroker broker =
        start(
            false,
            (id, reason, cause) -> {
              throw new IllegalStateException("injected listener failure");
            });
    submit();
    failAtEntry = 2;
    var _ =
        network
            .group(1)
            .submit(network.group(1).leadership().orElseThrow().term(), ByteBuffer.allocate(4));

    Awaitility.await().until(() -> stateMachine.closed);
    broker.close();
  }

  /** The state machine may already have reserved memory from a shared pool. */
  @Test
  void stateMachineIsClosedIfRestoreFails() {
    failRestore = true;

    assertThatThrownBy(() -> start(false, (id, reason, cause) -> {}))
        .hasMessageContaining("no file descriptor");
    assertThat(stateMachine.closed).isTrue();
  }

  /** The cause decides whether the broker is restarted, so its consequences must not hide it. */
  @Test
  void startReportsTheFailureOfAReplicaThatHasAlreadyStarted() {
    var twoGroups =
        new ClusterNetwork(
            UUID.randomUUID(),
            List.of(
                new GroupSpec(1, UUID.randomUUID(), List.of(1), 1),
                new GroupSpec(2, UUID.randomUUID(), List.of(1), 1)));
    var config =
        new RaftBrokerConfig(
            1,
            directory.resolve("broker"),
            twoGroups,
            new SystemDisk(),
            InstantSource.system(),
            TestReplicationSettings.create(),
            false);
    var first = new CountingStateMachine();
    failAtEntry = 1;
    IntFunction<ReplicatedState> failFirstGroup =
        group -> {
          if (group == 1) {
            return first;
          }
          var leadership =
              Awaitility.await()
                  .until(twoGroups.group(1)::leadership, Optional::isPresent)
                  .orElseThrow();
          var _ = twoGroups.group(1).submit(leadership.term(), ByteBuffer.allocate(4));
          Awaitility.await().until(() -> first.closed);
          return new CountingStateMachine();
        };

    assertThatThrownBy(() -> RaftBroker.start(config, failFirstGroup, (id, reason, cause) -> {}))
        .hasRootCauseInstanceOf(OutOfMemoryError.class);
  }

  @Test
  void errorInCheckpointTaskFailsBroker() throws Exception {
    CountDownLatch failed = new CountDownLatch(1);
    RaftBroker broker = start(false, (id, reason, cause) -> failed.countDown());
    submit();
    stateMachine.failCapture = true;

    Awaitility.await()
        .until(() -> {
          network.group(1).leadership().ifPresent(this::submitInTerm);
          return failed.getCount() == 0;
        });
    broker.close();
  }

  /**
   * Counts applied entries. An injected error is thrown after the increment, which leaves the entry
   * partially applied.
   */
  private final class CountingStateMachine implements ReplicatedState {
    private volatile int count;
    private volatile boolean closed;
    private volatile boolean failCapture;

    /** Runs on the apply thread just before the injected error. */
    private volatile Runnable beforeError = () -> {};

    private volatile Runnable duringApply = () -> {};

    /** Advances at each check of the watchdog. */
    private final AtomicLong progress = new AtomicLong();

    /** The count at each capture. */
    private final List<Integer> capturedCounts = new CopyOnWriteArrayList<>();

    @Override
    public void restore(Optional<byte[]> checkpoint) throws IOException {
      if (failRestore) {
        throw new IOException("no file descriptor");
      }
      count = checkpoint.map(bytes -> ByteBuffer.wrap(bytes).getInt()).orElse(0);
    }

    @Override
    public ByteBuffer apply(Entry entry) {
      int next = count + 1;
      count = next;
      duringApply.run();
      if (next == failAtEntry) {
        beforeError.run();
        throw new OutOfMemoryError("Cannot reserve bytes of direct buffer memory");
      }
      return ByteBuffer.allocate(0);
    }

    @Override
    public long progressWithinEntry() {
      return progress.incrementAndGet();
    }

    @Override
    public Capture capture() {
      if (failCapture) {
        throw new StackOverflowError();
      }
      int snapshot = count;
      capturedCounts.add(snapshot);
      return new Capture() {
        @Override
        public void force() {}

        @Override
        public byte[] state() {
          return ByteBuffer.allocate(4).putInt(snapshot).array();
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
    public void close() {
      closed = true;
    }
  }
}
