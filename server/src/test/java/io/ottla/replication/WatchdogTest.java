package io.ottla.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.replication.Watchdog.MonitoredTask;
import io.ottla.replication.api.ReplicationGroup;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.testkit.HangTimeout;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WatchdogTest {
  @TempDir Path directory;

  private OptionalLong step = OptionalLong.empty();
  private final List<Integer> stallReports = new ArrayList<>();

  private Watchdog newWatchdog() {
    MonitoredTask work =
        new MonitoredTask(
            "key", "work", () -> step, Watchdog.CHECKS_PER_TIMEOUT, stallReports::add);
    return new Watchdog(
        1,
        "broker=1",
        Duration.ofHours(1),
        IdleTracker.ALWAYS_ACTIVE,
        () -> List.of(work),
        () -> {});
  }

  private static void runChecks(Watchdog watchdog, int count) {
    for (int i = 0; i < count; i++) {
      watchdog.checkAll();
    }
  }

  @Test
  void idleOrProgressingWorkIsNotReportedAsStalled() {
    Watchdog watchdog = newWatchdog();
    runChecks(watchdog, 100);
    for (int i = 0; i < 100; i++) {
      step = OptionalLong.of(i);
      runChecks(watchdog, 15);
    }

    assertThat(stallReports).isEmpty();
  }

  @Test
  void workStuckForTwentyChecksIsReportedUntilItProgresses() {
    Watchdog watchdog = newWatchdog();
    step = OptionalLong.of(7);
    runChecks(watchdog, 20);
    assertThat(stallReports).isEmpty();

    runChecks(watchdog, 21);

    assertThat(stallReports).hasSize(21).startsWith(1).endsWith(1, 2);
    step = OptionalLong.empty();
    runChecks(watchdog, 2);
    assertThat(stallReports).hasSize(22).endsWith(0);
  }

  private TestCluster startCluster() throws Exception {
    ReplicationSettings settings = TestCluster.withStallTimeout(Duration.ofSeconds(2));
    TestCluster cluster = new TestCluster(directory, 3, 1, settings).startAll();
    cluster.submitUntilApplied(1, "first");
    cluster.awaitConvergence(1);
    return cluster;
  }

  @Test
  @Tag("merge")
  void groupFailsOverWhenLeaderHangsInApply() throws Exception {
    CountDownLatch resume = new CountDownLatch(1);
    try (TestCluster cluster = startCluster()) {
      Awaitility.await().until(() -> cluster.awaitLeader(1).brokerId() == 1);
      int leader = 1;
      RegisterState state = cluster.state(leader, 1);
      state.beforeApply = () -> await(resume);
      var blockedProposal =
          cluster.network.group(1).submit(cluster.awaitLeader(1).term(), ByteBuffer.allocate(4));

      Awaitility.await()
          .until(() ->
              cluster
                  .network
                  .group(1)
                  .leadership()
                  .filter(current -> current.brokerId() != leader)
                  .isPresent());
      cluster.submitUntilApplied(1, "others");

      assertThat(blockedProposal.get(HangTimeout.SECONDS, TimeUnit.SECONDS))
          .isInstanceOfAny(
              ReplicationGroup.ProposalOutcome.Unknown.class,
              ReplicationGroup.ProposalOutcome.Applied.class);
      resume.countDown();
    } finally {
      resume.countDown();
    }
  }

  @Test
  @Tag("merge")
  void hangingCheckpointIsReportedWithoutFailingBroker() throws Exception {
    CountDownLatch resume = new CountDownLatch(1);
    try (TestCluster cluster = startCluster()) {
      int follower = cluster.awaitLeader(1).brokerId() % 3 + 1;
      cluster.state(follower, 1).beforeFsync = () -> await(resume);
      cluster.submitUntilApplied(1, "then");

      Awaitility.await()
          .until(() ->
              cluster
                  .brokers
                  .get(follower)
                  .status(1)
                  .stalledOperations()
                  .contains("checkpoint or maintenance task"));
      cluster.submitUntilApplied(1, "meanwhile");
      resume.countDown();

      Awaitility.await().until(() -> !cluster.brokers.get(follower).status(1).isStalled());
      cluster.awaitConvergence(1);
      assertThat(cluster.failures).isEmpty();
    } finally {
      resume.countDown();
    }
  }

  /** Blocks for longer than the test waits, so that the end of the wait cannot make it pass. */
  private static void await(CountDownLatch latch) {
    try {
      assertThat(latch.await(2 * HangTimeout.SECONDS, TimeUnit.SECONDS)).isTrue();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
