package io.ottla.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.api.ReplicationSettings;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Exceptions that end a thread of Ratis. */
class EngineThreadsTest {
  @TempDir Path directory;

  @Test
  void anErrorFailsTheBroker() throws Exception {
    try (TestCluster cluster = cluster()) {
      runLikeRatis(
          cluster,
          () -> {
            throw new StackOverflowError("for a test");
          });

      Awaitility.await().untilAsserted(() -> assertThat(cluster.failures).hasSize(1));
      assertThat(cluster.failures.getFirst()).contains("like-ratis", "for a test");
    }
  }

  /** Awaitility fails when any thread ends with an exception that nobody has taken. */
  @Test
  void anExceptionIsTakenAndTheBrokerGoesOn() throws Exception {
    AtomicInteger turns = new AtomicInteger();
    try (TestCluster cluster = cluster()) {
      Awaitility.await()
          .until(
              () -> {
                runLikeRatis(
                    cluster,
                    () -> {
                      throw new IllegalStateException("the journal is closed");
                    });
                return turns.incrementAndGet() == 3;
              });

      cluster.submitUntilApplied(1, "goes on");
      assertThat(cluster.failures).isEmpty();
    }
  }

  private TestCluster cluster() throws Exception {
    TestCluster cluster =
        new TestCluster(directory, 1, 1, ReplicationSettings.forTests()).startAll();
    cluster.submitUntilApplied(1, "first");
    return cluster;
  }

  /** Runs a thread to its end, in the group of the threads that Ratis started for the leader. */
  private static void runLikeRatis(TestCluster cluster, Runnable body) throws InterruptedException {
    String peer = cluster.network.peerId(1).toString();
    ThreadGroup group =
        Thread.getAllStackTraces().keySet().stream()
            .filter(thread -> thread.getName().startsWith(peer))
            .filter(thread -> thread.getName().endsWith("-LeaderStateImpl"))
            .map(Thread::getThreadGroup)
            .findAny()
            .orElseThrow();
    Thread thread = new Thread(group, body, "like-ratis");
    thread.start();
    thread.join();
  }
}
