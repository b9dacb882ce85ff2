package io.ottla.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.api.ReplicatedState;
import io.ottla.replication.api.TestReplicationSettings;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CorruptRebuildCopyTest {
  @TempDir Path directory;

  /** Whether the replica was running, sampled each time a rebuild finished copying. */
  private final List<Boolean> runningWhenCopyCompleted = new CopyOnWriteArrayList<>();

  @Test
  void replicaStaysOfflineUntilCorruptRebuildCopyIsReplaced() throws Exception {
    TestCluster cluster = new TestCluster(directory, 3, 1, TestReplicationSettings.create());
    cluster.disk =
        HookedDisk.after((operation, path) -> {
          if (operation.equals("writeDurably") && path.endsWith("ready")) {
            runningWhenCopyCompleted.add(cluster.brokers.get(2).status(1).running());
            if (runningWhenCopyCompleted.size() == 1) {
              Files.write(path.resolveSibling("checkpoint"), new byte[0]);
            }
          }
        });
    try (cluster) {
      cluster.startAll();
      cluster.submitUntilApplied(1, "first");
      cluster.awaitConvergence(1);
      cluster.awaitPreferredLeader(1);
      RegisterState oldState = cluster.state(2, 1);
      oldState.failNextApply = new ReplicatedState.LostReplicaException("corrupt batch");

      cluster.submitUntilApplied(1, "then");

      Awaitility.await().until(() -> cluster.brokers.get(2).status(1).running());
      Awaitility.await().until(() -> cluster.state(2, 1) != oldState);
      cluster.awaitConvergence(1);
      assertThat(runningWhenCopyCompleted).containsExactly(false, false);
      assertThat(cluster.state(2, 1).payloads()).containsExactly("first", "then");
      assertThat(cluster.failures).isEmpty();
    }
  }
}
