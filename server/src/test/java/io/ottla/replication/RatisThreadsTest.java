package io.ottla.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.api.TestReplicationSettings;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the handling of uncaught exceptions in Ratis threads. */
class RatisThreadsTest {
  @TempDir Path directory;

  @Test
  void uncaughtErrorFailsBroker() throws Exception {
    try (TestCluster cluster = startCluster()) {
      runInRatisThreadGroup(
          cluster,
          () -> {
            throw new StackOverflowError("injected error");
          });

      Awaitility.await().untilAsserted(() -> assertThat(cluster.failures).hasSize(1));
      assertThat(cluster.failures.getFirst()).contains("like-ratis", "injected error");
    }
  }

  /** Relies on Awaitility, which fails if any thread terminates with an unhandled exception. */
  @Test
  void uncaughtExceptionIsHandledAndBrokerKeepsRunning() throws Exception {
    AtomicInteger runCount = new AtomicInteger();
    try (TestCluster cluster = startCluster()) {
      Awaitility.await()
          .until(() -> {
            runInRatisThreadGroup(
                cluster,
                () -> {
                  throw new IllegalStateException("the journal is closed");
                });
            return runCount.incrementAndGet() == 3;
          });

      cluster.submitUntilApplied(1, "goes on");
      assertThat(cluster.failures).isEmpty();
    }
  }

  private TestCluster startCluster() throws Exception {
    TestCluster cluster =
        new TestCluster(directory, 1, 1, TestReplicationSettings.create()).startAll();
    cluster.submitUntilApplied(1, "first");
    return cluster;
  }

  /**
   * Runs a task on a new thread in the thread group of the Ratis leader, and waits for it to
   * finish.
   */
  private static void runInRatisThreadGroup(TestCluster cluster, Runnable task)
      throws InterruptedException {
    String peerId = cluster.network.peerId(1).toString();
    ThreadGroup group =
        Thread.getAllStackTraces().keySet().stream()
            .filter(thread -> thread.getName().startsWith(peerId))
            .filter(thread -> thread.getName().endsWith("-LeaderStateImpl"))
            .map(Thread::getThreadGroup)
            .findAny()
            .orElseThrow();
    Thread thread = new Thread(group, task, "like-ratis");
    thread.start();
    thread.join();
  }
}
